package report

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
)

// This file collects what the timeline of the HTML report draws besides events: the commands that
// peers ran (operations), the faults, the states of peers, and truths. A truth is a period during
// which a condition of the suite held at a peer, and is drawn as a band. If there is too much, the
// page prefers what is near the focus: the time at which it opens.

// The maximum numbers of operations and truths in a page.
const (
	maxPageOperations = 30_000
	maxPageTruths     = 20_000
)

// programTrace is the data about a run, other than its events, that the scripts draw in the
// timeline.
type programTrace struct {
	Failure    *pageFailure    `json:"failure"` // nil if the run has passed
	Operations []pageOperation `json:"operations"`
	Truths     []pageTruth     `json:"truths"`
	Faults     []pageFault     `json:"faults"`
	States     []pageSubject   `json:"states"`
	// LeftOut describes what was never recorded, and NoRoom what was recorded but does not fit in
	// the page. Each element is a text such as "12 operations".
	LeftOut []string `json:"leftOut"`
	NoRoom  []string `json:"noRoom"`
	// Latencies has the statistics of each workload, by its line in the suite. They cover all its
	// operations, including those that the page omits.
	Latencies map[int]latencySummary `json:"latencies"`
}

func traceOf(r *record.Run) programTrace {
	t := programTrace{Failure: failureOf(r), Latencies: latenciesOf(r.Operations)}
	focus := t.Failure.focus(r)
	polls := foldPolls(r)
	ops := downsample(polls, maxPageOperations, func(p foldedPoll) time.Duration {
		return max(p.Start-focus, focus-max(p.Start, p.End))
	})
	truths := downsample(r.Truths, maxPageTruths, func(t record.ConditionSpan) time.Duration {
		return max(t.From-focus, focus-t.To)
	})
	faults, noRoom := faultsOf(r, focus)
	t.Operations, t.Truths, t.Faults = phrase.Each(ops, foldedPoll.operation), phrase.Each(truths, truthOf), faults
	if n := len(polls) - len(ops); n > 0 {
		t.NoRoom = append(t.NoRoom, phrase.Counted(n, "operation"))
	}
	if n := len(r.Truths) - len(truths); n > 0 {
		t.NoRoom = append(t.NoRoom, phrase.Counted(n, "band"))
	}
	if noRoom > 0 {
		t.NoRoom = append(t.NoRoom, phrase.Counted(noRoom, "fault"))
	}
	if t.States, noRoom = statesOf(r, focus); noRoom > 0 {
		t.NoRoom = append(t.NoRoom, phrase.Counted(noRoom, "reading"))
	}
	for _, what := range slices.Sorted(maps.Keys(r.LeftOut)) {
		t.LeftOut = append(t.LeftOut, shortText(fmt.Sprint(r.LeftOut[what], " ", what)))
	}
	return t
}

// downsample returns at most limit items, in their original order. Half of them are those with the
// smallest distance. The rest are evenly spaced, so that the whole run stays visible.
func downsample[T any](all []T, limit int, distance func(T) time.Duration) []T {
	if len(all) <= limit {
		return all
	}
	distances := phrase.Each(all, distance)
	far := slices.Sorted(slices.Values(distances))[limit/2]
	every := len(all)/(limit/2) + 1
	var kept []T
	for i, item := range all {
		if distances[i] < far || i%every == 0 {
			kept = append(kept, item)
		}
	}
	return kept
}

// pageOperation is a command of a peer, for the scripts. Times are microseconds.
type pageOperation struct {
	Peer     string `json:"peer"`
	From     int64  `json:"from"`
	To       *int64 `json:"to"` // nil if the end is unknown
	Line     string `json:"line"`
	Result   string `json:"result,omitempty"`
	Err      string `json:"err,omitempty"`
	Outcome  string `json:"outcome"`
	Workload int    `json:"workload,omitempty"`
	Times    int    `json:"times,omitempty"` // how often it was repeated; the result is the last one
}

func operationOf(o record.Operation) pageOperation {
	op := pageOperation{
		Peer: shortText(o.Peer), From: o.Start.Microseconds(), Line: shortText(o.Line),
		Outcome: shortText(string(o.Decided().Outcome)), Workload: o.Workload,
	}
	if o.Passed() {
		op.Result = shortText(o.Answer())
	} else {
		op.Err = shortText(o.Err)
	}
	if o.End > 0 {
		op.To = new(o.End.Microseconds())
	}
	return op
}

// latencySummary counts the operations of a workload, and sums up how long the successful ones took.
type latencySummary struct {
	Operations int            `json:"operations"`
	Passed     record.Summary `json:"passed"`
}

func latenciesOf(ops []record.Operation) map[int]latencySummary {
	counts, passed := map[int]int{}, map[int][]record.Sample{}
	for _, o := range ops {
		if o.Workload == 0 {
			continue
		}
		counts[o.Workload]++
		if o.Passed() {
			passed[o.Workload] = append(passed[o.Workload], record.DurationSample(o.Peer, o.Start, o.End))
		}
	}
	out := map[int]latencySummary{}
	for line, n := range counts {
		out[line] = latencySummary{n, measure.New("", record.Nanoseconds, passed[line]).Summary}
	}
	return out
}

// pageTruth is a record.ConditionSpan for the scripts. Times are microseconds.
type pageTruth struct {
	Line int    `json:"line"`
	Text string `json:"text"`
	Peer string `json:"peer"`
	From int64  `json:"from"`
	To   int64  `json:"to"`
}

func truthOf(t record.ConditionSpan) pageTruth {
	return pageTruth{t.Line, shortText(t.Text), shortText(t.Peer), t.From.Microseconds(), t.To.Microseconds()}
}
