// Command kademlia is a lab for a distributed hash table (Maymounkov and Mazières, IPTPS 2002).
// This file connects it to peerlab, and the other files are the protocol.
//
// It is simpler than the paper: IDs have 64 bits, a full bucket never pings its oldest contact, and
// values have no versions.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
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

func start(ctx context.Context, peer app.Peer) (*Node, error) {
	s, err := readSettings(peer)
	if err != nil {
		return nil, err
	}
	n := newNode(s, peer)
	n.call = app.Remote(peer, "ask", func(_ context.Context, from app.Member, r request) (reply, error) {
		return n.serve(from.ID, r), nil
	})
	app.Every(ctx, s.joinWithin, n.maintainIfDue)
	return n, nil
}

func readSettings(peer app.Peer) (s settings, err error) {
	var errs [5]error
	s.k, errs[0] = app.Setting(peer, "K", 8)
	s.alpha, errs[1] = app.Setting(peer, "ALPHA", 3)
	s.refresh, errs[2] = app.Setting(peer, "REFRESH", time.Minute)
	s.joinWithin, errs[3] = app.Setting(peer, "JOIN_WITHIN", time.Second)
	s.rejoin = cmp.Or(app.Getenv(peer, "REJOIN"), "yes") == "yes"
	if min(s.k, s.alpha) < 1 || min(s.refresh, s.joinWithin) <= 0 {
		errs[4] = fmt.Errorf("K, ALPHA, REFRESH and JOIN_WITHIN must be positive; got %+v", s)
	}
	return s, errors.Join(errs[:]...)
}
