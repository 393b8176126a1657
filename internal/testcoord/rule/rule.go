// Package rule evaluates rules and expectations against the running peers.
//
// Rules about events see every event, so they are exact (events.go, event_tally.go). Rules about
// states are based on samples: a sampler polls the peers in rounds (sampler.go), and states.go
// evaluates each round. Peers answer at different moments, so a round can show a violation that
// never existed. An apparent violation therefore counts only if further samples confirm it
// (confirm.go).
//
// An [Evaluator] is the entry point: [Evaluator.Await] waits until a rule is true, [Evaluator.Hold]
// checks that it stays true, and [Evaluator.Expect] does either for a predicate at single peers.
package rule

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// Peers gives an Evaluator access to the peers of a run. crew.Crew implements it.
type Peers interface {
	// Now returns the time since the start of the run.
	Now() time.Duration
	// EndOf returns when the peer's process number life ended, or Now if it still runs.
	EndOf(name string, life int) time.Duration
	// Present returns the peers, without those that "lab add" has not started yet.
	Present() []string
	// Servers is like Present, but leaves out the clients.
	Servers() []string
	// Query runs the command question without recording it. ok is false if there is no answer, as
	// when ctx ends first. If unless is an earlier result, the peer may delay its answer until the
	// result differs.
	Query(ctx context.Context, name, question, unless string) (reply record.Reply, ok bool)
	// Inspect calls look for each peer, under a lock.
	Inspect(names []string, look func(*record.Peer))
	// Observe calls begin with the named peers. It then notifies the returned observer of all their
	// changes, until stop is called. locked runs a function under the observer's lock.
	Observe(names []string, begin func([]*record.Peer) record.Observer) (locked func(do func()), stop func())
	// Listen returns a channel of new matching events. It drops events while the channel is full.
	Listen(match func(record.Event) bool) (events <-chan record.Event, stop func())
}

// Rule is a statement about several peers together.
type Rule struct {
	Bounds
	// Peers has at least one name. Ended lists those that the suite had already stopped when the
	// rule began. Their events count only if they are started again.
	Peers, Ended []string
	Probes       Probes
	// Limit is how long the rule is awaited or must hold. For an invariant, it is how long the rule
	// may be violated.
	Limit time.Duration
	// Every is the slow polling interval that "every D" sets, or 0. See pollBackoff.
	Every time.Duration
	// Until is nil unless the rule is an invariant, which must hold until this channel is closed.
	Until <-chan struct{}
	// ExactValue is set by Await if the agreed value has an unambiguous spelling that differs from
	// the displayed one, such as bytes(hex:ff01) for ff01.
	ExactValue string
	// Line and Condition describe the rule as typed.
	Line      int
	Condition string

	comparability comparabilityLog
	missingValues []expect.Sample // the running peers without a value when the rule ended
	excused       string          // names the further ones that a fault has excused
}

// Probes has the probe of each peer. They differ only in their texts, if these use $SELF or $I.
type Probes map[string]expect.Probe

// subject returns the name of the command or metric under which the probes' answers are recorded.
// If the probes have different names, it returns typed, the condition as the suite spells it.
func (all Probes) subject(typed string) (subject string) {
	for _, probe := range all {
		if subject != "" && probe.Subject != subject {
			return typed
		}
		subject = probe.Subject
	}
	return subject
}

// subject returns the subject of the rule's readings, or "".
func (r *Rule) subject() string { return r.Probes.subject(r.probedCondition()) }

// probedCondition returns the condition that the probes evaluate. With Each, they look for a peer
// that violates Condition, so they evaluate its opposite.
func (r *Rule) probedCondition() string {
	if r.Each {
		return "not " + r.Condition
	}
	return r.Condition
}

// probe returns the probe of any peer.
func (r *Rule) probe() expect.Probe { return r.Probes[r.Peers[0]] }

func (r *Rule) isInvariant() bool { return r.Until != nil }

// addWarnings adds warnings to a verdict about answers that could not be compared, or had no value.
func (r *Rule) addWarnings(v *record.Verdict) {
	r.comparability.addWarnings(v)
	expect.NoteValueless(v, r.missingValues)
	if r.excused != "" && v.Result == record.CheckPassed {
		v.AddBasis("no value at " + r.excused)
	}
}

// spreadTime is how long a value may take to reach the other peers, unless an invariant has a
// Limit.
const spreadTime = time.Second

// grace returns how long the peers may take to catch up with each other.
func (r *Rule) grace() time.Duration {
	if r.isInvariant() && r.Limit > 0 {
		return r.Limit
	}
	return spreadTime
}

// Evaluator evaluates the rules and expectations of one run. It is safe for concurrent use.
type Evaluator struct {
	// Strict lets checks wait until each running peer has given a value that is not empty, null or
	// incomplete. It may be set before the first check. In any case, verdicts have a warning for
	// the peers that lack one.
	Strict bool

	peers     Peers
	book      *record.Book
	seed      uint64
	intervals atomic.Int64 // counts the periods in which a condition was true at a peer
	samples   atomic.Int64 // how many samples they have asked for
	readings  *readingLog
	backoff   pollBackoff

	mu    sync.Mutex
	wakes []chan struct{} // guarded by mu; one for each invariant that polls
}

// NewEvaluator returns an Evaluator that records in book when the conditions of rules were true.
// The seed randomizes the times of its samples.
func NewEvaluator(peers Peers, book *record.Book, seed uint64) *Evaluator {
	return &Evaluator{peers: peers, book: book, seed: seed, readings: &readingLog{book: book, series: map[seriesID]*readingSeries{}}}
}

// Await waits until a rule is met. found is the common value, or the peers at which the condition
// is true.
func (ev *Evaluator) Await(ctx context.Context, r *Rule) (found []string, v record.Verdict) {
	ctx, stop := context.WithTimeout(ctx, r.Limit)
	defer stop()
	ev.backoff.reset()
	r.comparability = newComparabilityLog(r.probe())
	r.comparability.latestOnly = true
	defer r.addWarnings(&v)
	defer ev.recordWatch(r.subject(), ev.peers.Now())
	switch {
	case r.probe().Basis == expect.Log:
		return ev.awaitEvents(ctx, r)
	case r.Named:
		v = ev.awaitSatisfied(ctx, r)
	default:
		found, v = ev.awaitSamples(ctx, r)
	}
	ev.readings.explain(&v, r.subject(), r.Probes, r.Peers)
	v.Question = r.probe().Question
	return found, v
}

// Hold checks a rule that must stay true. If ctx ends early, the verdict is based on the time so
// far.
func (ev *Evaluator) Hold(ctx context.Context, r *Rule) (v record.Verdict) {
	r.comparability = newComparabilityLog(r.probe())
	defer r.addWarnings(&v)
	over := r.Until
	if !r.isInvariant() {
		limited, stop := context.WithTimeout(ctx, r.Limit)
		defer stop()
		over = limited.Done()
	}
	if r.probe().Basis == expect.Log {
		return ev.holdEvents(ctx, r, over)
	}
	defer ev.recordWatch(r.subject(), ev.peers.Now())
	v = ev.holdSamples(ctx, r, over)
	ev.readings.explain(&v, r.subject(), r.Probes, r.Peers)
	v.Question = r.probe().Question
	return v
}

// Wake makes invariants take a sample now, and resets the polling backoff of waiting steps. Call it
// after each step, which may have changed a peer's state.
func (ev *Evaluator) Wake() {
	ev.backoff.reset()
	ev.mu.Lock()
	defer ev.mu.Unlock()
	for _, wake := range ev.wakes {
		select {
		case wake <- struct{}{}:
		default:
		}
	}
}

// newWake returns a channel that Wake sends to.
func (ev *Evaluator) newWake() <-chan struct{} {
	ev.mu.Lock()
	defer ev.mu.Unlock()
	wake := make(chan struct{}, 1)
	ev.wakes = append(ev.wakes, wake)
	return wake
}

// countLostEvents returns the number of events that a rule would have needed, but that were lost.
func (ev *Evaluator) countLostEvents(r *Rule) (n uint64) {
	ev.peers.Inspect(r.Peers, func(p *record.Peer) { n += r.Probes[p.Name].Lost(p) })
	return n
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
