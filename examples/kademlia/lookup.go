package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"peerlab.example/peerlab/app"
)

// Route describes the cost of a lookup.
type Route struct{ Hops, Queries, Timeouts int }

// Find looks up the node with a name.
func (n *Node) Find(ctx context.Context, name string) (Route, error) {
	if hash(name) == n.self.ID {
		return Route{}, nil
	}
	id := rand.Uint64()
	app.Emit(n.peer, "search", "id", id, "target", name)
	res := n.lookup(ctx, request{Target: hash(name)})
	if !res.found {
		return res.Route, fmt.Errorf("%s was not found in %d queries, of which %d timed out", name, res.Queries, res.Timeouts)
	}
	app.Emit(n.peer, "found", "id", id, "hops", res.Hops)
	return res.Route, nil
}

// Put stores a value at the k closest other nodes, and returns how many have it.
func (n *Node) Put(ctx context.Context, key, value string) (copies int, err error) {
	if value == "" {
		return 0, errors.New("the value is empty")
	}
	return n.put(ctx, hash("key "+key), value)
}

// Get looks up a value.
func (n *Node) Get(ctx context.Context, key string) (string, error) {
	r := request{Target: hash("key " + key), Get: true}
	if own := n.serve(n.self.Addr, r).Value; own != "" {
		return own, nil
	}
	if res := n.lookup(ctx, r); res.found {
		return res.value, nil
	}
	return "", errors.New("the key was not found")
}

type result struct {
	closest []Contact
	value   string
	found   bool
	Route
}

// lookup asks ever closer nodes, alpha at a time. It ends when the node or the value is found,
// or when the k closest nodes have answered.
func (n *Node) lookup(ctx context.Context, r request) (res result) {
	type candidate struct {
		Contact
		hops  int
		asked bool
		reply reply
		err   error
	}
	var list []*candidate
	seen := map[string]bool{}
	offer := func(c Contact, hops int) {
		if c.ID != n.self.ID && !seen[c.Addr] {
			seen[c.Addr] = true
			list = append(list, &candidate{Contact: c, hops: hops})
		}
	}
	for _, c := range n.closest(r.Target, 2*n.k) {
		offer(c, 1)
	}
	done := make(chan *candidate, n.alpha)
	for open := 0; ctx.Err() == nil; open-- {
		slices.SortStableFunc(list, func(a, b *candidate) int { return cmp.Compare(a.ID^r.Target, b.ID^r.Target) })
		for _, c := range list[:min(n.k, len(list))] {
			if !c.asked && open < n.alpha {
				c.asked = true
				open++
				res.Queries++
				go func() { c.reply, c.err = n.ask(ctx, c.Contact, r); done <- c }()
			}
		}
		if open == 0 {
			break
		}
		c := <-done
		if c.err != nil {
			res.Timeouts++
			list = slices.DeleteFunc(list, func(o *candidate) bool { return o == c })
			continue
		}
		if c.reply.Value != "" || c.ID == r.Target {
			res.found, res.Hops, res.value = true, c.hops, c.reply.Value
			return res
		}
		for _, addr := range c.reply.Nodes {
			offer(newContact(addr), c.hops+1)
		}
	}
	for _, c := range list[:min(n.k, len(list))] {
		res.closest = append(res.closest, c.Contact)
	}
	return res
}

func (n *Node) put(ctx context.Context, key ID, value string) (copies int, err error) {
	for _, c := range n.lookup(ctx, request{Target: key}).closest {
		if _, err := n.ask(ctx, c, request{Target: key, Store: value}); err == nil {
			copies++
		}
	}
	if copies == 0 {
		return 0, errors.New("nobody stored the value")
	}
	return copies, nil
}
