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
func (t valueHistory) add(value string, at time.Duration) valueHistory {
	hash := fnv.New64a()
	_, _ = hash.Write([]byte(value)) // it never fails
	if n := len(t) - 1; n >= 0 && t[n].hash == hash.Sum64() {
		t[n].last = max(t[n].last, at)
		return t
	}
	number, err := strconv.ParseFloat(value, 64)
	if err != nil {
		number = math.NaN()
	}
	return append(t, valueSpan{hash: hash.Sum64(), number: number, first: at, last: at})
}

// since returns the values that the peer may have had since a time. A value may last until the next one is seen.
func (t valueHistory) since(from time.Duration) valueHistory {
	for len(t) > 1 && t[1].first < from {
		t = t[1:]
	}
	return t
}

// growth returns how many of the latest changes in a row have made a number larger.
func (t valueHistory) growth() (n int) {
	for i := len(t) - 1; i > 0 && t[i].number > t[i-1].number; i-- {
		n++
	}
	return n
}

// missedNoValue reports whether the samples have probably missed no value: each value that has ended was seen for
// a while, and the next one within longestPause.
func (t valueHistory) missedNoValue(longestPause time.Duration) bool {
	for i := 1; i < len(t); i++ {
		seen, unseen := t[i-1].last-t[i-1].first, t[i].first-t[i-1].last
		if 2*seen <= unseen || unseen > longestPause {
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
	// steps is how many times in a row the value has increased, over the whole history. It is 0 if
	// the value changed in any other way within the window.
	steps int
}

func (t valueHistory) window(latest expect.Sample, from time.Duration) valueWindow {
	c := valueWindow{Sample: latest, valueHistory: t.since(from), whole: t[0].first <= from}
	if n := t.growth(); n >= len(c.valueHistory)-1 {
		c.steps = n
	}
	return c
}

func (c valueWindow) isChanging() bool { return len(c.valueHistory) > 1 }

// countedPast reports whether this peer's value is a growing counter that has gone through the
// other peer's latest value, perhaps between two samples.
func (c valueWindow) countedPast(other valueWindow) bool {
	oldest, newest := c.valueHistory[0].number, c.valueHistory[len(c.valueHistory)-1].number
	otherNewest := other.valueHistory[len(other.valueHistory)-1].number
	return c.steps > 0 && oldest <= otherNewest && otherNewest <= newest
}

// sharesValueFunc returns a test for whether another peer has had a value in common with this one.
func (c valueWindow) sharesValueFunc() func(other valueWindow) bool {
	had := map[uint64]bool{}
	for _, s := range c.valueHistory {
		had[s.hash] = true
	}
	return func(other valueWindow) bool {
		return c.countedPast(other) || other.countedPast(c) || slices.ContainsFunc(other.valueHistory, func(s valueSpan) bool { return had[s.hash] })
	}
}
