// Command gossipsub is a peer of libp2p that has joined one topic. It knows nothing of peerlab.
//
//	gossipsub [-d N] NAME PEER…
//
// On port 8080, POST /messages publishes the body, GET /messages lists what has arrived, and GET /peers
// counts the other peers in the topic.
//
// The directory app has gossipsub as an application, for hundreds of peers.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"sync"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
)

func main() {
	params := pubsub.DefaultGossipSubParams()
	d := flag.Int("d", params.D, "how many peers the mesh of a peer should have")
	flag.Parse()
	if flag.NArg() < 2 {
		log.Fatal("usage: gossipsub [-d N] NAME PEER…")
	}
	if *d != params.D {
		params.D, params.Dlo, params.Dhi, params.Dscore, params.Dout = *d, *d-1, 2**d, *d-1, 0
	}
	ctx, name := context.Background(), flag.Arg(0)
	h := must(newHost(name))
	topic := must(must(pubsub.NewGossipSub(ctx, h, pubsub.WithGossipSubParams(params))).Join("news"))
	for _, other := range flag.Args()[1:] {
		if other > name { // only one peer of each pair dials
			go stayConnected(h, other)
		}
	}
	messages := new(inbox)
	go messages.fill(ctx, must(topic.Subscribe()))

	http.Handle("GET /messages", messages)
	http.HandleFunc("GET /peers", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, len(topic.ListPeers())) })
	http.HandleFunc("POST /messages", func(w http.ResponseWriter, r *http.Request) {
		text, err := io.ReadAll(r.Body)
		if err == nil {
			err = topic.Publish(ctx, text)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	log.Fatal(http.ListenAndServe(":8080", nil))
}

// inbox has the messages that have arrived, each on a line.
type inbox struct {
	mu    sync.Mutex
	lines string
}

func (in *inbox) fill(ctx context.Context, s *pubsub.Subscription) {
	for {
		m := must(s.Next(ctx))
		in.mu.Lock()
		in.lines += string(m.Data) + "\n"
		in.mu.Unlock()
	}
}

func (in *inbox) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	in.mu.Lock()
	defer in.mu.Unlock()
	fmt.Fprint(w, in.lines)
}
