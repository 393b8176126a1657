package main

import (
	"math/rand/v2"
	"time"

	"peerlab.example/peerlab/app"
)

// vote elects a leader for each term, as Raft does.
//
// The bug: a peer saves its term, but not its vote. It votes twice if it restarts between two
// candidates of one term that do not hear each other.
type vote struct {
	*node[voteMessage]
	state struct {
		Term int
		Vote string
	}
	candidate, leading bool
	timeout            time.Time // when to begin an election
}

type voteMessage struct {
	Kind string // ask, yes, lead or outdated
	Term int
}

func newVote() app.App {
	v := &vote{}
	v.node = newNode("vote", 50*time.Millisecond, v)
	return v
}

func (v *vote) begin() {
	v.load("state", &v.state)
	v.postpone()
}

func (v *vote) tick() {
	switch {
	case v.leading:
		v.sendAll(voteMessage{"lead", v.state.Term})
	case time.Now().After(v.timeout):
		v.candidate = true
		v.enter(v.state.Term+1, v.self)
		v.sendAll(voteMessage{"ask", v.state.Term})
	}
}

func (v *vote) receive(from string, m voteMessage) {
	if m.Term > v.state.Term {
		v.candidate, v.leading = false, false
		v.enter(m.Term, "")
	}
	switch {
	case m.Term < v.state.Term:
		v.send(from, voteMessage{"outdated", v.state.Term})
	case m.Kind == "lead":
		v.candidate = false
		v.postpone()
	case m.Kind == "ask" && (v.state.Vote == "" || v.state.Vote == from):
		v.enter(m.Term, from)
		v.send(from, voteMessage{"yes", m.Term})
		app.Emit(v.peer, "voted", "term", m.Term)
	case m.Kind == "yes" && v.candidate: // with its own vote, the peer has a majority
		v.candidate, v.leading = false, true
		app.Emit(v.peer, "elected", "term", m.Term)
	}
}

// enter sets the term and the vote in it.
func (v *vote) enter(term int, votedFor string) {
	v.state.Term, v.state.Vote = term, votedFor
	saved := v.state
	if !v.fixed {
		saved.Vote = ""
	}
	v.save("state", saved)
	v.postpone()
}

// postpone delays the next election.
func (v *vote) postpone() {
	v.timeout = time.Now().Add(500*time.Millisecond + rand.N(500*time.Millisecond))
}
