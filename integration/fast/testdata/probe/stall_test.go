package main

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"sync"
	"testing"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/labtest"
)

// takeTurns stops the time of a synctest bubble: the holder of a mutex sleeps while another waits for it.
func takeTurns() {
	var mu sync.Mutex
	var both sync.WaitGroup
	for range 2 {
		both.Go(func() {
			mu.Lock()
			defer mu.Unlock()
			time.Sleep(time.Millisecond)
		})
	}
	both.Wait()
}

func newStaller(t *testing.T) func() app.App {
	start := func(context.Context, app.Peer) (*struct{}, error) { return &struct{}{}, nil }
	return app.New("staller", start,
		app.Func("staller stall", "take turns at a mutex", takeTurns),
		app.Func("staller complain", "fail the test", func() { t.Error("a complaint") }))
}

func TestStall(t *testing.T) { labtest.Run(t, os.Getenv("SUITE"), newStaller(t)) }

func TestSeeded(t *testing.T) { labtest.RunSeeded(t, os.Getenv("SUITE"), newStaller(t)) }

// TestIdleConnection leaves a real connection in the pool of http.DefaultTransport.
func TestIdleConnection(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Config.Close() // server.Close would use the channels of that connection outside of their bubble
	get := func() error {
		response, err := http.Get(server.URL)
		if err != nil {
			return err
		}
		return response.Body.Close()
	}
	start := func(context.Context, app.Peer) (*struct{}, error) { return &struct{}{}, nil }
	labtest.Run(t, os.Getenv("SUITE"), app.New("client", start, app.Func("client get", "send a request", get)))
}
