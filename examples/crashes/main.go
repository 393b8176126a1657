// Command crashes saves its state in one of five ways that a crash can break, or in their fixed versions.
// The last two also need a faulty disk; see journal.go.
//
//	crashes truncate|recreate|pair|retry|trust buggy|fixed running|start|stop
package main

import (
	"bytes"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"
)

func main() {
	way, fixed, when := os.Args[1], os.Args[2] == "fixed", os.Args[3]
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	save := open(way, fixed)
	if when == "start" {
		save()
	}
	go func() { log.Fatal(http.ListenAndServe("localhost:8080", http.FileServer(http.Dir(".")))) }()
	for tick := time.Tick(20 * time.Millisecond); ; {
		select {
		case <-tick:
			if when == "running" {
				save()
			}
		case <-stop:
			if when == "stop" {
				save()
			}
			return
		}
	}
}

// open loads the state, and returns the function that saves it.
func open(way string, fixed bool) func() {
	if way == "retry" || way == "trust" {
		return openJournal(way, fixed).append
	}
	load(way, fixed)
	return func() { save(way, fixed) }
}

func save(way string, fixed bool) {
	state := fmt.Append(nil, time.Now().UnixNano())
	switch {
	case way == "pair":
		replace("state", state)
		replace("index", state)
	case fixed:
		replace("state", state)
	case way == "truncate":
		check(os.WriteFile("state", state, 0o600))
	case way == "recreate":
		check(os.Remove("state"))
		replace("state", state)
	}
}

// load panics if a crash has damaged the files.
func load(way string, fixed bool) {
	if _, err := os.Stat("index"); err != nil { // the first start
		save("pair", true)
	}
	state, err := os.ReadFile("state")
	check(err)
	if way == "pair" && fixed { // the index can be rebuilt
		replace("index", state)
	}
	index, err := os.ReadFile("index")
	check(err)
	if len(state) == 0 || way == "pair" && !bytes.Equal(state, index) {
		panic("the state is damaged")
	}
}

// replace is atomic if only the process crashes. To survive a power cut, it would also have to sync.
func replace(name string, data []byte) {
	check(os.WriteFile(name+".new", data, 0o600))
	check(os.Rename(name+".new", name))
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
