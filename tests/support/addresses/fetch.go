// SPDX-License-Identifier: ISC

// fetch SECONDS NAME PORT prints a web server's answer, with Go's own resolver and dialer.
package main

import (
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"time"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	log.SetFlags(0)
	timeout, err := time.ParseDuration(os.Args[1] + "s")
	check(err)
	client := http.Client{Timeout: timeout, Transport: &http.Transport{}}
	response, err := client.Get("http://" + net.JoinHostPort(os.Args[2], os.Args[3]))
	check(err)
	_, err = io.Copy(os.Stdout, response.Body)
	check(err)
}
