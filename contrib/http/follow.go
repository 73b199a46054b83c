// SPDX-License-Identifier: ISC

// follow NAME PORT OTHER registers the service NAME, and prints the instances of OTHER.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"sort"
	"strings"
	"syscall"
	"time"
)

const timeout = 45 * time.Second // three of kithd's heartbeats

var kithd = http.Client{Transport: &http.Transport{
	ResponseHeaderTimeout: timeout,
	DialContext: func(context.Context, string, string) (net.Conn, error) {
		if path := os.Getenv("KITH_HTTP_SOCKET"); path != "" {
			return net.Dial("unix", path)
		}
		return net.Dial("unix", "/run/kith/http-app.sock")
	},
}}

// call logs any error, and returns whether the request succeeded. read may be nil.
func call(method, path, body string, read func(io.ReadCloser)) bool {
	request, _ := http.NewRequest(method, "http://kith/kith/v1"+path, strings.NewReader(body))
	response, err := kithd.Do(request)
	if err != nil {
		log.Printf("%v; kithd must run, with a group of this user in control.app-group", err)
		return false
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(response.Body)
		log.Printf("%s", text)
		return false
	}
	if read != nil {
		read(response.Body)
	}
	return true
}

func follow(stream io.ReadCloser) {
	silence := time.AfterFunc(timeout, func() { stream.Close() })
	defer silence.Stop()
	instances := map[string]string{}
	for lines := bufio.NewReader(stream); ; silence.Reset(timeout) {
		var batch struct {
			Snapshot, More bool
			Removed        []string
			Services       map[string]struct {
				Addrs []string
				Port  int
			}
		}
		line, err := lines.ReadString('\n')
		if err == nil && !strings.HasPrefix(line, "data:") {
			continue
		}
		if err != nil || json.Unmarshal([]byte(line[5:]), &batch) != nil {
			return
		}
		if batch.Snapshot {
			instances = map[string]string{}
		}
		for _, key := range batch.Removed {
			delete(instances, key)
		}
		for key, s := range batch.Services {
			instances[key] = fmt.Sprintf("%s:%d", s.Addrs[0], s.Port)
		}
		if !batch.More {
			var all []string
			for _, address := range instances {
				all = append(all, address)
			}
			sort.Strings(all)
			fmt.Println(strings.Join(all, " "))
		}
	}
}

func main() {
	name, port, other := os.Args[1], os.Args[2], os.Args[3]
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGINT, syscall.SIGTERM)
	go func() {
		for ; ; time.Sleep(time.Second) {
			call("GET", "/watch/services?name="+url.QueryEscape(other), "", follow)
		}
	}()
	own := url.PathEscape(name + "-" + port)
	// The TTL takes a killed program out of the answers.
	service := fmt.Sprintf(`{"name": %q, "port": %s, "checks": [{"kind": "ttl"}],
		"deregister_after_ms": 60000}`, name, port)
	for isRegistered := false; ; {
		isRegistered = (isRegistered || call("PUT", "/services/"+own, service, nil)) &&
			call("POST", "/checks/"+own, `{"health": "passing"}`, nil)
		select {
		case <-time.After(3 * time.Second):
		case <-stop:
			call("DELETE", "/services/"+own, "", nil)
			return
		}
	}
}
