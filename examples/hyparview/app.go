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
	node *node // guarded by mu; nil unless the application runs
}

func (*overlay) Name() string { return "overlay" }

func (o *overlay) Start(_ context.Context, peer app.Peer) (err error) {
	mode := cmp.Or(app.Getenv(peer, "MODE"), "tree")
	if mode != "tree" && mode != "flood" {
		return fmt.Errorf("MODE is %q; use tree or flood", mode)
	}
	within, err := time.ParseDuration(cmp.Or(app.Getenv(peer, "JOIN_WITHIN"), "1s"))
	if err != nil {
		return fmt.Errorf("JOIN_WITHIN: %w", err)
	}
	if o.conn, err = peer.ListenPacket(service); err != nil {
		return err
	}
	o.peer = peer
	s := settings{active: 5, passive: 30, flood: mode == "flood"} // the sizes in the papers
	s.joinAfter = rand.IntN(max(1, int(within/period)))
	o.mu.Lock()
	defer o.mu.Unlock()
	o.node = newNode(o, s, o.conn.LocalAddr().(app.Addr).Member, rand.New(rand.NewPCG(rand.Uint64(), 0)))
	o.node.start()
	o.reading.Go(o.read)
	return nil
}

func (o *overlay) Stop(context.Context) error {
	o.with(func(*node) { o.node = nil })
	defer o.reading.Wait()
	return o.conn.Close()
}

// with calls do, unless the application has stopped.
func (o *overlay) with(do func(*node)) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.node == nil {
		return app.ErrNotStarted
	}
	do(o.node)
	return nil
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
	_, _ = o.conn.WriteTo(payload, app.Addr{Member: to, Service: service}) // the protocols put up with losses
}

func (o *overlay) after(d time.Duration, do func()) {
	mine := o.node // a timer must not outlive its node
	time.AfterFunc(d, func() {
		o.with(func(n *node) {
			if n == mine {
				do()
			}
		})
	})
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

func (o *overlay) Commands() []app.Spec {
	return []app.Spec{
		{Name: "overlay view", Summary: "show the active and the passive view", Run: o.view},
		{
			Name: "overlay publish", Summary: "broadcast a message, and print its ID", Run: o.publish,
			Params: []app.Param{{Name: "id", Kind: app.Text, Optional: true}},
		},
	}
}

func (o *overlay) view(context.Context, *app.Env, app.Args) (view any, err error) {
	err = o.with(func(n *node) { view = map[string][]string{"active": n.names(), "passive": slices.Clone(n.spares)} })
	return view, err
}

func (o *overlay) publish(_ context.Context, _ *app.Env, args app.Args) (any, error) {
	id := cmp.Or(args.String("id"), fmt.Sprintf("%08x", rand.Uint32()))
	return id, o.with(func(n *node) { n.broadcast(id) })
}

func (*overlay) Metrics() []app.Metric {
	return []app.Metric{{Name: "copies_total", Help: "broadcasts that have arrived a second time or more"}}
}

func (o *overlay) Measure() (samples []app.Sample) {
	o.with(func(n *node) { samples = []app.Sample{{Name: "copies_total", Value: float64(n.copies)}} })
	return samples
}
