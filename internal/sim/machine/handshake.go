package machine

import (
	"slices"

	"peerlab.example/peerlab/internal/network"
)

// This file implements network.Handshake. A client sets up a connection with its first few requests,
// such as a login, and often handles their failures in code of its own. Pools keep their connections,
// so the fault first resets the open ones.

// handshakeReplies is how many replies of a connection the fault can hit. That covers TLS and a login.
const handshakeReplies = 4

// handshakeState belongs to the end that has accepted a connection.
type handshakeState struct {
	replies  int  // how many have begun to arrive
	replying bool // no request has arrived since the latest one began
}

// beginHandshakeFault resets the connections that a new fault selects.
func (w *World) beginHandshakeFault(id string) {
	for _, s := range w.openSockets() {
		selected := s.accepted && s.resettable() && s.other.resettable() && s.hasFault(id)
		if selected {
			w.faultHit[id] = true
			s.noteCut(id)
			s.reset()
		}
	}
}

// applyHandshakeFaults begins the new ones of these faults, and delivers the replies that are no
// longer withheld. before has the faults from before the change.
func (w *World) applyHandshakeFaults(before []network.Fault) {
	isHandshake := func(r network.Fault) bool { return r.Kind == network.Handshake }
	if slices.ContainsFunc(before, isHandshake) {
		for _, s := range w.openSockets() {
			if s.hungBy != "" && !s.other.hasFault(s.hungBy) {
				s.releaseAll()
				s.wakeHolders()
			}
		}
	}
	for _, r := range w.faults {
		if isHandshake(r) && !slices.ContainsFunc(before, func(old network.Fault) bool { return old.ID == r.ID }) {
			w.beginHandshakeFault(r.ID)
		}
	}
}

// breaksHandshake decides whether a fault hits the data of this end that is about to arrive. It
// reports whether it has cut the connection. If the reply hangs instead, the other end withholds it.
func (s *Socket) breaksHandshake() (cut bool) {
	if !s.accepted {
		s.other.replying = false
		return false
	}
	if s.replying || s.replies == handshakeReplies || !s.other.resettable() {
		return false
	}
	s.replying = true
	s.replies++
	r, hit := s.pickRule(network.Handshake)
	if !hit {
		return false
	}
	s.machine.world.faultHit[r.ID] = true
	switch size := len(s.out) - s.held; {
	case r.Delay == network.Hang:
		s.other.hungBy = r.ID
		return false
	case s.faultRandom(r.ID).IntN(2) == 0: // programs see the end of a stream and a reset in different code
		s.truncate(r.ID, s.faultRandom(r.ID).IntN(size))
	default:
		s.noteDropped(r.ID)
		s.reset()
	}
	return true
}
