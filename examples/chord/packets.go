package main

import (
	"encoding/json"
	"math/rand/v2"
	"net"
	"time"

	"peerlab.example/peerlab/app"
)

// timeout is how long a live node may take to answer. Chord assumes that this is never wrong, so
// the suites neither lose nor delay packets.
const timeout = 100 * time.Millisecond

// service is the name of the socket.
const service = "chord"

type message struct {
	Kind     string // "ask", "answer" or "notify"
	Question uint64 // the same in a question and its answer
	Pointers pointers
}

// packets is the transport between peers.
type packets struct {
	conn     net.PacketConn
	answers  chan message
	notified chan string // the senders of notifications
}

func newPackets(conn net.PacketConn) *packets {
	const queue = 16
	return &packets{conn: conn, answers: make(chan message, queue), notified: make(chan string, queue)}
}

func (p *packets) notify(name string) { p.send(name, message{Kind: "notify"}) }

func (p *packets) ask(name string) (pointers, bool) {
	answer, _ := p.call(name)
	return answer, answer.joined()
}

// call asks a peer for its pointers. Only one call may run at a time.
func (p *packets) call(name string) (answer pointers, answered bool) {
	question := rand.Uint64()
	p.send(name, message{Kind: "ask", Question: question})
	for late := time.After(timeout); ; {
		select {
		case m := <-p.answers:
			if m.Question == question {
				return m.Pointers, true
			}
		case <-late:
			return pointers{}, false
		}
	}
}

func (p *packets) send(to string, m message) {
	if b, err := json.Marshal(m); err == nil {
		_, _ = p.conn.WriteTo(b, app.Addr{Member: to, Service: service}) // a dead node is silent
	}
}

// serve receives the messages for a node, until the socket is closed.
func (p *packets) serve(n *node) {
	buf := make([]byte, app.MaxPacket)
	for {
		size, addr, err := p.conn.ReadFrom(buf)
		if err != nil {
			return
		}
		var m message
		from, err := app.ParseAddr(addr.String())
		if err != nil || json.Unmarshal(buf[:size], &m) != nil {
			continue
		}
		switch m.Kind {
		case "ask":
			p.send(from.Member, message{Kind: "answer", Question: m.Question, Pointers: n.pointers()})
		case "answer":
			offer(p.answers, m)
		case "notify":
			offer(p.notified, from.Member)
		}
	}
}

// offer adds a value to a queue, unless that is full.
func offer[T any](queue chan<- T, value T) {
	select {
	case queue <- value:
	default:
	}
}
