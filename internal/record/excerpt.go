package record

import "slices"

// CapturedOutside reports whether peerlab observed the event from outside its peer. Such an event
// is a log line, or a trace of a connection or packet.
func (e Event) CapturedOutside() bool { return e.GetLogLine() != nil || e.GetNetTrace() != nil }

// An Excerpt keeps this many events of the beginning and of the end.
const (
	excerptFirst = 5000
	excerptLast  = 1000
)

// Excerpt keeps a flood of events, such as the log lines of one peer, from filling the record of a
// run. The first events go into the record immediately. The latest ones follow at the end of the
// run, and those in between are only counted. It is not safe for concurrent use.
type Excerpt struct {
	first, last []Event
	omitted     uint64
}

// Add adds an event, and reports whether it belongs in the record at once.
func (x *Excerpt) Add(e Event) bool {
	if len(x.first) < excerptFirst {
		x.first = append(x.first, e)
		return true
	}
	if x.last = append(x.last, e); len(x.last) > excerptLast {
		x.last = x.last[1:]
		x.omitted++
	}
	return false
}

// Pending returns what End would add to the record: the latest events, and how many were left out.
func (x *Excerpt) Pending() (latest []Event, left uint64) { return slices.Clip(x.last), x.omitted }

// Kept returns all events that were not left out.
func (x *Excerpt) Kept() []Event { return slices.Concat(x.first, x.last) }

// Clone returns a copy.
func (x *Excerpt) Clone() Excerpt {
	return Excerpt{slices.Clip(x.first), slices.Clip(x.last), x.omitted}
}

// End passes the latest events to write, and then the number of omitted ones. what names those for
// people, such as "log lines". End returns all events that were kept, and empties the excerpt.
func (x *Excerpt) End(what string, write func(Change)) []Event {
	for _, e := range x.last {
		write(Change{Event: &e})
	}
	if x.omitted > 0 {
		write(Change{LeftOut: map[string]uint64{what: x.omitted}})
	}
	kept := x.Kept()
	*x = Excerpt{}
	return kept
}
