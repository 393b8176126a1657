package crew

import (
	"slices"
	"sort"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// duplicateFilter detects events that a process both emits and writes to its log. Either copy can
// arrive first, and only the first one counts. The map holds the events of the last second that
// have no second copy yet.
type duplicateFilter map[duplicateKey][]record.Event

type duplicateKey struct {
	kind   string
	logged bool // whether this copy came from a log line
}

// isDuplicate reports whether e is the second copy of an event. Otherwise, it remembers e.
func (f *duplicateFilter) isDuplicate(e *eventv1.Event, now time.Duration) bool {
	if *f == nil || len(*f) > maxTrackedKinds {
		*f = duplicateFilter{}
	}
	own := duplicateKey{e.GetCustom().GetKind(), event.FromLine(e)}
	other := duplicateKey{own.kind, !own.logged}
	recent := func(all []record.Event) []record.Event {
		return all[sort.Search(len(all), func(i int) bool { return all[i].At > now-time.Second }):]
	}
	earlier := recent((*f)[other])
	if i := slices.IndexFunc(earlier, func(first record.Event) bool { return coversFields(first.Event, e) }); i >= 0 {
		(*f)[other] = slices.Delete(earlier, i, i+1)
		return true
	}
	(*f)[own] = append(recent((*f)[own]), record.Event{At: now, Event: e})
	return false
}

// coversFields reports whether the first event has all fields of the second, with the same values.
// If the second comes from a log line, it may have extra fields, such as its time.
func coversFields(first, second *eventv1.Event) bool {
	for name, value := range second.GetCustom().GetFields() {
		if had, found := first.GetCustom().GetFields()[name]; had != value && (found || !event.FromLine(second)) {
			return false
		}
	}
	return true
}
