package peer

import (
	"slices"
	"sync"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/network"
)

// sentKinds logs an event the first time that a peer sends each kind of message, such as call:vote.
// A fault can be limited to one kind, and with these events the coordinator of a test notices if
// that kind is misspelled, because nobody ever sends it. It cannot ask at the end of the run
// instead, because the sender may be down by then. Nothing is logged until a fault names a kind.
type sentKinds struct {
	mu    sync.Mutex
	kinds []network.Channel // guarded by mu
	log   *event.Log        // guarded by mu; nil before logTo
}

func (s *sentKinds) add(kind network.Channel) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.Contains(s.kinds, kind) {
		return
	}
	s.kinds = append(s.kinds, kind)
	if s.log != nil {
		s.log.Emit(event.FirstSent(kind))
	}
}

// logTo logs the kinds so far, and all later ones.
func (s *sentKinds) logTo(log *event.Log) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.log != nil {
		return
	}
	s.log = log
	for _, kind := range s.kinds {
		log.Emit(event.FirstSent(kind))
	}
}
