package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"peerlab.example/peerlab/app"
)

var errNoLeader = errors.New("not the leader")

// await waits under the lock until done is true, for as long as this node leads.
func (n *node) await(ctx context.Context, done func() bool) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	for ballot := n.ballot; n.leading && n.ballot == ballot && ctx.Err() == nil; {
		if done() {
			return nil
		}
		changed := n.changed
		n.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		n.mu.Lock()
	}
	return errNoLeader
}

// onWrite returns when a command is applied.
func (n *node) onWrite(ctx context.Context, _ app.Member, c command) (bool, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.leading || n.next > n.state.Applied+maxOpenSlots {
		return false, errNoLeader
	}
	n.next++
	n.propose(n.next-1, c)
	return true, n.await(ctx, func() bool { return n.state.Done[c.ID] })
}

// onRead answers from the state of a leader that has a lease, and all writes of earlier leaders.
func (n *node) onRead(ctx context.Context, _ app.Member, key string) (string, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	err := n.await(ctx, func() bool { return n.leased() && n.state.Applied >= n.recovered })
	return n.state.Data[key], err
}

// atLeader sends a request to the leader, and tries up to three times.
func atLeader[Request, Reply any](ctx context.Context, n *node, c call[Request, Reply], r Request) (reply Reply, err error) {
	for range 3 {
		n.mu.Lock()
		leader := n.leader
		n.mu.Unlock()
		err = errNoLeader
		if leader != "" {
			try, cancel := context.WithTimeout(ctx, time.Second)
			reply, err = c(try, app.Member{Name: leader}, r)
			cancel()
		}
		if err == nil {
			break
		}
		pause(ctx, tickInterval)
	}
	return reply, err
}

func (n *node) set(ctx context.Context, key, value string) error {
	_, err := atLeader(ctx, n, n.write, command{rand.Uint64() | 1, key, value})
	return err
}

func (n *node) get(ctx context.Context, key string) (string, error) {
	return atLeader(ctx, n, n.read, key)
}
