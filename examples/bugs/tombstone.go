package main

import (
	"fmt"
	"maps"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/app"
)

const (
	sessionTime = 3 * time.Second  // how long a peer uses one session
	graceTime   = 10 * time.Second // how long a tombstone stays
)

// tombstone is a directory of sessions, which the peers gossip. Each peer has one session, and
// regularly replaces it. A tombstone marks the old one as deleted.
//
// The bug: tombstones expire. A peer that was away for longer brings deleted sessions back, as in
// Cassandra after gc_grace_seconds.
type tombstone struct {
	*node[sessions]
	state struct {
		Number   int // of this peer's session
		Sessions sessions
	}
	next time.Time // when to replace the session
	open atomic.Int64
}

// sessions has the time at which each session was deleted, in Unix milliseconds, or 0 if it is open.
type sessions map[string]int64

func newTombstone() app.App {
	t := &tombstone{}
	t.node = newNode("tombstone", 500*time.Millisecond, t)
	return t
}

func (t *tombstone) begin() {
	t.state.Sessions = sessions{}
	t.load("state", &t.state)
}

func (t *tombstone) tick() {
	now := time.Now()
	if now.After(t.next) {
		t.next = now.Add(sessionTime)
		t.replaceSession()
	}
	if !t.fixed {
		maps.DeleteFunc(t.state.Sessions, func(_ string, deleted int64) bool {
			return deleted != 0 && now.Sub(time.UnixMilli(deleted)) > graceTime
		})
	}
	t.save("state", t.state)
	t.sendAll(t.state.Sessions)
	t.count()
}

func (t *tombstone) receive(_ string, theirs sessions) {
	for name, deleted := range theirs {
		t.state.Sessions[name] = max(t.state.Sessions[name], deleted) // a tombstone wins
	}
}

func (t *tombstone) replaceSession() {
	if t.state.Number > 0 {
		t.state.Sessions[t.session()] = time.Now().UnixMilli()
	}
	t.state.Number++
	t.state.Sessions[t.session()] = 0
}

func (t *tombstone) session() string { return fmt.Sprint(t.self, "-", t.state.Number) }

func (t *tombstone) count() {
	var open int64
	for _, deleted := range t.state.Sessions {
		if deleted == 0 {
			open++
		}
	}
	t.open.Store(open)
}

func (t *tombstone) Metrics() []app.Metric {
	return []app.Metric{{Name: "sessions", Help: "open sessions of all peers"}}
}

func (t *tombstone) Measure() []app.Sample {
	return []app.Sample{{Name: "sessions", Value: float64(t.open.Load())}}
}
