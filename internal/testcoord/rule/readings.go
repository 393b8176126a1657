package rule

import (
	"cmp"
	"fmt"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

const (
	// longestReading limits the size of one reading in bytes, and readingsBudget the total size.
	// Each reading costs readingOverhead in addition to its value.
	longestReading  = 16 << 10
	readingsBudget  = 8 << 20
	readingOverhead = 100
	// lastReadings is how many readings per peer are kept for a failure once the budget is used up.
	lastReadings = 20
	// longPause is longer than any normal gap between two samples. A gap above it is stored in
	// Reading.Unread, because the value may have changed at any time during that gap.
	longPause = maxWatchAge + time.Second
)

// readingLog records how the answers of peers change over time, for the timeline of a failure. A
// reading is one such answer, and its subject is the command or metric that was asked for. It is
// safe for concurrent use.
type readingLog struct {
	book *record.Book

	mu     sync.Mutex
	used   int                         // guarded by mu; how much of readingsBudget is spent
	series map[seriesID]*readingSeries // guarded by mu
}

type seriesID struct{ subject, peer string }

// readingSeries has the readings of one subject at one peer.
type readingSeries struct {
	latest    record.Reading
	number    int64            // the sequence number of the newest sample
	sampledAt time.Duration    // when the newest sample was taken
	unwritten []record.Reading // the latest readings beyond the budget; written only on failure
}

// add records a sample if it differs from the one before it. A silent peer keeps its reading.
func (r *readingLog) add(subject string, got expect.Sample, at time.Duration) {
	if subject == "" || got.Presence == expect.Silent {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	id := seriesID{subject, got.Peer}
	s := cmp.Or(r.series[id], &readingSeries{})
	r.series[id] = s
	if got.Number < s.number { // another rule has a newer sample
		return
	}
	reading := readingOf(subject, got, max(at, s.latest.At))
	hasEarlier := s.latest.Peer != ""
	if pause := reading.At - s.sampledAt; hasEarlier && pause > longPause {
		reading.Unread = pause
	}
	s.number, s.sampledAt = got.Number, reading.At
	if reading.Value == s.latest.Value && reading.Lack == s.latest.Lack {
		return
	}
	s.latest = reading
	r.used += len(reading.Value) + readingOverhead
	if r.used <= readingsBudget {
		r.book.Write(record.Change{Reading: &reading})
		return
	}
	s.unwritten = append(s.unwritten, reading)
	if len(s.unwritten) > lastReadings {
		s.unwritten = s.unwritten[1:]
		r.book.Write(record.Change{LeftOut: map[string]uint64{"changes of states": 1}})
	}
}

func readingOf(subject string, got expect.Sample, at time.Duration) record.Reading {
	r := record.Reading{Subject: subject, Peer: got.Peer, At: at}
	switch {
	case got.State == "":
		r.Lack = phrase.Clean(got.Seen) // why there is no value
	case len(got.State) > longestReading:
		r.Lack = fmt.Sprintf("the answer exceeds %d bytes and was discarded", longestReading)
	default:
		r.Value = got.State
	}
	return r
}

// recordWatch records the period in which a rule has polled a subject: from a time until now.
func (ev *Evaluator) recordWatch(subject string, from time.Duration) {
	if subject != "" {
		ev.book.Write(record.Change{Watch: &record.Watch{Subject: subject, From: from, To: ev.peers.Now()}})
	}
}

// explain adds the readings of some peers to the evidence of a verdict that fails.
func (r *readingLog) explain(v *record.Verdict, subject string, probes Probes, peers []string) {
	if subject == "" || v.Result == record.CheckPassed {
		return
	}
	r.flush(subject, peers)
	v.Evidence = cmp.Or(v.Evidence, &record.Evidence{})
	v.Evidence.Subject, v.Evidence.Asked = subject, peers
	probe := probes[peers[0]]
	// The report need not repeat the latest answers if the details already show them in full.
	v.Evidence.Described = len(v.Details) > 0 && probe.Check == nil && !probe.Partial
}

// flush writes the readings that were held back because the budget was used up.
func (r *readingLog) flush(subject string, peers []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, peer := range peers {
		if s := r.series[seriesID{subject, peer}]; s != nil {
			for _, held := range s.unwritten {
				r.book.Write(record.Change{Reading: &held})
			}
			s.unwritten = nil
		}
	}
}
