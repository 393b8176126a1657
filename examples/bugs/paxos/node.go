package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"peerlab.example/bugs/wal"
	"peerlab.example/peerlab/app"
)

const (
	tickInterval    = 100 * time.Millisecond
	leaseLength     = 500 * time.Millisecond
	leaseMargin     = 50 * time.Millisecond  // by which a leader's lease ends early
	electionTimeout = 600 * time.Millisecond // and up to twice that
	snapshotEvery   = 50                     // slots
	maxOpenSlots    = 64
	maxVoters       = 9 // the last digit of a ballot is the number of its proposer
)

// node is the acceptor, learner and proposer at one peer.
type node struct {
	ctx     context.Context
	peer    app.Peer
	mistake string
	self    string
	voters  []string
	tasks   sync.WaitGroup

	prepare   call[prepare, answer]
	accept    call[vote, answer]
	heartbeat call[heartbeat, answer]
	fetch     call[int, answer]
	write     call[command, bool]
	read      call[string, string]

	mu      sync.Mutex // guards all that follows
	log     *wal.Log[record]
	changed chan struct{} // see wake

	// The acceptor.
	promised int
	votes    map[int]vote // by slot, after base
	granted  time.Time    // the end of the latest lease; no promises before then

	// The learner.
	base     int // the last slot of the saved snapshot
	state    snapshot
	chosen   map[int]command // by slot, after base
	fetching bool

	// The proposer.
	leader          string
	deadline        time.Time         // of the next campaign
	highest, ballot int               // the highest ballot seen, and this node's latest
	promises        map[string]answer // not nil during a campaign
	leading         bool
	next, recovered int                  // the next free slot, and the last one of earlier leaders
	leases          map[string]time.Time // when each voter's lease ends
}

// start starts a node. The setting VOTERS is the number of nodes, which are named p1, p2 and so on.
func start(ctx context.Context, peer app.Peer) (*node, error) {
	mistake, err1 := app.Setting(peer, "MISTAKE", "none")
	count, err2 := app.Setting(peer, "VOTERS", 3)
	dir, err3 := peer.Dir()
	switch err := errors.Join(err1, err2, err3); {
	case err != nil:
		return nil, err
	case !slices.Contains(mistakes, mistake):
		return nil, fmt.Errorf("unknown MISTAKE %q; use one of %v", mistake, mistakes)
	case count < 2 || count > maxVoters:
		return nil, fmt.Errorf("VOTERS is %d; use 2 to %d", count, maxVoters)
	}
	n := &node{
		ctx: ctx, peer: peer, mistake: mistake, self: peer.Self().Name,
		changed: make(chan struct{}), votes: map[int]vote{}, chosen: map[int]command{},
		state: snapshot{Data: map[string]string{}, Done: map[uint64]bool{}},
	}
	for i := range count {
		n.voters = append(n.voters, fmt.Sprint("p", i+1))
	}
	if err := n.load(dir); err != nil {
		return nil, err
	}
	n.granted = time.Now().Add(leaseLength) // leases are not saved
	n.resetDeadline()

	n.prepare = app.Remote(peer, "prepare", locked(n, n.onPrepare))
	n.accept = app.Remote(peer, "accept", locked(n, n.onAccept))
	n.heartbeat = app.Remote(peer, "heartbeat", locked(n, n.onHeartbeat))
	n.fetch = app.Remote(peer, "fetch", locked(n, n.onFetch))
	n.write = app.Remote(peer, "write", n.onWrite)
	n.read = app.Remote(peer, "read", n.onRead)
	app.Every(ctx, tickInterval, n.tick)
	return n, nil
}

// load opens the log, and replays it.
func (n *node) load(dir string) (err error) {
	var records []record
	n.log, records, err = wal.Open[record](dir)
	for _, r := range records {
		n.promised = r.Promised
		if r.Vote != nil {
			n.votes[r.Vote.Slot] = *r.Vote
		}
		if r.Snapshot != nil {
			n.state, n.base = *r.Snapshot, r.Snapshot.Applied
		}
	}
	return err
}

// Close waits for the node's goroutines.
func (n *node) Close() error {
	n.tasks.Wait()
	return n.log.Close()
}

// locked returns a handler that holds the lock.
func locked[R any](n *node, handle func(from string, request R) answer) call[R, answer] {
	return func(_ context.Context, from app.Member, request R) (answer, error) {
		n.mu.Lock()
		defer n.mu.Unlock()
		return handle(from.Name, request), nil
	}
}

// ask calls a voter in the background, and passes the answer to then. After an error, it retries if again
// returns true. It calls both functions with the lock held.
func ask[R any](n *node, to string, c call[R, answer], request R, again func() bool, then func(answer)) {
	n.tasks.Go(func() {
		for retry := true; retry && n.ctx.Err() == nil; {
			a, err := c(n.ctx, app.Member{Name: to}, request)
			if err != nil {
				pause(n.ctx, tickInterval)
			}
			n.mu.Lock()
			if err == nil {
				n.seeBallot(a.Promised)
				then(a)
			}
			retry = err != nil && again()
			n.mu.Unlock()
		}
	})
}

func never() bool { return false }

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

func (n *node) majority() int { return len(n.voters)/2 + 1 }

func (n *node) resetDeadline() {
	n.deadline = time.Now().Add(electionTimeout + rand.N(electionTimeout))
}

// wake makes the requests in await check their conditions again.
func (n *node) wake() {
	close(n.changed)
	n.changed = make(chan struct{})
}
