package machine

import "peerlab.example/peerlab/internal/network"

// This file implements network.Hangup, which loses a reply and resets its connection.
//
// TCP has no messages, so a reply is a burst of data from the end that accepted the connection. It
// ends when all that was written has arrived, or when the next request arrives. A fault gets one
// chance for each reply. With one for each segment, a long reply would hardly ever pass.

// losesReply decides whether a fault hits the n bytes of this end that are about to arrive. If so,
// it records the loss.
func (s *Socket) losesReply(n int) bool {
	if !s.accepted {
		s.other.spared = false
		return false
	}
	continues := n < len(s.out)
	if s.spared {
		s.spared = continues
		return false
	}
	w := s.machine.world
	for _, r := range w.faults {
		if r.Kind != network.Hangup || !s.other.resettable() {
			continue
		}
		p := w.path(s.local.Addr(), s.remote.Addr(), s.channel())
		if !hasFault(p, r.ID) {
			continue
		}
		if w.transit.Chance(p.From, p.To, r.ID, r.Percent/100) {
			s.noteDropped(r.ID)
			return true
		}
		s.spared = continues
	}
	return false
}
