package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"peerlab.example/bugs/wal"
	"peerlab.example/peerlab/app"
)

const (
	tickInterval = 250 * time.Millisecond
	pageSize     = 16 // entries
	pushTries    = 3
)

type key struct{ Set, Item string }

// entry is the latest write of an item. If Removed is set, it is a tombstone.
type entry struct {
	key
	Origin    string
	Seq, Time int  // its number at Origin, and its Lamport time
	Removed   bool `json:",omitempty"`
}

// vector is a version vector. For each origin, it covers all writes up to a Seq.
type vector map[string]int

// delta has all that remains of the writes after From, up to To.
type delta struct {
	From, To vector
	Entries  []entry
	Clock    int
	More     bool `json:",omitempty"` // whether another page follows
}

// record is an entry of the write-ahead log.
type record struct {
	Entries []entry `json:",omitempty"`
	Reaped  []key   `json:",omitempty"`
	Seen    vector
	Clock   int
}

// node is the replica at one peer.
type node struct {
	ctx     context.Context
	peer    app.Peer
	mistake string
	self    string
	others  []string
	tasks   sync.WaitGroup
	push    func(context.Context, app.Member, delta) (bool, error)
	pull    func(context.Context, app.Member, vector) (delta, error)

	mu      sync.Mutex // guards all that follows
	log     *wal.Log[record]
	entries map[key]entry
	seen    vector
	clock   int
	acked   map[string]vector // what each other peer has seen
	pulling map[string]bool   // the peers with which an exchange is running
	turn    int               // selects the peer for the next exchange
}

// start starts a replica. The setting REPLICAS is the number of replicas, which are named p1, p2 and so on.
func start(ctx context.Context, peer app.Peer) (*node, error) {
	mistake, err1 := app.Setting(peer, "MISTAKE", "none")
	count, err2 := app.Setting(peer, "REPLICAS", 3)
	dir, err3 := peer.Dir()
	switch err := errors.Join(err1, err2, err3); {
	case err != nil:
		return nil, err
	case !slices.Contains(mistakes, mistake):
		return nil, fmt.Errorf("unknown MISTAKE %q; use one of %v", mistake, mistakes)
	case count < 2:
		return nil, fmt.Errorf("REPLICAS is %d; use 2 or more", count)
	}
	n := &node{
		ctx: ctx, peer: peer, mistake: mistake, self: peer.Self().Name,
		entries: map[key]entry{}, seen: vector{}, acked: map[string]vector{}, pulling: map[string]bool{},
	}
	for i := range count {
		if name := fmt.Sprint("p", i+1); name != n.self {
			n.others, n.acked[name] = append(n.others, name), vector{}
		}
	}
	if err := n.load(dir); err != nil {
		return nil, err
	}
	n.push = app.Remote(peer, "push", n.onPush)
	n.pull = app.Remote(peer, "pull", n.onPull)
	app.Every(ctx, tickInterval, n.tick)
	app.Every(ctx, time.Second, n.flush)
	return n, nil
}

// load opens the log, and replays it.
func (n *node) load(dir string) (err error) {
	var records []record
	n.log, records, err = wal.Open[record](dir)
	for _, r := range records {
		n.seen, n.clock = r.Seen, r.Clock
		for _, e := range r.Entries {
			n.entries[e.key] = e
		}
		for _, k := range r.Reaped {
			delete(n.entries, k)
		}
	}
	return err
}

func (n *node) flush(context.Context) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.log.Flush()
}

// Close waits for the node's goroutines.
func (n *node) Close() error {
	n.tasks.Wait()
	return n.log.Close()
}

func (n *node) add(set, item string)    { n.write(key{set, item}, false) }
func (n *node) remove(set, item string) { n.write(key{set, item}, true) }

func (n *node) list(set string) []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	items := []string{}
	for k, e := range n.entries {
		if k.Set == set && !e.Removed {
			items = append(items, k.Item)
		}
	}
	slices.Sort(items)
	return items
}

func (n *node) tombstones() (count int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, e := range n.entries {
		if e.Removed {
			count++
		}
	}
	return count
}
