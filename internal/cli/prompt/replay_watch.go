package prompt

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/sim"
)

// This file implements "watch" in a replay, which lists how the result of a command changes over
// the run. It samples the result at likely times, and bisects between samples that differ.

// Samples are limited, because they are expensive. Running a command changes the rest of the run,
// so each sample needs a rerun, or a copy of all simulated machines. A scan is cheaper: it polls
// throughout one rerun, but only tells at which times to take samples.
const (
	// maxSamples limits the bisection. A result that contains a clock differs in every sample.
	maxSamples = 1000
	// evenSamples is the number of evenly spaced samples to take if a scan cannot find the changes.
	evenSamples = 100
)

// noAnswer stands for a command that did not finish while virtual time was paused. Its peer may be
// frozen or down, or the command itself may need time to pass.
const noAnswer = "no answer"

// watch takes a line such as "alice member count", and lists how its answer changes in the whole
// run.
func (r *replayRunner) watch(ctx context.Context, line string) (string, error) {
	peer, _, _ := strings.Cut(line, " ")
	if !slices.Contains(r.run.Run.Peers, peer) {
		return "", fmt.Errorf("unknown peer %q; example: watch %s member count", peer, r.run.Run.Peers[0])
	}
	defer r.showProgress("watching " + peer)()
	seen := answerSamples{}
	ask := func(times []time.Duration) error { return r.sample(ctx, line, times, seen) }
	if err := ask(r.eventTimes(peer)); err != nil {
		return "", err
	}
	if len(seen.changes()) == 0 && seen[r.run.End] == noAnswer {
		return "", fmt.Errorf("%w, but \"watch\" needs a result while virtual time is paused", sim.ErrNeedsTime)
	}
	times, complete, err := r.scan(ctx, peer, line)
	if err != nil {
		return "", err
	}
	note := ""
	if !complete {
		every := max((r.run.End / evenSamples).Round(sim.ScanEvery), sim.ScanEvery)
		for t := r.run.Run.Ready; t < r.run.End; t += every {
			times = append(times, t)
		}
		note = "\na result that lasted less than " + phrase.Duration(every) + " may be missing"
	}
	if err := seen.bisect(times, ask); err != nil {
		return "", err
	}
	return seen.String() + note, nil
}

// scan asks the simulation to poll a line's command throughout one rerun, and returns the times
// around each change of its answer. ok is false if the line is no plain console command, if the
// peers do not share one process, or if there are too many changes.
func (r *replayRunner) scan(ctx context.Context, peer, line string) (times []time.Duration, ok bool, err error) {
	command, ok := r.prompt.suite.ConsoleLine(peer, line)
	if !ok {
		return nil, false, nil
	}
	return r.run.Scan(ctx, peer, command, maxSamples)
}

// eventTimes returns the first and the last moment of the run, and those after the events of a
// peer. It skips traced events, which are too many.
func (r *replayRunner) eventTimes(peer string) []time.Duration {
	times := []time.Duration{r.run.Run.Ready}
	for _, e := range r.run.Run.Events {
		t := e.At + eventRecordDelay // when the event has reached the record
		if e.GetNode() != peer || isTraced(e) || t <= times[0] || t >= r.run.End {
			continue
		}
		if last := len(times) - 1; last > 0 && t < times[last]+time.Millisecond {
			times[last] = t // take one sample for a burst of events
		} else {
			times = append(times, t)
		}
	}
	return append(times, r.run.End)
}

// sample runs a line at some times, and adds its answers to seen.
func (r *replayRunner) sample(ctx context.Context, line string, times []time.Duration, seen answerSamples) error {
	answers, err := r.run.Watch(ctx, line, times, pausedLineTimeout)
	if err != nil {
		return err
	}
	for i, a := range answers {
		text := noAnswer
		for _, s := range a.Steps { // the last step has the answer
			text = strings.TrimSpace(strings.Join(append(s.Lines(), s.Err), "\n"))
		}
		seen[times[i]] = text
	}
	return context.Cause(ctx)
}

// answerSamples holds the results of one command, by the time at which it ran.
type answerSamples map[time.Duration]string

// answerChange has the times of two consecutive samples that differ.
type answerChange struct{ before, after time.Duration }

// exact reports whether the two samples are so close that further bisection is useless.
func (c answerChange) exact() bool { return c.after-c.before <= sim.ScanEvery }

func (s answerSamples) changes() (all []answerChange) {
	times := slices.Sorted(maps.Keys(s))
	for i := 1; i < len(times); i++ {
		if s[times[i-1]] != s[times[i]] {
			all = append(all, answerChange{times[i-1], times[i]})
		}
	}
	return all
}

// bisect calls ask to take samples: first at the given times, then halfway between neighbours that
// differ, until each change is located or maxSamples is reached.
func (s answerSamples) bisect(times []time.Duration, ask func([]time.Duration) error) error {
	for left := maxSamples; left >= 0; left -= len(times) {
		if len(times) > 0 {
			if err := ask(times); err != nil {
				return err
			}
		}
		times = nil
		for _, c := range s.changes() {
			if !c.exact() {
				times = append(times, (c.before+c.after)/2)
			}
		}
		if len(times) == 0 {
			break
		}
	}
	return nil
}

// String lists the first answer and each change. A change whose time is unknown has a range.
func (s answerSamples) String() string {
	first := slices.Min(slices.Collect(maps.Keys(s)))
	var lines []string
	for _, c := range append([]answerChange{{first, first}}, s.changes()...) {
		when := Seconds(c.after)
		if !c.exact() {
			when = Seconds(c.before) + ".." + when
		}
		lines = append(lines, when+"  "+strings.ReplaceAll(s[c.after], "\n", "\n         "))
	}
	return strings.Join(lines, "\n")
}
