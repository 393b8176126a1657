package main

import (
	"time"

	"peerlab.example/peerlab/app"
)

const (
	permitTime = 2 * time.Second
	slotTime   = 500 * time.Millisecond
)

// permit lets alice and bob take turns at a device. They ask carol for a lease, and ask again if they
// have none after 250 ms.
//
// The bug: a peer takes any answer for the answer to its latest question. That does harm if an
// answer is seconds late, and the other peer has got the lease meanwhile.
type permit struct {
	*node[permitMessage]
	holder string    // the peer to which carol has given the lease; only she knows it
	until  time.Time // for carol, when the lease ends; for the others, when to ask again
	asked  time.Time // when the open question was sent, or zero
}

type permitMessage struct {
	Kind     string // ask or grant
	Question int64
}

func newPermit() app.App {
	p := &permit{}
	p.node = newNode("permit", 250*time.Millisecond, p)
	return p
}

// begin keeps any lease that carol may have given before a restart.
func (p *permit) begin() {
	if p.self == carol {
		p.until = time.Now().Add(permitTime)
	}
}

func (p *permit) tick() {
	if now := time.Now(); p.self != carol && now.After(p.until) {
		p.asked = now
		p.send(carol, permitMessage{Kind: "ask", Question: now.UnixNano()})
	}
}

func (p *permit) receive(from string, m permitMessage) {
	now := time.Now()
	switch {
	case m.Kind == "ask" && (from == p.holder || now.After(p.until)):
		p.holder, p.until = from, now.Add(permitTime)
		p.send(from, permitMessage{Kind: "grant", Question: m.Question})
	case m.Kind == "grant" && !p.asked.IsZero() && (!p.fixed || m.Question == p.asked.UnixNano()):
		p.use()
	}
}

// use books each whole slot of time that is left of the lease, and then leaves the next turn to the other peer.
func (p *permit) use() {
	end := p.asked.Add(permitTime)
	slotOf := func(t time.Time) int64 { return t.UnixNano() / int64(slotTime) }
	for slot := slotOf(time.Now()) + 1; slot < slotOf(end); slot++ {
		app.Emit(p.peer, "booked", "slot", slot)
	}
	p.asked, p.until = time.Time{}, end.Add(slotTime)
}
