// SPDX-License-Identifier: ISC

// Calls the methods of Consul's Go package for long_consul_go.py.
//
// Each line of input is {"Method": "Health.Service", "Args": [...]}. Each line of output has the
// method's results, its error, and the HTTP request that the package made.
package main

import (
	"encoding/json"
	"io"
	"log"
	"net/http"
	"os"
	"reflect"
	"strings"

	"github.com/hashicorp/consul/api"
)

type call struct {
	Method string
	Args   []json.RawMessage
}

type reply struct {
	Results []interface{}
	Error   string
	Request string
}

// RoundTrip records the request.
func (r *reply) RoundTrip(request *http.Request) (*http.Response, error) {
	r.Request = request.Method + " " + request.URL.Path
	return http.DefaultTransport.RoundTrip(request)
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// run passes zero values for the arguments that the call omits at the end.
func run(c call) *reply {
	r := &reply{}
	client, err := api.NewClient(&api.Config{Address: os.Args[1], HttpClient: &http.Client{Transport: r}})
	must(err)
	names := strings.Split(c.Method, ".")
	method := reflect.ValueOf(client).MethodByName(names[0]).Call(nil)[0].MethodByName(names[1])
	args := make([]reflect.Value, method.Type().NumIn())
	for i := range args {
		arg := reflect.New(method.Type().In(i))
		if i < len(c.Args) {
			must(json.Unmarshal(c.Args[i], arg.Interface()))
		}
		args[i] = arg.Elem()
	}
	results := method.Call(args)
	for _, result := range results[:len(results)-1] {
		r.Results = append(r.Results, result.Interface())
	}
	if err, failed := results[len(results)-1].Interface().(error); failed {
		r.Error = err.Error()
	}
	return r
}

func main() {
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var c call
		err := input.Decode(&c)
		if err == io.EOF {
			return
		}
		must(err)
		must(output.Encode(run(c)))
	}
}
