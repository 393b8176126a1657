package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/app"
)

const service = "overlay"

// overlay runs one node at a peer. With MODE=flood in its environment, the node builds no tree.
// With JOIN_WITHIN=10s, it joins at a random time of its first ten seconds.
type overlay struct {
	peer    app.Peer
	conn    net.PacketConn
	reading sync.WaitGroup

	mu   sync.Mutex
	node *node // guarded by mu; nil after Close
}

func start(_ context.Context, peer app.Peer) (*overlay, error) {
	mode := cmp.Or(app.Getenv(peer, "MODE"), "tree")
	if mode != "tree" && mode != "flood" {
		return nil, fmt.Errorf("MODE is %q; use tree or flood", mode)
	}
	within, err := time.ParseDuration(cmp.Or(app.Getenv(peer, "JOIN_WITHIN"), "1s"))
	if err != nil {
		return nil, fmt.Errorf("JOIN_WITHIN: %w", err)
	}
	conn, err := peer.ListenPacket(service)
	if err != nil {
		return nil, err
	}
	o := &overlay{peer: peer, conn: conn}
	s := settings{active: 5, passive: 30, flood: mode == "flood"} // the sizes in the papers
	s.joinAfter = rand.IntN(max(1, int(within/period)))
	o.mu.Lock()
	defer o.mu.Unlock()
	o.node = newNode(o, s, o.conn.LocalAddr().(app.Addr).Member, rand.New(rand.NewPCG(rand.Uint64(), 0)))
	o.node.start()
	o.reading.Go(o.read)
	return o, nil
}

func (o *overlay) Close() error {
	o.with(func(*node) { o.node = nil })
	defer o.reading.Wait()
	return o.conn.Close()
}

// with calls do while it holds the lock, unless the application has stopped.
func (o *overlay) with(do func(*node)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.node != nil {
		do(o.node)
	}
}

func (o *overlay) read() {
	for buf := make([]byte, 1400); ; {
		size, from, err := o.conn.ReadFrom(buf)
		if err != nil {
			return
		}
		var m message
		if json.Unmarshal(buf[:size], &m) == nil {
			o.with(func(n *node) { n.receive(from.(app.Addr).Member, m) })
		}
	}
}

func (o *overlay) send(to string, m message) {
	payload, _ := json.Marshal(m)                                          // a message can always be encoded
	_, _ = o.conn.WriteTo(payload, app.Addr{Member: to, Service: service}) // the protocols tolerate packet loss
}

func (o *overlay) after(d time.Duration, do func()) {
	time.AfterFunc(d, func() { o.with(func(*node) { do() }) })
}

func (o *overlay) emit(kind string, fields ...any) { app.Emit(o.peer, kind, fields...) }

// contact returns the ID of a random older member, so that all joins together form one tree.
func (o *overlay) contact() string {
	members := o.peer.Members()
	self := slices.IndexFunc(members, func(m app.Member) bool { return m.Self })
	if self <= 0 {
		return ""
	}
	return members[rand.IntN(self)].ID
}

// Observe passes on the new contacts of a peer without membership, which have no gossip address.
func (o *overlay) Observe(e app.MemberEvent) {
	if e.Member.Addr == "" {
		o.with(func(n *node) { n.meet(e.Member.ID) })
	}
}

func (o *overlay) view() (view struct{ Active, Passive []string }) {
	o.with(func(n *node) { view.Active, view.Passive = n.names(), slices.Clone(n.spares) })
	return view
}

func (o *overlay) publish(id string) string {
	id = cmp.Or(id, fmt.Sprintf("%08x", rand.Uint32()))
	o.with(func(n *node) { n.broadcast(id) })
	return id
}

func (*overlay) Metrics() []app.Metric {
	return []app.Metric{{Name: "copies_total", Help: "broadcasts that have arrived a second time or more"}}
}

func (o *overlay) Measure() (samples []app.Sample) {
	o.with(func(n *node) { samples = []app.Sample{{Name: "copies_total", Value: float64(n.copies)}} })
	return samples
}
