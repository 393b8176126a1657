// Package member has what the servers around libraries for membership share.
package member

import (
	"bytes"
	"encoding/json"
	"log"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// View has the live members by name, each with its tag or state.
type View map[string]string

// StayJoined joins each of the peers whenever it is missing.
func StayJoined(peers []string, listed func() View, join func(peer string)) {
	for _, peer := range peers {
		go func() {
			for ; ; time.Sleep(5 * time.Second) {
				if _, ok := listed()[peer]; !ok {
					join(peer)
				}
			}
		}()
	}
}

// Serve serves port 8080 until SIGTERM. GET /members has the members that the library lists, and
// those that its events have told of.
func Serve(listed, told func() View) {
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	http.HandleFunc("GET /members", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(map[string]View{"listed": listed(), "told": told()})
	})
	go func() { log.Fatal(http.ListenAndServe("localhost:8080", nil)) }()
	<-stop
}

// Reply fails a request if there is an error.
func Reply(w http.ResponseWriter, err error) {
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

// Log writes all lines to standard error, except for those of the level DEBUG.
type Log struct{}

func (Log) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("[DEBUG]")) {
		return len(line), nil
	}
	return os.Stderr.Write(line)
}
