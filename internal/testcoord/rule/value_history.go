package rule

import (
	"hash/fnv"
	"math"
	"slices"
	"strconv"
	"time"

	"peerlab.example/peerlab/internal/testcoord/expect"
)

// This file keeps the recent values of a peer for "agree on". A peer that only lags has had the
// same values as the others within the rule's grace period, and one that has diverged has not.

// historySlack is how much history is kept beyond the rule's grace period, because the latest
// answers may be that old.
const historySlack = 3 * questionTimeout

// valueHistory lists the recent values of a peer, oldest first.
type valueHistory []valueSpan

// valueSpan is a period during which all samples of a peer had the same value.
type valueSpan struct {
	hash        uint64  // of the value, which may be large
	number      float64 // NaN unless the value is a number
	first, last time.Duration
}

// updateHistory adds a sample to a peer's history. Call it before the sample becomes the peer's
// latest. The history is cleared if the peer is down, has restarted or has had no value for a
// while, so that the peer gets a full grace period to catch up.
func (s *sampler) updateHistory(got expect.Sample, at time.Duration) {
	p, grace := s.peers[got.Peer], s.rule.grace()
	lapsed := !hasValue(got) && len(p.history) > 0 && at-p.history[len(p.history)-1].last > grace/2
	if lapsed || got.Presence == expect.Absent || got.Life != p.latest.Life {
		p.history = nil
	}
	if s.rule.Agree && hasValue(got) {
		p.history = p.history.add(got.Value, at).since(at - grace - historySlack)
	}
}

// add returns the history with one more sample.
func (h valueHistory) add(value string, at time.Duration) valueHistory {
	hash := fnv.New64a()
	_, _ = hash.Write([]byte(value)) // it never fails
	if n := len(h) - 1; n >= 0 && h[n].hash == hash.Sum64() {
		h[n].last = max(h[n].last, at)
		return h
	}
	number, err := strconv.ParseFloat(value, 64)
	if err != nil {
		number = math.NaN()
	}
	return append(h, valueSpan{hash: hash.Sum64(), number: number, first: at, last: at})
}

// since returns the values that the peer may have had since a time. A value may last until the next
// one is seen.
func (h valueHistory) since(from time.Duration) valueHistory {
	for len(h) > 1 && h[1].first < from {
		h = h[1:]
	}
	return h
}

// growth returns how many of the latest changes in a row have made a number larger.
func (h valueHistory) growth() (n int) {
	for i := len(h) - 1; i > 0 && h[i].number > h[i-1].number; i-- {
		n++
	}
	return n
}

// sawEveryValue reports whether the samples have probably missed no value: each value that has
// ended was seen for a while, and the next one within longestPause.
func (h valueHistory) sawEveryValue(longestPause time.Duration) bool {
	for i := 1; i < len(h); i++ {
		seen, unseen := h[i-1].last-h[i-1].first, h[i].first-h[i-1].last
		if seenTooBriefly := 2*seen <= unseen; seenTooBriefly || unseen > longestPause {
			return false
		}
	}
	return true
}

// valueWindow is the part of a peer's history that is compared with other peers.
type valueWindow struct {
	expect.Sample // the latest one
	valueHistory
	// whole is set if the peer already had a value at the start of the window.
	whole bool
	// increases is how many times in a row the value has increased, over the whole history. It is 0
	// if the value changed in any other way within the window.
	increases int
}

func (h valueHistory) window(latest expect.Sample, from time.Duration) valueWindow {
	w := valueWindow{Sample: latest, valueHistory: h.since(from), whole: h[0].first <= from}
	changesInWindow := len(w.valueHistory) - 1
	if n := h.growth(); n >= changesInWindow {
		w.increases = n
	}
	return w
}

func (w valueWindow) isChanging() bool { return len(w.valueHistory) > 1 }

// countedPast reports whether this peer's value is a growing counter that has gone through the
// other peer's latest value, perhaps between two samples.
func (w valueWindow) countedPast(other valueWindow) bool {
	oldest, newest := w.valueHistory[0].number, w.valueHistory[len(w.valueHistory)-1].number
	otherNewest := other.valueHistory[len(other.valueHistory)-1].number
	return w.increases > 0 && oldest <= otherNewest && otherNewest <= newest
}

// sharesValueFunc returns a test for whether another peer has had a value in common with this one.
func (w valueWindow) sharesValueFunc() func(other valueWindow) bool {
	had := map[uint64]bool{}
	for _, s := range w.valueHistory {
		had[s.hash] = true
	}
	return func(other valueWindow) bool {
		return w.countedPast(other) || other.countedPast(w) ||
			slices.ContainsFunc(other.valueHistory, func(s valueSpan) bool { return had[s.hash] })
	}
}
