package interp

import (
	"context"
	"slices"
	"strings"
	"sync"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/invariant"
	"peerlab.example/peerlab/internal/testcoord/maelstrom"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testcoord/workload"
)

// endCheckQueue holds the invariants, measures and cleanup blocks that are handled after the last
// step. They come from the suite file, and from lines that the user types at the interactive
// prompt.
//
// There are two sorts of invariants. One is checked once, against the record of the run. The other,
// an invariant rule, samples the peers during the whole run, and is only stopped at the end.
type endCheckQueue struct {
	mu      sync.Mutex
	due     pendingChecks // guarded by mu
	cleanup []*suite.Step // guarded by mu
	closed  bool          // guarded by mu; whether it takes no more lines
	// questions are the commands of inconclusive checks. They are guarded by mu.
	questions []string
}

// pendingChecks lists the invariants and measures that have not been evaluated yet.
type pendingChecks struct {
	invariants []*invariant.Invariant
	measures   []*expect.Measure
	rules      []watchedRule
}

// watchedRule is an invariant rule that a goroutine is evaluating. Closing stop ends that, and the
// goroutine then sends on verdict.
type watchedRule struct {
	*suite.InvariantRule
	stop    chan struct{}
	verdict chan ruleVerdict
}

// ruleVerdict is the verdict on a watchedRule. cut is why it had to end early, or nil.
type ruleVerdict struct {
	record.Verdict
	cut error
}

// countEndChecks returns the number of invariants and cleanup blocks.
func countEndChecks(s *suite.Suite) int { return len(s.Invariants) + len(s.Rules) + len(s.Cleanup) }

// addEndChecks queues the invariants, measures and cleanup blocks that are in after but not in
// before. Invariant rules start to watch the peers at once. They call abort if they cannot be
// evaluated, for example because the peers reject their command.
func (c *Coordinator) addEndChecks(ctx context.Context, before, after *suite.Suite, abort func()) {
	e := &c.endChecks
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return
	}
	e.due.invariants = append(e.due.invariants, after.Invariants[len(before.Invariants):]...)
	e.due.measures = append(e.due.measures, after.Measures[len(before.Measures):]...)
	c.retainEvents(after.Measures[len(before.Measures):])
	e.cleanup = append(e.cleanup, after.Cleanup[len(before.Cleanup):]...)
	for _, r := range after.Rules[len(before.Rules):] {
		watched := watchedRule{r, make(chan struct{}), make(chan ruleVerdict, 1)}
		e.due.rules = append(e.due.rules, watched)
		go func() { // runEndChecks waits for this goroutine
			v := c.holdInvariant(ctx, r, watched.stop)
			watched.verdict <- ruleVerdict{v, context.Cause(ctx)}
			if v.Result == record.Undecided {
				abort()
			}
		}()
	}
}

// runEndChecks checks the queued invariants and computes the measures, even after a failure. It
// returns the cleanup blocks. After a call with last set, lines from the prompt are no longer
// queued.
func (c *Coordinator) runEndChecks(ctx context.Context, last bool) (cleanup []*suite.Step) {
	e := &c.endChecks
	e.mu.Lock()
	lines, cleanup := e.due, e.cleanup
	e.due, e.closed = pendingChecks{}, last
	e.mu.Unlock()

	for _, r := range lines.rules {
		close(r.stop)
	}
	for _, i := range lines.invariants {
		line := record.Invariant{Name: i.Name, Place: i.Place, Text: i.Text, Start: c.Now()}
		v := c.checkInvariant(ctx, i)
		line.Duration = c.Now() - line.Start
		c.recordInvariant(line, v, checkTopic{members: i.AboutMembers()}, i.MayBeInconclusive())
	}
	c.rounds.end()
	for _, m := range lines.measures {
		c.takeMeasure(m)
	}
	for _, r := range lines.rules {
		got := <-r.verdict
		v := got.Verdict
		notViolated := v.Result == record.CheckPassed || v.Result == record.Inconclusive
		if notViolated && got.cut != nil && c.nothingFailed() { // the run must not pass on a part of its samples
			v = record.Undecided.Verdict("%v", got.cut)
			v.Warnings = got.Warnings
		}
		line := record.Invariant{Name: r.Name(), Place: r.Place, Text: r.Text, Start: c.Now()}
		// Date the entry at the violation, so that reports list it before the failures it caused.
		if v.Result == record.CheckViolated {
			line.Start = v.At
		}
		c.recordInvariant(line, v, checkTopic{members: r.Probe.V.AboutMembers()}, false)
	}
	return cleanup
}

// checkInvariant checks an invariant against the run so far. In a strict suite, a linearizability
// check first reads every key once more, unless the run has failed or was interrupted. Other suites
// get no final reads, because the extra commands could affect their checks.
func (c *Coordinator) checkInvariant(ctx context.Context, i *invariant.Invariant) record.Verdict {
	complete := c.nothingFailed()
	var final record.Verdict // on the final reads
	if i.History != nil && c.suite.Strict && complete && ctx.Err() == nil {
		final = workload.ReadKeys(ctx, workloadLab{c, &stackSet{}}, c.peersInvolvedIn(i.History.Reads), i.History)
	}
	run := c.RecordForChecks()
	run.Missed = c.Missed()
	v := i.Check(run)
	if final.Result == record.Undecided && v.Result != record.CheckViolated && ctx.Err() == nil {
		v.Result, v.Summary, v.Warnings = final.Result, final.Summary, nil
	}
	if final.Basis != "" {
		v.AddBasis(final.Basis)
	}
	// Some peers did not answer the final reads. The other warnings only follow from that.
	if final.Warnings != nil {
		v.Warnings = final.Warnings
	}
	if !complete || ctx.Err() != nil {
		v.Warnings = slices.DeleteFunc(v.Warnings, record.Warning.IsStrict)
	}
	return v
}

// noteQuestion remembers the command that got no answer in an inconclusive check, so that it can be
// sent again at the end of the run.
func (e *endCheckQueue) noteQuestion(v record.Verdict) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if v.Result == record.Inconclusive && v.Question != "" && !slices.Contains(e.questions, v.Question) {
		e.questions = append(e.questions, v.Question)
	}
}

// checkPeersStillAnswer repeats the commands of inconclusive checks, and fails the run if the peers
// still do not answer. Otherwise a search over many seeds, which tolerates inconclusive runs, would
// miss a system that is dead for good.
func (c *Coordinator) checkPeersStillAnswer(ctx context.Context) {
	c.endChecks.mu.Lock()
	questions := c.endChecks.questions
	c.endChecks.mu.Unlock()
	for _, line := range questions {
		if !c.nothingFailed() {
			return
		}
		peers := c.peersInvolvedIn(line)
		if v := workload.AskAgain(ctx, workloadLab{c, &stackSet{}}, peers, line); v.Result == record.CheckViolated {
			c.Report(v, peers...)
		}
	}
}

// peersInvolvedIn returns the peers on which the answer to a command may depend, so that a fault at
// one of them excuses a silence. Clients are involved only in their own command.
func (c *Coordinator) peersInvolvedIn(line string) []string {
	if name, _, _ := strings.Cut(line, " "); name == maelstrom.CallCommand {
		return c.Present()
	}
	return c.Servers()
}
