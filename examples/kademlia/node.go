package main

import (
	"context"
	"maps"
	"math"
	"math/rand/v2"
	"sync"
	"time"

	"peerlab.example/peerlab/app"
)

// timeout is how long a node may take to answer. After that, it is dropped from the table.
const timeout = 500 * time.Millisecond

type settings struct {
	k, alpha            int
	refresh, joinWithin time.Duration
	rejoin              bool // ask the seeds at each refresh; otherwise, a long partition never heals
}

type request struct {
	Target ID     `json:"t"`
	Get    bool   `json:"g,omitempty"`
	Store  string `json:"s,omitempty"`
}

type reply struct {
	Nodes []string `json:"n,omitempty"`
	Value string   `json:"v,omitempty"`
}

// Node is one node of the hash table.
type Node struct {
	settings
	self Contact
	peer app.Peer
	call func(context.Context, app.Member, request) (reply, error)
	due  time.Time // the time of the next maintenance

	mu     sync.Mutex
	table  table
	values map[ID]string
}

func newNode(s settings, peer app.Peer) *Node {
	self := newContact(peer.Self().ID)
	return &Node{settings: s, self: self, peer: peer, table: table{self: self.ID, k: s.k}, values: map[ID]string{}}
}

// Contacts returns the routing table.
func (n *Node) Contacts() []Contact { return n.closest(n.self.ID, math.MaxInt) }

func (n *Node) closest(target ID, count int) []Contact {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.table.closest(target, count)
}

func (n *Node) serve(from string, r request) (out reply) {
	n.mu.Lock()
	defer n.mu.Unlock()
	defer n.table.add(newContact(from))
	if r.Store != "" {
		n.values[r.Target] = r.Store
		return out
	}
	if r.Get {
		out.Value = n.values[r.Target]
	}
	for _, c := range n.table.closest(r.Target, n.k+1) {
		if c.Addr != from && len(out.Nodes) < n.k {
			out.Nodes = append(out.Nodes, c.Addr)
		}
	}
	return out
}

func (n *Node) ask(ctx context.Context, c Contact, r request) (reply, error) {
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	out, err := n.call(limited, app.Member{ID: c.Addr}, r)
	n.mu.Lock()
	defer n.mu.Unlock()
	if err == nil {
		n.table.add(c)
	} else if ctx.Err() == nil {
		n.table.remove(c)
	}
	return out, err
}

// maintain asks the seeds, refreshes all buckets, and publishes the values again.
func (n *Node) maintain(ctx context.Context) (joined bool) {
	if n.rejoin || len(n.closest(n.self.ID, 1)) == 0 {
		for _, seed := range n.peer.Members() {
			_, _ = n.ask(ctx, newContact(seed.ID), request{Target: n.self.ID})
		}
	}
	near := n.lookup(ctx, request{Target: n.self.ID}).closest
	if len(near) == 0 {
		return false
	}
	for i := range n.table.index(near[len(near)-1].ID) + 1 {
		inBucket := n.self.ID ^ ID((rand.Uint64()|1<<63)>>i)
		n.lookup(ctx, request{Target: inBucket})
	}
	n.mu.Lock()
	values := maps.Clone(n.values)
	n.mu.Unlock()
	for key, value := range values {
		_, _ = n.put(ctx, key, value)
	}
	return true
}

// maintainIfDue tries to join at each call. After that, it maintains the node about once per refresh.
func (n *Node) maintainIfDue(ctx context.Context) {
	if time.Now().After(n.due) && n.maintain(ctx) {
		n.due = time.Now().Add(n.refresh/2 + rand.N(n.refresh))
	}
}
