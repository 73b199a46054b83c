// SPDX-License-Identifier: ISC

// Prints this program's processor time for a query that Consul's agent answers from its cache, in us.
package main

import (
	"fmt"
	"log"
	"os"
	"syscall"

	"github.com/hashicorp/consul/api"
)

const queries = 20

func usedMicroseconds() int64 {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		log.Fatal(err)
	}
	return (usage.Utime.Nano() + usage.Stime.Nano()) / 1000
}

func main() {
	client, err := api.NewClient(api.DefaultConfig())
	if err != nil {
		log.Fatal(err)
	}
	var before int64
	for i := 0; i <= queries; i++ {
		_, meta, err := client.Health().Service(os.Args[1], "", true, &api.QueryOptions{UseCache: true})
		if err != nil || (i > 0 && !meta.CacheHit) {
			log.Fatal("no cached answer: ", err)
		}
		if i == 0 {
			before = usedMicroseconds()
		}
	}
	fmt.Printf("Consul, cached query\t%d\n", (usedMicroseconds()-before)/queries)
}
