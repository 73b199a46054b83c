// SPDX-License-Identifier: ISC

// calls COUNT NAME PORT prints the answer to each of so many requests, or its error.
package main

import (
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
)

func call() string {
	connection, err := net.Dial("tcp", net.JoinHostPort(os.Args[2], os.Args[3]))
	if err != nil {
		return err.Error()
	}
	defer connection.Close()
	fmt.Fprint(connection, "GET / HTTP/1.0\r\n\r\n")
	response, _ := io.ReadAll(connection)
	_, body, _ := strings.Cut(string(response), "\r\n\r\n")
	return body
}

func main() {
	for left, _ := strconv.Atoi(os.Args[1]); left > 0; left-- {
		fmt.Println(call())
	}
}
