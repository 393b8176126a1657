package prompt

import (
	"maps"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

const (
	// In each period, a prompt shows maxEventsPerKind events of each of maxEventKinds kinds, and
	// counts the rest.
	limitPeriod      = 5 * time.Second
	maxEventsPerKind = 10
	maxEventKinds    = 10
)

// eventLimiter keeps the events of applications from flooding a prompt. Each kind has its own
// limit, so that a rare event stands out among frequent ones.
type eventLimiter struct {
	began time.Time               // when the current period began
	kinds map[string]*kindCounter // kinds beyond maxEventKinds share the key ""
}

// kindCounter counts the events of one kind in the current period.
type kindCounter struct {
	events int             // how many arrived in this period
	quota  int             // how many of them may be shown
	hidden int             // how many were not shown since the last summary
	peers  map[string]bool // the peers that emitted the hidden events
	at     time.Duration   // the time of the latest hidden event
}

// admit reports whether to show an event of an application. Otherwise it counts the event.
func (s *eventLimiter) admit(e record.Event) bool {
	if len(s.kinds) == 0 {
		s.began, s.kinds = time.Now(), map[string]*kindCounter{}
	}
	kind := e.GetCustom().GetKind()
	if s.kinds[kind] == nil && len(s.kinds) >= maxEventKinds {
		kind = ""
	}
	k := s.kinds[kind]
	if k == nil {
		k = &kindCounter{quota: maxEventsPerKind, peers: map[string]bool{}}
		s.kinds[kind] = k
	}
	if k.events++; k.events <= k.quota {
		return true
	}
	k.hidden++
	k.peers[e.GetNode()], k.at = true, e.At
	return false
}

// summarizeHidden returns a notice that counts the hidden events of each kind. It does so at the
// end of a period, or at once if now is set. A kind that exceeded its limit in one period is hidden
// completely in the next.
func (s *eventLimiter) summarizeHidden(now bool) (sums []notice) {
	over := time.Since(s.began) >= limitPeriod
	if !over && !now {
		return nil
	}
	for _, kind := range slices.Sorted(maps.Keys(s.kinds)) {
		k := s.kinds[kind]
		if k.hidden > 0 {
			text := "… " + phrase.Counted(k.hidden, "more event")
			if kind != "" {
				text += " " + command.Quote(kind)
			}
			sums = append(sums, notice{At: k.at, Peers: slices.Sorted(maps.Keys(k.peers)), Text: text + `; "events" lists them`})
			k.hidden, k.peers = 0, map[string]bool{}
		}
		if over && k.events <= maxEventsPerKind {
			delete(s.kinds, kind)
		} else if over {
			k.events, k.quota = 0, 0
		}
	}
	if over {
		s.began = time.Now()
	}
	return sums
}
