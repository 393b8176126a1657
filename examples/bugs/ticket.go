package main

import (
	"time"

	"peerlab.example/peerlab/app"
)

// lockTime is how long a silent worker keeps the lock.
const lockTime = 2 * time.Second

// ticket issues unique numbers. alice is a store with a lock, and the others are workers. The worker
// with the lock counts in memory, and writes each number to the store before it issues it. Each
// grant of the lock has a new epoch, and the store refuses writes of older ones.
//
// The bug: a worker takes the counter from the store only the first time that it gets the lock.
// When the lock has gone away and come back, the worker continues with its old counter.
type ticket struct {
	*node[ticketMessage]
	state struct {
		Epoch int // the latest that this peer knows
		Last  int // at the store: the highest number
	}
	expiry  time.Time // at the store: when the lock is free
	holding bool      // at a worker
	next    int       // at a worker: the number to issue, or 0 if it never had the lock
}

type ticketMessage struct {
	Kind          string // acquire or write from a worker; granted, written or refused from the store
	Epoch, Number int
}

func newTicket() app.App {
	t := &ticket{}
	t.node = newNode("ticket", 250*time.Millisecond, t)
	return t
}

func (t *ticket) begin() {
	if t.load("state", &t.state) {
		t.expiry = time.Now().Add(lockTime)
	}
}

func (t *ticket) tick() {
	switch {
	case t.holding:
		t.send(alice, ticketMessage{"write", t.state.Epoch, t.next})
	case t.self != alice:
		t.send(alice, ticketMessage{Kind: "acquire"})
	}
}

func (t *ticket) receive(from string, m ticketMessage) {
	if t.self == alice {
		t.serve(from, m)
	} else {
		t.work(m)
	}
}

// serve handles a message at the store.
func (t *ticket) serve(worker string, m ticketMessage) {
	switch {
	case m.Kind == "acquire" && time.Now().After(t.expiry):
		t.state.Epoch++
		t.renew()
		t.send(worker, ticketMessage{"granted", t.state.Epoch, t.state.Last})
	case m.Kind == "write" && m.Epoch == t.state.Epoch:
		t.state.Last = max(t.state.Last, m.Number)
		t.renew()
		t.send(worker, ticketMessage{"written", m.Epoch, m.Number})
	case m.Kind == "write":
		t.send(worker, ticketMessage{Kind: "refused", Epoch: m.Epoch})
	}
}

func (t *ticket) renew() {
	t.save("state", t.state)
	t.expiry = time.Now().Add(lockTime)
}

// work handles a message at a worker.
func (t *ticket) work(m ticketMessage) {
	current := t.holding && m.Epoch == t.state.Epoch
	switch {
	case m.Kind == "granted" && m.Epoch > t.state.Epoch:
		t.holding, t.state.Epoch = true, m.Epoch
		t.save("state", t.state)
		if t.fixed || t.next == 0 {
			t.next = m.Number + 1
		}
		app.Emit(t.peer, "acquired", "epoch", m.Epoch)
	case m.Kind == "written" && current && m.Number == t.next:
		app.Emit(t.peer, "issued", "number", t.next)
		t.next++
	case m.Kind == "refused" && current:
		t.holding = false
	}
}
