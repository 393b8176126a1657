package main

import (
	"math/rand/v2"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/app"
)

const leaseTime = time.Second

// lease elects a leader. A majority promises it not to help another peer for a while.
//
// The bug: the leader counts its lease from the answer, and not from its question.
type lease struct {
	*node[leaseMessage]
	holder  string              // has this peer's promise
	promise time.Time           // when the promise ends
	next    time.Time           // when to ask for the lease
	asked   map[int64]time.Time // when each question was sent
	leading bool
	until   atomic.Pointer[time.Time] // when this peer's lease ends
}

type leaseMessage struct {
	Kind     string // ask or grant
	Question int64
}

func newLease() app.App {
	l := &lease{asked: map[int64]time.Time{}}
	l.node = newNode("lease", 50*time.Millisecond, l)
	l.until.Store(&time.Time{})
	return l
}

// begin keeps any promise that the peer may have given before a restart.
func (l *lease) begin() {
	l.holder, l.promise = "", time.Now().Add(leaseTime)
	l.next = l.promise.Add(rand.N(leaseTime / 2))
}

func (l *lease) tick() {
	now := time.Now()
	if l.leading && !l.valid() {
		l.leading = false
		app.Emit(l.peer, "resigned", "peer", l.self)
	}
	if !l.leading && now.Before(l.promise) {
		l.next = l.promise.Add(rand.N(leaseTime / 2))
	}
	if now.After(l.next) && l.grant(l.self) {
		l.next = now.Add(leaseTime / 4)
		l.asked[now.UnixNano()] = now
		l.sendAll(leaseMessage{Kind: "ask", Question: now.UnixNano()})
	}
}

func (l *lease) receive(from string, m leaseMessage) {
	switch m.Kind {
	case "ask":
		if l.grant(from) {
			l.send(from, leaseMessage{Kind: "grant", Question: m.Question})
		}
	case "grant": // with its own promise, the peer has a majority
		since, ok := l.asked[m.Question]
		if !l.fixed {
			since = time.Now()
		}
		if ok && l.holder == l.self {
			l.extend(since.Add(leaseTime))
		}
	}
}

// grant gives or renews a promise, unless another peer has it.
func (l *lease) grant(to string) bool {
	if l.holder != to && time.Now().Before(l.promise) {
		return false
	}
	l.holder, l.promise = to, time.Now().Add(leaseTime)
	return true
}

func (l *lease) extend(until time.Time) {
	if until.After(*l.until.Load()) {
		l.until.Store(&until)
	}
	if !l.leading && l.valid() {
		l.leading = true
		app.Emit(l.peer, "elected", "peer", l.self)
	}
}

func (l *lease) valid() bool { return time.Now().Before(*l.until.Load()) }

func (l *lease) Metrics() []app.Metric {
	return []app.Metric{{Name: "leader", Help: "1 at the leader"}}
}

func (l *lease) Measure() []app.Sample {
	if l.valid() {
		return []app.Sample{{Name: "leader", Value: 1}}
	}
	return []app.Sample{{Name: "leader", Value: 0}}
}
