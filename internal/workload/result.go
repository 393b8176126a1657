package workload

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/testcoord/record"
)

// Verdict is the verdict on a run.
type Verdict string

// The verdicts. Without a verdict, too little has happened.
const (
	Valid     Verdict = "valid"
	Invalid   Verdict = "invalid"
	NoVerdict Verdict = "unknown"
)

// Result is the verdict with its reasons.
type Result struct {
	Verdict Verdict
	// Summary is one line, such as "13 of 95 values were lost".
	Summary string
	// Details show an example of what is wrong, or the figures of a valid run.
	Details []string
	// Help says what to change, or is empty.
	Help string
	// Evidence has the operations and messages that show what is wrong. It may be nil.
	Evidence *record.Evidence
	// Figures are set by workloads for nodes.
	Figures *record.Figures

	// Empty is set if the verdict is not Valid only because there was nothing to judge.
	Empty bool

	late    []time.Duration // how long each value took to reach all nodes, sorted
	partial bool            // some nodes lack values or were not read, so late does not cover all nodes
	ops     []*Operation
}

func result(v Verdict, format string, args ...any) Result {
	return Result{Verdict: v, Summary: fmt.Sprintf(format, args...)}
}

func bad(help string, details []string, format string, args ...any) Result {
	return Result{Verdict: Invalid, Summary: fmt.Sprintf(format, args...), Details: details, Help: help}
}

// shownBy adds the operations of a violation as evidence. recorded has the operations of the run, by
// the form in which the checker got them.
func (r Result) shownBy(wrong *record.Violation, recorded map[checked]record.Operation) Result {
	r.Evidence = &record.Evidence{}
	for _, o := range wrong.Operations {
		r.Evidence.Operations = append(r.Evidence.Operations, cmp.Or(recorded[checkedAs(o)], o))
	}
	return r
}

// checked identifies an operation in the history of a key.
type checked struct {
	peer, line string
	start      time.Duration
}

func checkedAs(o record.Operation) checked { return checked{o.Peer, o.Line, o.Start} }

func at(t time.Duration) string { return fmt.Sprintf("%.3fs", t.Seconds()) }

// nothing returns the result of a workload that had nothing to judge.
func nothing(details []string, format string, args ...any) Result {
	return Result{Verdict: NoVerdict, Summary: fmt.Sprintf(format, args...), Details: details, Empty: true}
}

// count returns the number of operations with each outcome, by the type of the request.
func (h *history) count() map[string]map[Outcome]int {
	counts := map[string]map[Outcome]int{}
	for _, o := range h.ops {
		if counts[o.Type()] == nil {
			counts[o.Type()] = map[Outcome]int{}
		}
		counts[o.Type()][o.Outcome]++
	}
	return counts
}

// judge adds what every workload demands to a result, and the numbers of its operations.
func (h *history) judge(found Result) Result {
	ok, counts := 0, h.count()
	var figures []string
	for _, what := range slices.Sorted(maps.Keys(counts)) {
		c := counts[what]
		ok += c[OK]
		figures = append(figures, fmt.Sprintf("%s: %d ok, %d failed, %d unknown", what, c[OK], c[Failed], c[Unknown]))
	}
	share := float64(ok) / float64(max(len(h.ops), 1))
	const few = 0.1
	switch {
	case len(h.ops) == 0 && h.Rate == 0:
		found.Summary = "nothing was judged, because rate 0 sends no requests"
	case len(h.ops) == 0:
		found = nothing(nil, "no request was sent")
	case found.Verdict != Invalid && share < h.Available:
		found = bad("", h.firstError(""), "only %.2f%% of the requests succeeded, and availability demands %g%%",
			100*share, 100*h.Available)
	case found.Verdict == Valid && share < few:
		found.Summary += fmt.Sprintf("; only %d of %d requests were answered, so the verdict says little", ok, len(h.ops))
	}
	found.Details, found.ops = append(found.Details, figures...), h.ops
	return found
}

// report adds what Maelstrom demands to a result, and the figures of the messages between nodes.
// before is their number at the start.
func (r *run) report(found Result, before int) *Result {
	counts := r.count()
	for _, what := range slices.Sorted(maps.Keys(counts)) {
		if counts[what][OK] == 0 && found.Verdict != Invalid {
			found = bad("", r.firstError(what), "no %s succeeded", what)
			found.Empty = true
		}
	}
	found = r.judge(found)
	found.Figures = r.allFigures()
	for _, id := range r.wire.Nodes {
		const many = 1000
		if n := r.wire.Unread(id); n > many && found.Verdict != Valid {
			found.Help = fmt.Sprintf("%s has %d unread messages, because the nodes send too many. Pass on only what is new, and repeat less often", id, n)
			break
		}
	}
	after, late := r.wire.Stats()
	if late > 200*time.Millisecond {
		r.wire.Tell("this machine is too busy for the run: some messages arrived %s late. Use a lower rate or fewer nodes", late.Round(10*time.Millisecond))
	}
	perOp := float64(after-before) / float64(max(len(r.ops), 1))
	found.Details = append(found.Details, fmt.Sprintf("%.2f messages between servers per operation", perOp))
	if len(found.late) > 0 {
		found.Details = append(found.Details, r.spread(found, perOp)...)
	}
	return &found
}

// firstError returns the first failure of a type of request. what may be empty.
func (h *history) firstError(what string) []string {
	for _, o := range h.ops {
		if o.Err != nil && (what == "" || what == o.Type()) {
			return []string{fmt.Sprintf("%s at %s: %s: %v", o.Node, at(o.Start), cmp.Or(o.line, o.Type()), o.Err)}
		}
	}
	return nil
}

// goals are those of the exercises 3d and 3e of Gossip Glomers.
var goals = []struct {
	name            string
	perOp           float64
	median, slowest time.Duration
}{
	{"3d", 30, 400 * time.Millisecond, 600 * time.Millisecond},
	{"3e", 20, time.Second, 2 * time.Second},
}

// spread says how fast values reached all nodes.
func (r *run) spread(found Result, perOp float64) []string {
	late := found.late
	median, slowest := late[len(late)/2], late[len(late)-1]
	times := fmt.Sprintf("after %d ms (median), %d ms (maximum)", median.Milliseconds(), slowest.Milliseconds())
	if found.partial {
		return []string{"stable by Maelstrom's measure " + times}
	}
	lines := []string{"visible everywhere " + times}
	if r.Name != "broadcast" || len(r.wire.Nodes) < 25 || r.Latency < 100*time.Millisecond {
		return lines
	}
	var met, missed []string
	for _, g := range goals {
		if perOp < g.perOp && median < g.median && slowest < g.slowest {
			met = append(met, g.name)
		} else {
			missed = append(missed, fmt.Sprintf("%s needs less than %g messages, %s and %s", g.name, g.perOp, g.median, g.slowest))
		}
	}
	if len(met) > 0 {
		lines = append(lines, "meets Gossip Glomers "+strings.Join(met, " and "))
	}
	return append(lines, missed...)
}
