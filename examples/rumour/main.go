// Command rumour is push gossip. It needs only the standard library, and knows nothing of peerlab.
//
//	rumour -listen HOST:PORT -peers HOST:PORT,…
//
// POST /publish starts a rumour. A peer that has heard it tells a few random peers in each of the
// next rounds, over UDP. It logs each copy that it gets as a line of JSON.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"
)

var (
	listen = flag.String("listen", "127.0.0.1:8080", "own address, for HTTP and UDP")
	peers  = flag.String("peers", "", "addresses of all peers, with commas between them")
	fanout = flag.Int("fanout", 3, "number of peers to tell in each round")
	rounds = flag.Int("rounds", 1, "number of rounds in which a peer passes a rumour on")
	round  = flag.Duration("round", 100*time.Millisecond, "length of a round")
)

var events = slog.New(slog.NewJSONHandler(os.Stdout, nil))

type rumour struct {
	ID   string `json:"id"`
	Hops int    `json:"hops"`
}

type node struct {
	conn   net.PacketConn
	others []net.Addr
	heard  sync.Map // the IDs of rumours
}

func main() {
	flag.Parse()
	n, err := newNode()
	if err != nil {
		log.Fatal(err)
	}
	go n.receive()
	http.HandleFunc("GET /health", func(http.ResponseWriter, *http.Request) {})
	http.HandleFunc("POST /publish", n.publish)
	log.Fatal(http.ListenAndServe(*listen, nil))
}

func newNode() (*node, error) {
	conn, err := net.ListenPacket("udp", *listen)
	if err != nil {
		return nil, err
	}
	n := &node{conn: conn}
	for peer := range strings.SplitSeq(*peers, ",") {
		if peer == *listen || peer == "" {
			continue
		}
		addr, err := net.ResolveUDPAddr("udp", peer)
		if err != nil {
			return nil, err
		}
		n.others = append(n.others, addr)
	}
	return n, nil
}

func (n *node) publish(w http.ResponseWriter, _ *http.Request) {
	r := rumour{ID: fmt.Sprintf("%012x", rand.Uint64N(1<<48))}
	n.heard.Store(r.ID, true)
	events.Info("started a rumour", "event", "publish", "id", r.ID)
	go n.tell(r)
	fmt.Fprintln(w, r.ID)
}

func (n *node) receive() {
	for buf := make([]byte, 1400); ; {
		size, _, err := n.conn.ReadFrom(buf)
		if err != nil {
			log.Fatal(err)
		}
		var r rumour
		if json.Unmarshal(buf[:size], &r) != nil {
			continue
		}
		_, known := n.heard.LoadOrStore(r.ID, true)
		events.Info("heard a rumour", "event", "deliver", "id", r.ID, "hops", r.Hops, "first", !known)
		if !known {
			go n.tell(r)
		}
	}
}

// tell forwards a rumour, starting in the next round.
func (n *node) tell(r rumour) {
	r.Hops++
	packet, _ := json.Marshal(r) // a rumour can always be encoded
	for range *rounds {
		time.Sleep(*round)
		for _, i := range rand.Perm(len(n.others))[:min(*fanout, len(n.others))] {
			_, _ = n.conn.WriteTo(packet, n.others[i]) // gossip tolerates packet loss
		}
	}
}
