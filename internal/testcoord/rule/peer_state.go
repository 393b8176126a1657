package rule

import (
	"time"

	"peerlab.example/peerlab/internal/testcoord/expect"
)

// progress is the most that any sample of a peer has shown. Each stage implies those between
// neverRan and itself. A peer never goes back, not even when it restarts.
type progress byte

const (
	neverRan     progress = iota // it was dead or frozen in all samples
	everRan                      // it was running
	everAnswered                 // it had an answer
	everHadValue                 // that answer was a value to agree on
)

// progressOf returns the stage that one sample proves.
func progressOf(s expect.Sample) progress {
	switch {
	case hasValue(s):
		return everHadValue
	case hasAnswered(s):
		return everAnswered
	case s.Presence != expect.Absent:
		return everRan
	}
	return neverRan
}

// watchState says whether a peer watches its own state. It is independent of polling: a question can
// be in flight in each state.
type watchState byte

const (
	// In watchNone, each round polls the peer. The end of a round can lead to watchOpen.
	watchNone watchState = iota
	// In watchOpen, the peer will send one sample to sampler.changes, which leads to one of the other
	// states. Until then, no second watch starts, so that channel never blocks.
	watchOpen
	// In watchSawViolation, the watch has ended with a violation. The next round does not poll the
	// peer, even if that is due, and returns to watchNone.
	watchSawViolation
)

// peerState is what a sampler knows about one peer.
type peerState struct {
	index    int // the peer's index in Rule.Peers
	progress progress
	lastLife int          // the number of the peer's process that last answered; valid from everAnswered on
	history  valueHistory // only if the peers must agree

	latest         expect.Sample
	beforeDeadline expect.Sample // the latest sample whose state began before the deadline
	lastNonSilent  expect.Sample // the latest sample that is not Silent (running, but no answer)
	heardAt        time.Duration // when lastNonSilent was last confirmed
	violates       bool          // whether lastNonSilent is part of a violation

	// These are the rounds of the latest question, and of the latest one with an answer. A round asks
	// at most once, and only if they are equal.
	//
	// Invariant: heardInRound <= askedInRound <= sampler.rounds.
	askedInRound, heardInRound int

	askedAt      time.Duration // when the latest question was sent
	waitingSince time.Duration // when the first question after the latest answer was sent
	latency      time.Duration // how long the latest answer took

	watch         watchState
	watched       expect.Sample // in watchOpen, the peer reports when this Result changes
	noWatchUntil  time.Duration // until when to stay in watchNone
	questionDueAt time.Duration // from when to poll in spite of a watch; 0 means at once
}

// inFlight reports whether a question has no answer yet.
func (p *peerState) inFlight() bool { return p.heardInRound < p.askedInRound }

// answeredIn reports whether the peer's latest answer came from the process with this number.
func (p *peerState) answeredIn(life int) bool {
	return p.progress >= everAnswered && p.lastLife == life
}

// isWatching reports whether the peer will tell when its latest sample is no longer right.
func (p *peerState) isWatching(now time.Duration) bool {
	return p.watch == watchOpen && p.watched.Result == p.latest.Result && now < p.questionDueAt
}

// answerTimeout is how long an answer may take before the peer counts as silent.
func (p *peerState) answerTimeout() time.Duration { return samplePause + 4*p.latency }
