package machine

import (
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/network/transit"
)

// This file implements network.Truncate, which acts like a proxy that dies in the middle of a message.
//
// TCP has no messages, so a message is all that is in flight when its first byte arrives. A fault
// gets one chance for each.

type truncateState struct {
	messageLeft int  // bytes of this end's current message that have not arrived
	truncated   bool // nothing passes between the two ends any more
}

// truncates decides whether a fault hits the n bytes of this end that are about to arrive. If so,
// it delivers a part of their message, and gives both ends a FIN.
func (s *Socket) truncates(n int) bool {
	if s.messageLeft >= n {
		s.messageLeft -= n
		return false
	}
	size := len(s.out) - s.held
	s.messageLeft = size - n
	if size < 2 || s.dead {
		return false
	}
	id := s.pickFault(network.Truncate)
	if id == "" {
		return false
	}
	s.truncate(id, pickCut(s.faultRandom(id), size))
	return true
}

// truncate delivers n bytes of this end, and gives both ends a FIN, because of a fault.
func (s *Socket) truncate(id string, n int) {
	s.noteDropped(id)
	part := s.out[:n]
	s.other.receiveData(part)
	s.unread += len(part)
	for _, end := range []*Socket{s, s.other} {
		end.truncated = true
		end.stopSending()
		end.receiveFIN()
		end.wakeHolders()
	}
}

// sendToNobody handles the arrival of what this end has sent after a truncation. Data is answered
// with a reset, as by any closed socket.
func (s *Socket) sendToNobody(o transit.Event) {
	s.stopSending()
	if o.What == transit.Arrived {
		s.receiveRST()
	}
	s.wakeHolders()
}
