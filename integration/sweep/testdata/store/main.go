// Store serves all workloads, and has defects that a suite can switch on.
//
//	store server a       has the data
//	store server NAME    passes each request on to a
//	store client NAME    passes the requests of a workload on to that server
package main

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"log"
	"net"
	"net/http"
	"os"
	"time"
)

// object is a JSON object. Requests and answers are the bodies of Maelstrom's messages.
type object = map[string]any

// request is what peers send to each other.
type request struct {
	ID   string // stays the same in a retry
	Via  string // the server that was asked first
	Body object
}

func main() {
	if role, name := os.Args[1], os.Args[2]; role == "client" {
		runClient(name)
	} else {
		runServer(name)
	}
}

func runClient(server string) {
	in := json.NewDecoder(os.Stdin)
	for {
		var m struct {
			Src, Dest string
			Body      object
		}
		if in.Decode(&m) != nil {
			return
		}
		go func() {
			answer := send(server, request{ID: rand.Text(), Via: server, Body: m.Body})
			answer["in_reply_to"] = m.Body["msg_id"]
			json.NewEncoder(os.Stdout).Encode(object{"src": m.Dest, "dest": m.Src, "body": answer})
		}()
	}
}

// client soon gives up a dial, because the server may have moved to another address.
var client = http.Client{Transport: &http.Transport{
	DialContext: (&net.Dialer{Timeout: 200 * time.Millisecond}).DialContext,
}}

// send retries a request until the server answers.
func send(server string, r request) (answer object) {
	body, _ := json.Marshal(r)
	for {
		reply, err := client.Post("http://"+server+"/request", "application/json", bytes.NewReader(body))
		if err == nil {
			err = json.NewDecoder(reply.Body).Decode(&answer)
			reply.Body.Close()
		}
		if err == nil {
			return answer
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func runServer(name string) {
	time.Sleep(10 * time.Millisecond) // so that a kill can interrupt the start
	s := &store{answers: map[string]object{}}
	serve := s.serve
	if name != "a" {
		serve = func(r request) object { return send("a", r) }
		go serve(request{Body: object{"type": "init"}}) // opens a connection for "lab reset"
	}
	go keepSyncing()
	http.HandleFunc("/ready", func(w http.ResponseWriter, _ *http.Request) {
		if !s.ready() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	http.HandleFunc("/arm/{defect}/{seed}", func(_ http.ResponseWriter, r *http.Request) {
		if r.PathValue("seed") == "1" { // so a search also has a seed that passes
			s.arm(r.PathValue("defect"))
		}
	})
	http.HandleFunc("/request", func(w http.ResponseWriter, r *http.Request) {
		var got request
		if json.NewDecoder(r.Body).Decode(&got) == nil {
			json.NewEncoder(w).Encode(serve(got))
		}
	})
	http.HandleFunc("/command/{type}", func(w http.ResponseWriter, r *http.Request) {
		body := object{"type": r.PathValue("type")}
		for field, values := range r.URL.Query() {
			body[field] = values[0]
		}
		writeResult(w, serve(request{ID: rand.Text(), Via: name, Body: body}))
	})
	log.Fatal(http.ListenAndServe(":80", nil))
}

// writeResult writes an answer as the result of a suite's command.
func writeResult(w http.ResponseWriter, answer object) {
	if answer["type"] == "error" && answer["code"] != missingKey {
		w.WriteHeader(http.StatusServiceUnavailable)
	}
	switch value := answer["value"].(type) {
	case string:
		w.Write([]byte(value))
	case []any:
		json.NewEncoder(w).Encode(value)
	}
}

// keepSyncing gives stalls and disk faults something to reach. Nothing depends on the file.
func keepSyncing() {
	file, _ := os.Create("scratch")
	for {
		file.WriteString("x")
		file.Sync()
		time.Sleep(100 * time.Millisecond)
	}
}
