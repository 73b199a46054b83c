// SPDX-License-Identifier: ISC

// follow NAME PORT OTHER registers the service NAME, and prints the instances of OTHER.
// It needs Go 1.16 or later.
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

// stream passes each event to handle, and returns false as soon as handle does. It logs any error.
func stream(method, path, body string, handle func(data []byte) bool) bool {
	request, _ := http.NewRequest(method, "http://kith/kith/v1"+path, strings.NewReader(body))
	response, err := kithd.Do(request)
	if err != nil {
		log.Printf("%v; kithd must run, with a group of this user in control.app-group", err)
		return true
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(response.Body)
		log.Printf("%s", text)
		return true
	}
	silence := time.AfterFunc(timeout, func() { response.Body.Close() })
	defer silence.Stop()
	for lines := bufio.NewReader(response.Body); ; silence.Reset(timeout) {
		line, err := lines.ReadString('\n')
		if err != nil {
			return true
		}
		if strings.HasPrefix(line, "data:") && !handle([]byte(line[5:])) {
			return false
		}
	}
}

// events repeats the request whenever its stream ends.
func events(method, path, body string, handle func(data []byte) bool) {
	for stream(method, path, body, handle) {
		time.Sleep(time.Second)
	}
}

// register holds a connection. The service lasts as long as that, so it ends with this program.
func register(name, port string) {
	service := fmt.Sprintf(`{"name": %q, "port": %s, "session": true}`, name, port)
	events("PUT", "/services/"+url.PathEscape(name+"-"+port), service, func(data []byte) bool {
		var event struct{ Session string }
		return json.Unmarshal(data, &event) != nil || event.Session != "removed"
	})
	log.Printf("%s was deregistered", name)
}

func follow(name string) {
	instances := map[string]string{}
	events("GET", "/watch/services?name="+url.QueryEscape(name), "", func(data []byte) bool {
		var batch struct {
			Snapshot, More bool
			Removed        []string
			Services       map[string]struct {
				Addrs []string
				Port  int
			}
		}
		if err := json.Unmarshal(data, &batch); err != nil {
			log.Print(err)
			return true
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
		return true
	})
}

func main() {
	name, port, other := os.Args[1], os.Args[2], os.Args[3]
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGINT, syscall.SIGTERM)
	go register(name, port)
	go follow(other)
	<-stop
}
