// Command ckit is one node of grafana/ckit.
//
//	ckit [--viewer] NAME IP PEER…
//
// It becomes a participant when it has started, or with --viewer at POST /participate.
// SIGTERM makes it terminate and stop.
package main

import (
	"context"
	"flag"
	"log"
	"net"
	"net/http"
	"time"

	"github.com/grafana/ckit"
	"github.com/grafana/ckit/peer"

	"peerlab.example/published/blind/member"
)

const port = ":7946"

func main() {
	viewer := flag.Bool("viewer", false, "remain a viewer after the start")
	flag.Parse()
	node, told := listen(flag.Arg(0), flag.Arg(1)+port), member.NewTold()
	node.Observe(ckit.FuncObserver(func(peers []peer.Peer) bool {
		told.Update(func(view member.View) { fill(view, peers) })
		return true
	}))
	listed := func() member.View { return fill(member.View{}, node.Peers()) }
	change := func(to peer.State) error {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		return node.ChangeState(ctx, to)
	}
	go func() {
		peers := flag.Args()[2:]
		start(node, peers)
		member.StayJoined(peers, listed, func(peer string) { _ = node.Start([]string{peer + port}) })
		if !*viewer {
			_ = change(peer.StateParticipant)
		}
	}()
	http.HandleFunc("POST /participate", func(w http.ResponseWriter, _ *http.Request) {
		member.Reply(w, change(peer.StateParticipant))
	})
	member.Serve(listed, told.View)
	_, _ = change(peer.StateTerminating), node.Stop()
}

// listen returns a node that talks HTTP/2 without TLS.
func listen(name, addr string) *ckit.Node {
	var h2c http.Protocols
	h2c.SetUnencryptedHTTP2(true)
	dialer := net.Dialer{Timeout: 10 * time.Second}
	client := &http.Client{Transport: &http.Transport{Protocols: &h2c, DialContext: dialer.DialContext}}
	node, err := ckit.NewNode(client, ckit.Config{Name: name, AdvertiseAddr: addr})
	if err != nil {
		log.Fatal(err)
	}
	listener, err := net.Listen("tcp", addr)
	if err != nil {
		log.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.Handle(node.Handler())
	go func() { log.Fatal((&http.Server{Handler: mux, Protocols: &h2c}).Serve(listener)) }()
	return node
}

// start joins the peers. If none answers, the node starts alone.
func start(node *ckit.Node, peers []string) {
	var addrs []string
	for _, name := range peers {
		addrs = append(addrs, name+port)
	}
	if node.Start(addrs) != nil {
		_ = node.Start(nil)
	}
}

func fill(view member.View, peers []peer.Peer) member.View {
	clear(view)
	for _, p := range peers {
		view[p.Name] = p.State.String()
	}
	return view
}
