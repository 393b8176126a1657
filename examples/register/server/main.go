// Server is a key/value store whose reads and writes each ask a majority of its members, after Attiya,
// Bar-Noy and Dolev. It knows nothing of peerlab.
//
//	NAME=alice server -members members.txt
package main

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"time"
)

// server is one member of the store.
type server struct {
	name    string
	members []string // their addresses
	local   bool     // whether reads skip the quorum
	store   *store
}

func main() {
	members := flag.String("members", "", "file with the addresses of all members")
	reads := flag.String("reads", "majority", `"local" is faster, and wrong`)
	synced := flag.Bool("sync", true, "false is faster, and wrong")
	file := flag.String("file", "entries.json", "file with the entries")
	old := flag.String("old", "", "file of an earlier version, which is read until the new one exists")
	flag.Parse()
	addresses, err := os.ReadFile(*members)
	if err != nil {
		log.Fatal(err)
	}
	s := &server{name: os.Getenv("NAME"), members: strings.Fields(string(addresses)), local: *reads == "local"}
	if s.store, err = open(*file, *old, *synced); err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("GET /health", func(http.ResponseWriter, *http.Request) {})
	http.HandleFunc("GET /keys/{key}", handle(s.get))
	http.HandleFunc("PUT /keys/{key}", handle(s.put))
	http.HandleFunc("POST /offers/{key}", handle(s.offer))
	log.Fatal(http.ListenAndServe(":8080", nil))
}

// handle returns a handler for requests about a key.
func handle(do func(key string, body []byte) ([]byte, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err == nil {
			body, err = do(r.PathValue("key"), body)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		_, _ = w.Write(body)
	}
}

func (s *server) get(key string, _ []byte) ([]byte, error) {
	if s.local {
		e, err := s.store.merge(key, entry{})
		return []byte(e.Value), err
	}
	e, err := s.majority(key, entry{})
	if err == nil {
		_, err = s.majority(key, e) // so that no later read finds an older one
	}
	return []byte(e.Value), err
}

func (s *server) put(key string, value []byte) ([]byte, error) {
	e, err := s.majority(key, entry{})
	if err == nil {
		_, err = s.majority(key, entry{Version: e.Version + 1, Writer: s.name, Value: string(value)})
	}
	return nil, err
}

// offer receives an entry from another member, and answers with the newest entry for that key.
func (s *server) offer(key string, body []byte) ([]byte, error) {
	var e entry
	err := json.Unmarshal(body, &e)
	if err == nil {
		e, err = s.store.merge(key, e)
	}
	if err != nil {
		return nil, err
	}
	return json.Marshal(e)
}

// majority offers an entry to all members, and returns the newest one that a majority knows.
func (s *server) majority(key string, e entry) (entry, error) {
	body, _ := json.Marshal(e) // cannot fail
	answers := make(chan *entry, len(s.members))
	for _, member := range s.members {
		go func() { answers <- post("http://"+member+"/offers/"+key, body) }()
	}
	count := 0
	for range s.members {
		if answer := <-answers; answer != nil {
			e = newer(e, *answer)
			if count++; count > len(s.members)/2 {
				return e, nil
			}
		}
	}
	return entry{}, fmt.Errorf("only %d of %d members answer", count, len(s.members))
}

var client = http.Client{Timeout: time.Second}

// post returns the answer to a request, or nil.
func post(url string, body []byte) (answer *entry) {
	r, err := client.Post(url, "application/json", bytes.NewReader(body))
	if err != nil {
		return nil
	}
	defer r.Body.Close()
	if json.NewDecoder(r.Body).Decode(&answer) != nil {
		return nil
	}
	return answer
}
