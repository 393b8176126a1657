package interp

import (
	"context"
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

const retryPause = 100 * time.Millisecond

// firstAttemptDivisor gives an attempt an eighth of the step's time. That doubles after each timeout,
// so a command that needs almost half of the time passes at its third attempt.
const firstAttemptDivisor = 8

// runRetry runs a step that repeats a command at each peer until it passes, or until the timeout.
// If the line has an "until" condition, the answer must also meet that.
func (f *stepRunner) runRetry(ctx context.Context, r *suite.Retry) error {
	lines, err := f.commandLines(&r.Command)
	if err != nil {
		return err
	}
	f.failure.topic = checkTopic{members: record.NamesMembers(r.Name), awaits: true}
	want := expect.Expectation{
		When: expect.Within, Limit: f.commandLimit(&r.Command), Text: r.Text.V,
		Want: make([]expect.Predicate, len(f.names)),
	}
	for i, name := range f.names {
		if want.Want[i], err = r.Until.Bind(f.varsAt(name)); err != nil {
			return err
		}
	}
	f.failure.timeout = want.Limit
	ctx, cancel := context.WithTimeoutCause(ctx, want.Limit, fmt.Errorf("timed out after %s", want.Limit))
	defer cancel()
	var timeout time.Duration
	if f.coord.suite.LimitsAttempts {
		timeout = want.Limit / firstAttemptDivisor
	}
	first := f.sendAttempt(ctx, timeout, f.names, lines)
	defer first.release()
	f.signalStarted()
	answers, stacks := make([]*record.Peer, len(f.names)), make([][]string, len(f.names))
	err = f.forEachPeer(func(sub *stepRunner, i int) (err error) {
		own := attempt{Commands: first.Commands[i : i+1], timeout: timeout, release: func() {}}
		accept := func(got *record.Peer) error { return sub.acceptAnswer(got, want.Want[i], r.Assignment) }
		answers[i], stacks[i], err = sub.retry(ctx, lines[i], own, accept)
		if err != nil && len(f.names) > 1 {
			sub.trace.Detail("%v", err)
		}
		return err
	})
	for i, stack := range stacks {
		same := func(other []string) bool { return slices.Equal(record.Stack(other), record.Stack(stack)) }
		if !slices.ContainsFunc(stacks[:i], same) { // many peers often have the same
			f.trace.Details = append(f.trace.Details, stack...)
		}
	}
	if err == nil && r.Variable != "" {
		if err := f.assign(r.Assignment, answers); err != nil {
			return err
		}
	}
	if r.Until.V == nil {
		return err
	}
	// The attempts have decided the result. The Watch only supplies warnings and explanations.
	w := expect.NewWatch(want, answers)
	if err == nil {
		v, _ := w.State(true)
		v = record.Verdict{Result: record.CheckPassed, Warnings: v.Warnings} // the peers may have ended since their answers
		expect.NoteValueless(&v, w.Valueless())
		return f.applyVerdict(v)
	}
	f.failure.unmet = w.Causes()
	return &record.Verdict{Summary: err.Error(), Kind: crew.KindOf(err), Details: w.Explain()}
}

// retry runs the attempts at one peer. sent is the first attempt, which is already under way. It
// repeats the command until it passes and accept returns nil for its answer. It returns the
// last answer, and the stack of the first attempt that panicked or hung, preceded by a title line.
func (f *stepRunner) retry(
	ctx context.Context, line string, sent attempt, accept func(*record.Peer) error,
) (answer *record.Peer, stack []string, err error) {
	var lastErr error = &record.Verdict{Summary: "the first attempt did not finish", Kind: crew.Timeout}
	// slowest is the duration of the slowest attempt, and changedAt is when the answer last
	// changed. The pause between attempts can grow while the answer stays the same.
	var slowest, changedAt time.Duration
	var outputs []record.Output // of the attempt that gave the answer
	for n := 1; ; n++ {
		start := f.coord.Now()
		trace, err := sent.Wait(crew.MustPass)
		sent.release()
		if crew.KindOf(err) == crew.Timeout { // the command may just be slow
			sent.timeout *= 2
		}
		got, took := sent.Answer(0), f.coord.Now()-start
		// The step's timeout often interrupts an attempt that was no slower than the others. Such
		// an attempt did not hang, so its stack is not worth showing.
		cut := ctx.Err() != nil && n > 1 && took <= 2*slowest+retryPause
		if lines := record.Stack(trace.Details); len(lines) > 0 && stack == nil && !cut {
			stack = append([]string{fmt.Sprintf("%s, attempt %d: %v", got.Name, n, err)}, lines...)
		}
		if err != nil && sent.Panicked() { // a later attempt must not hide it
			return got, stack, fmt.Errorf("%s: %w", got.Name, err)
		}
		slowest = max(slowest, took)
		if err == nil {
			err = accept(got)
		}
		if err == nil {
			f.trace.Add(trace)
			f.trace.Detail("%s passed after %s", got.Name, phrase.Counted(n, "attempt"))
			return got, stack, nil
		}
		if ctx.Err() == nil { // ignore an attempt that the timeout has cut off
			lastErr = err
		}
		if answer == nil || !sameAnswer(answer, got) {
			changedAt = start
		}
		if ctx.Err() == nil || answer == nil {
			answer, outputs = got, trace.Outputs
		}
		pause := sleep.Slowed(ctx, retryPause, f.step.Every, f.coord.Now()-changedAt)
		if timeoutErr := sleep.For(ctx, pause); timeoutErr != nil {
			f.addFailedOutputs(outputs)
			return answer, stack, fmt.Errorf("%s: %w in %s: %w", got.Name, timeoutErr, phrase.Counted(n, "attempt"), lastErr)
		}
		sent = f.sendAttempt(ctx, sent.timeout, []string{got.Name}, []string{line})
	}
}

// attempt is a command of a "retry" step that is under way.
type attempt struct {
	crew.Commands
	timeout time.Duration // 0 if only the step has a timeout
	release func()        // stops the timer
}

func (f *stepRunner) sendAttempt(ctx context.Context, timeout time.Duration, names, lines []string) attempt {
	a := attempt{timeout: timeout, release: func() {}}
	if timeout > 0 {
		late := fmt.Errorf(`an attempt was not done within %s; a longer "within" gives it more time`, timeout)
		ctx, a.release = context.WithTimeoutCause(ctx, timeout, late)
	}
	a.Commands = f.coord.Send(ctx, names, lines)
	return a
}

// acceptAnswer returns an error unless an answer meets want, which may be nil, and has the field
// that the step assigns.
func (f *stepRunner) acceptAnswer(got *record.Peer, want expect.Predicate, to suite.Assignment) error {
	if want != nil {
		if lack := expect.Lacks(got, want); lack != nil {
			return &record.Verdict{Summary: lack.Error(), Kind: expect.WrongValue}
		}
		if f.coord.suite.Strict && expect.IsVoid(got, want) { // a later attempt may have a value
			return &record.Verdict{Summary: "the answer has no value", Kind: expect.NoValue}
		}
	}
	_, err := f.pick(to, got)
	return err
}

// addFailedOutputs adds the output of a failed attempt to the step, without that attempt's details.
func (f *stepRunner) addFailedOutputs(outputs []record.Output) {
	for _, o := range outputs {
		if o.Failed {
			o.After = len(f.trace.Details)
			f.trace.Outputs = append(f.trace.Outputs, o)
		}
	}
}

// sameAnswer reports whether two attempts have the same answer, or have both failed.
func sameAnswer(a, b *record.Peer) bool {
	if a.Err != "" || b.Err != "" {
		return a.Err != "" && b.Err != ""
	}
	return a.Output == b.Output && a.Result == b.Result
}
