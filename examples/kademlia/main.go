// Command kademlia is a lab for a distributed hash table (Maymounkov and Mazières, IPTPS 2002).
// This file and rpc.go connect it to peerlab, and the other files are the protocol.
//
// It is simpler than the paper: IDs have 64 bits, a full bucket never pings its oldest contact, and
// values have no versions.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
)

func main() { peerlab.Main(newKademlia) }

var newKademlia = app.New("kad", start,
	app.Func("kad put KEY VALUE", "store a value at the closest nodes", (*Node).Put),
	app.Func("kad get KEY", "look up a value", (*Node).Get),
	app.Func("kad find NAME", "look up a node", (*Node).Find),
	app.Func("kad table", "show the routing table", (*Node).Contacts),
)

// start starts a node. Its goroutines end with ctx and with the socket, which the peer closes.
func start(ctx context.Context, peer app.Peer) (*Node, error) {
	s, err := readSettings(peer)
	if err != nil {
		return nil, err
	}
	conn, err := peer.ListenPacket(service)
	if err != nil {
		return nil, err
	}
	socket := &rpc{conn: conn}
	n := newNode(s, peer.Self().ID)
	n.call = socket.call
	n.emit = func(kind string, fields ...any) { app.Emit(peer, kind, fields...) }
	n.seeds = func() (addrs []string) {
		for _, m := range peer.Members() {
			addrs = append(addrs, m.ID)
		}
		return addrs
	}
	go socket.read(n.serve)
	go n.run(ctx)
	return n, nil
}

func readSettings(peer app.Peer) (s settings, err error) {
	env := func(name, fallback string) string { return cmp.Or(app.Getenv(peer, name), fallback) }
	var errs [4]error
	s.k, errs[0] = strconv.Atoi(env("K", "8"))
	s.alpha, errs[1] = strconv.Atoi(env("ALPHA", "3"))
	s.refresh, errs[2] = time.ParseDuration(env("REFRESH", "1m"))
	s.joinWithin, errs[3] = time.ParseDuration(env("JOIN_WITHIN", "1s"))
	s.rejoin = env("REJOIN", "yes") == "yes"
	if errors.Join(errs[:]...) != nil || min(s.k, s.alpha) < 1 || min(s.refresh, s.joinWithin) <= 0 {
		return s, fmt.Errorf("K and ALPHA must be positive numbers, and REFRESH and JOIN_WITHIN durations; got %+v", s)
	}
	return s, nil
}
