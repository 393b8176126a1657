package rule

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// This file runs an expectation such as "expect alice within 5s answer role = leader". An
// expect.Watch decides the verdict. This file feeds it: for a predicate that needs a command's
// answer (the question), one goroutine per peer polls. A peer is silent if it runs but does not
// answer, which is excused if an active fault explains it.

// expectationRun is an expectation that is being evaluated. Its embedded Watch sees every event of
// the peers, whereas the sampler of a rule only polls them.
type expectationRun struct {
	*expect.Watch
	evaluator *Evaluator
	locked    func(do func()) // runs do with the lock that guards the Watch
	asking    sync.WaitGroup
	subject   string // the name under which the polled answers are recorded
	names     []string
	hang      *record.Warning // guarded by locked; the warning about the first long silence, or nil

	explaining     sync.Mutex
	explains       func(peer string) bool // guarded by explaining; may be nil
	explainsMadeAt time.Duration          // guarded by explaining; when explains was made
}

// isExplained reports whether an active fault explains the silence of a peer. Analyzing the faults
// is costly with many peers, so the result is cached for samplePause.
func (w *expectationRun) isExplained(name string, now time.Duration) bool {
	w.explaining.Lock()
	defer w.explaining.Unlock()
	if w.explains == nil || now > w.explainsMadeAt+samplePause {
		w.explains, w.explainsMadeAt = w.evaluator.silenceExplainer(w.evaluator.book.ActiveFaults(now), w.names), now
	}
	return w.explains(name)
}

// Expect waits until an expectation about each of some peers is decided. It calls onWatching once
// it watches them. unmet has the peers at which it failed.
func (ev *Evaluator) Expect(
	ctx context.Context, e expect.Expectation, names []string, onWatching func(),
) (v record.Verdict, unmet []expect.Unmet) {
	w := &expectationRun{evaluator: ev, names: names}
	e.AwaitsValues = ev.Strict
	locked, stop := ev.peers.Observe(names, func(peers []*record.Peer) record.Observer {
		w.Watch = expect.NewWatch(e, peers)
		return w.Watch
	})
	defer stop()
	w.locked = locked
	onWatching()

	ctx, cancel := context.WithCancel(ctx)
	defer w.asking.Wait()
	defer cancel()
	untilDeadline, end := context.WithTimeout(ctx, e.Limit)
	defer end()
	probes := Probes{}
	for i, name := range names {
		if probe, ok := w.Probe(i); ok {
			probes[name] = probe
		}
	}
	var news <-chan record.Event // faults and events of applications, which end a backoff
	if e.When == expect.Within && len(probes) > 0 {
		ev.backoff.reset()
		events, stop := ev.peers.Listen(isNews)
		defer stop()
		news = events
	}
	w.subject = probes.subject(e.Text)
	defer ev.recordWatch(w.subject, ev.peers.Now())
	for i, name := range names {
		if probe, ok := probes[name]; ok {
			w.asking.Go(func() { w.ask(ctx, untilDeadline, i, name, probe) })
		}
	}
	v = w.decide(ctx, untilDeadline, news)
	if v.Result != record.CheckPassed {
		locked(func() { v.Details, unmet = w.Explain(), w.Causes() })
	} else if lacking := w.failingPeers(); len(lacking) > 0 {
		v = noValue(lacking, lacking) // the details show only these peers
	}
	locked(func() {
		if v.Result == record.CheckPassed && e.When != expect.Within && w.hang != nil {
			v.Warnings = append(v.Warnings, *w.hang)
		}
	})
	w.noteValueless(&v)
	ev.readings.explain(&v, w.subject, probes, names)
	v.Question = probes[names[0]].Question
	return v, unmet
}

// decide waits until the expectation is decided, or its time is over.
func (w *expectationRun) decide(ctx, untilDeadline context.Context, news <-chan record.Event) (v record.Verdict) {
	for late := false; ; {
		var wait time.Duration
		w.locked(func() { v, wait = w.State(late) })
		if v.Result != "" {
			return v
		}
		var settled <-chan time.Time
		if wait > 0 {
			settled = time.After(wait)
		}
		select {
		case <-w.Changed:
		case <-settled:
		case <-news:
			w.evaluator.backoff.reset()
		case <-untilDeadline.Done():
			late = true
			if w.When != expect.Within {
				w.asking.Wait() // an open question may be the sign of a peer that hangs
			}
			if ctx.Err() != nil {
				return record.Undecided.Verdict("%v", context.Cause(ctx))
			}
		}
	}
}

// unexplainedError returns the error that peer i gives in place of an answer, unless a fault
// explains it. It applies only to "never", which a failing command would otherwise satisfy.
func (w *expectationRun) unexplainedError(i int) (why string) {
	w.locked(func() { why = w.Relapse(i) })
	if why == "" || w.When != expect.Never || w.isExplained(w.names[i], w.evaluator.peers.Now()) {
		return ""
	}
	return why
}

// noteValueless adds a warning about peers that have no value. With "within", active faults are no
// excuse for that.
func (w *expectationRun) noteValueless(v *record.Verdict) {
	var lacking []expect.Sample
	w.locked(func() { lacking = w.Valueless() })
	owing := lacking
	if w.When != expect.Within {
		owing = w.evaluator.unexcused(lacking, w.names)
	}
	expect.NoteValueless(v, owing)
	if excused := phrase.Without(peersOf(lacking), peersOf(owing)); len(excused) > 0 && v.Result == record.CheckPassed {
		v.Basis = strings.TrimSuffix("no value at "+phrase.Ranges(excused)+" when the check ended; "+v.Basis, "; ")
	}
}

// awaitsValue reports whether peer i gets more time after the end of "always" or "never". It does
// if no fault explains its error or, in a strict suite, its lack of a value.
func (w *expectationRun) awaitsValue(i int) bool {
	lacks := false
	if w.evaluator.Strict && w.When != expect.Within {
		w.locked(func() { lacks = w.LacksValue(i) })
	}
	return lacks && !w.isExplained(w.names[i], w.evaluator.peers.Now()) || w.unexplainedError(i) != ""
}

// failingPeers returns the peers whose lack of an answer fails the expectation even without
// "strict".
func (w *expectationRun) failingPeers() (lacking []expect.Sample) {
	for i, name := range w.names {
		if why := w.unexplainedError(i); why != "" {
			lacking = append(lacking, expect.Sample{Peer: name, Presence: expect.Failed, Seen: why})
		}
	}
	return lacking
}

// ask polls peer i until the expectation's deadline, at which untilDeadline ends. The last question
// may take until ctx ends. If the peer still lacks a value then, ask retries for up to
// questionTimeout, the time that a silent peer would get.
func (w *expectationRun) ask(ctx, untilDeadline context.Context, i int, name string, probe expect.Probe) {
	hung := false // whether the previous question got no answer, and no fault explained that
	var latest expect.Sample
	end, _ := untilDeadline.Deadline()
	pauseForRetry := func() bool {
		return time.Since(end) < questionTimeout && w.awaitsValue(i) && sleep.For(ctx, samplePause) == nil
	}
	// The loop sleeps in w.pause before the deadline, and in pauseForRetry after it.
	for suspended := false; untilDeadline.Err() == nil || pauseForRetry(); suspended = w.pause(untilDeadline) {
		number := w.evaluator.samples.Add(1)
		questionCtx, stop := context.WithTimeout(ctx, questionTimeout)
		reply, ok := w.evaluator.peers.Query(questionCtx, name, probe.Question, "")
		silent := questionCtx.Err() != nil && ctx.Err() == nil
		stop()
		got := w.evaluator.sampleOf(name, probe, reply, ok)
		got.Number = number
		w.evaluator.readings.add(w.subject, got, w.evaluator.peers.Now())
		now, hungBefore := w.evaluator.peers.Now(), hung
		hung = silent && !w.isExplained(name, now)
		// Warn only after two unanswered questions in a row. The first may have been blocked by a
		// fault that ended just before its timeout.
		if hung && hungBefore {
			w.locked(func() { w.hang = cmp.Or(w.hang, hangWarning([]string{name}, now)) })
		}
		switch {
		case ok:
			w.locked(func() { w.Answer(i, reply) })
		case silent:
			w.locked(func() { w.NoAnswer(i) })
		}
		if w.When == expect.Within {
			w.evaluator.backoff.resetIfChanged(latest, got)
			latest = got
		}
		if suspended {
			w.locked(w.Resume)
		}
	}
}

// pause waits until the next question is due. If it backs off, the peer's latest answer becomes too
// old to be combined with those of other peers. It then suspends the Watch and returns true, and
// the caller must resume the Watch after the next question.
func (w *expectationRun) pause(ctx context.Context) (suspended bool) {
	if sleep.For(ctx, samplePause) != nil || w.When != expect.Within {
		return false
	}
	extra, backoffEnded := w.evaluator.backoff.extraPause(ctx, w.Every)
	if extra == 0 {
		return false
	}
	w.locked(w.Suspend)
	select {
	case <-ctx.Done():
	case <-backoffEnded:
	case <-time.After(extra):
	}
	return true
}
