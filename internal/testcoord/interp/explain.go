package interp

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/program"
)

// This file builds the explanation that a report shows below a failed step or invariant: the faults
// before it, the errors that the peers logged, and advice on common mistakes.

// failureInfo is the input for explaining a failed step or invariant.
type failureInfo struct {
	topic      checkTopic
	violatedAt time.Duration    // 0 if only the end of the check has shown the failure
	timeout    time.Duration    // of a step that awaits a state
	evidence   *record.Evidence // may be nil
	unmet      []expect.Unmet   // the expectations that have failed
	blocksRun  bool             // later steps need this one's result, so even an inconclusive one ends the run
}

// checkTopic says what a line of the suite checks, which decides what its explanation shows.
type checkTopic struct {
	members bool // it is about group membership, and not about an application
	awaits  bool // it waits for a state, so it fails long after its cause
}

// moment returns the best known time of the failure.
func (fail failureInfo) moment(run *record.Run) time.Duration {
	if fail.violatedAt != 0 {
		return fail.violatedAt
	}
	if provenAt := fail.evidence.Complete(); provenAt != 0 {
		return provenAt
	}
	return run.Duration
}

// explainInvariant explains the verdict of an invariant that did not pass. If the verdict has no
// time or no evidence, those of its first violation are used.
func (c *Coordinator) explainInvariant(v record.Verdict, about checkTopic) record.Explanation {
	fail := failureInfo{topic: about, violatedAt: v.At, evidence: v.Evidence}
	if len(v.Violations) > 0 {
		first := v.Violations[0]
		fail.unmet = expect.Violated(first)
		if fail.violatedAt == 0 {
			fail.violatedAt = first.At
		}
		if fail.evidence == nil {
			fail.evidence = first.Evidence()
		}
	}
	return c.explain(fail, fail.evidence.Involved())
}

// failedPeers returns the peers at which the current step has failed: those that its check blames,
// or else those whose commands have failed, or else all its peers.
func (f *stepRunner) failedPeers() []string {
	blamed := f.failure.evidence.Involved()
	for _, u := range f.failure.unmet {
		blamed = append(blamed, u.Peer)
	}
	if len(blamed) > 0 {
		return blamed
	}
	if failed := phrase.Only(f.coord.Record().FailedSince(f.rec.Start), f.names); len(failed) > 0 {
		return failed
	}
	return f.names
}

// failureText returns the lines and the error of the current step as one text.
func (f *stepRunner) failureText() string {
	return strings.Join(append(f.rec.Lines(), f.rec.Err), "\n")
}

// initHint returns advice if the current step has failed because a restarted peer has not run init.
func (f *stepRunner) initHint() string {
	said := f.failureText()
	peers := slices.DeleteFunc(slices.Clone(f.failedPeers()), func(peer string) bool { return !f.coord.LacksInit(peer) })
	if len(peers) == 0 || !strings.Contains(said, app.ErrNotStarted.Error()) {
		return ""
	}
	return fmt.Sprintf("after a restart, run %q to rejoin", strings.Join(peers, ",")+" init")
}

// explain collects what the record knows about a failure at some peers.
func (c *Coordinator) explain(fail failureInfo, peers []string) record.Explanation {
	run := c.Record()
	moment := fail.moment(run)
	distinctPeers := slices.Compact(slices.Sorted(slices.Values(peers)))
	out := c.Facts(run, moment, distinctPeers)
	out.Evidence, out.AboutMembers = fail.evidence, fail.topic.members
	// If an acknowledged value is gone, show the faults around its loss.
	if fail.evidence != nil && fail.evidence.Loss != nil {
		faults := run.FaultsBefore(moment)
		out.LostAt = faults.TimeOf(*fail.evidence.Loss)
		if c.Missed() == 0 {
			out.Faults = faults.LinesAround(*fail.evidence.Loss)
		}
	}
	isMaelstromTest := c.opt.Wire != nil && !c.opt.Wire.Lenient
	if !isMaelstromTest { // "maelstrom test" points to the logs of its nodes instead
		out.Logged = c.failureLog(run, out).Lines()
	}
	if fail.topic.awaits && fail.violatedAt == 0 {
		out.LastChange = run.LastChange(moment, fail.topic.members)
	}
	if fail.evidence != nil && fail.evidence.Subject != "" { // the check has sampled a state, such as a metric
		c.addTimeline(&out, run)
	}
	if len(fail.unmet) > 0 && c.Missed() == 0 { // a missing event could be the cause
		causes := expect.Explain(run, moment, fail.unmet...)
		out.Causes, out.Parts = causes.Causes, causes.Parts
	}
	return out
}

// failureLog collects the log lines that may explain a failure.
func (c *Coordinator) failureLog(run *record.Run, failure record.Explanation) (log record.FailureLog) {
	latest, faults := c.latestLines(), run.FaultsBefore(failure.Moment)
	logged := slices.DeleteFunc(record.LoggedErrors(latest, run.Peers, 0, failure.Moment), c.isRecoveredPanic)
	log.AtFailed = record.LoggedErrors(logged, failure.Peers, 0, failure.Moment)
	if len(faults) > 0 {
		log.SinceFault = record.LoggedErrors(logged, run.Peers, faults[0].From, failure.Moment)
	}
	for _, e := range run.UnleveledLines(latest, failure.Moment) {
		switch {
		case c.suite.Program.Kind == program.Own: // its log has levels, and the rest is console output
		case c.SearchLogs == nil && len(c.suite.Program.Masked) > 0: // only a simulation masks them
		case slices.Contains(failure.Peers, e.GetNode()):
			log.Unleveled = append(log.Unleveled, e)
		case len(faults) > 0 && e.At >= faults[0].From:
			log.OthersUnleveled = append(log.OthersUnleveled, e)
		}
	}
	if failure.Evidence == nil || failure.Evidence.Value == "" {
		return log
	}
	value := failure.Evidence.Value
	lines := c.LinesWith(value)
	if c.SearchLogs != nil {
		lines = append(lines, c.SearchLogs(value)...)
	}
	log.WithValue = slices.DeleteFunc(lines, func(e record.Event) bool { return e.At > failure.Moment })
	slices.SortStableFunc(log.WithValue, func(a, b record.Event) int { return cmp.Compare(a.At, b.At) })
	return log
}

// LoggedErrors returns the errors that some peers have logged between two times.
func (c *Coordinator) LoggedErrors(peers []string, from, to time.Duration) []record.Event {
	return record.LoggedErrors(c.latestLines(), peers, from, to)
}

// latestLines returns events that include each peer's latest errors and lines without a level. Only
// a simulation knows which lines went to standard error, and leaves out the others.
func (c *Coordinator) latestLines() []record.Event {
	if c.SearchLogs != nil {
		return c.SearchLogs("")
	}
	pending, _ := c.PendingLines()
	return slices.Concat(c.Record().Events, pending)
}

// isRecoveredPanic reports whether a log line is about a panic that the run reports with its stack
// anyway.
func (c *Coordinator) isRecoveredPanic(e record.Event) bool {
	return c.opt.Program.Attaches() && event.LineFields(e.GetLogLine())["panic"] != ""
}

// addTimeline adds how the states that a rule has evaluated changed over time.
func (c *Coordinator) addTimeline(out *record.Explanation, run *record.Run) {
	timeline := run.Timeline(*out)
	out.Timeline = timeline.Lines()
	if out.Timeline != nil && c.Missed() > 0 {
		out.Timeline = append(out.Timeline, "note    faults may be missing, because events were dropped")
	}
	if !out.Evidence.Described { // otherwise the failure's text already shows these states
		out.States = timeline.States
	}
}
