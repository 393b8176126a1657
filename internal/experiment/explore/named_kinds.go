package explore

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// A line "lab chaos" can name the kinds of faults that it should inject. If no seed of a search
// ever injects one of them, the search has tested less than the user thinks. This file reports
// that.

// countInjected notes the kinds of faults that the lines "lab chaos" have injected in a run. Scripted
// faults and churn do not count.
func (e *explorer) countInjected(r *record.Run) {
	for _, step := range e.cfg.Suite.Chaos {
		if _, isChaos := step.Action.(*suite.Chaos); !isChaos {
			continue
		}
		for _, timed := range r.TimedFaults {
			if timed.File == step.File && timed.Line == step.Line {
				e.found.addInjected(timed.Fault.Kinds())
			}
		}
	}
}

// addInjected notes that chaos has injected faults of some kinds.
func (f *Findings) addInjected(kinds []chaos.Kind) {
	for _, kind := range kinds {
		if i, known := slices.BinarySearch(f.injected, kind); !known {
			f.injected = slices.Insert(f.injected, i, kind)
		}
	}
}

// NotInjected returns a line with the kinds of faults that the suite's chaos could inject, but has
// not injected in any run. It returns "" if there are none, or if no chaos has run.
func (f *Findings) NotInjected(of *suite.Suite) string {
	if len(f.injected) == 0 {
		return ""
	}
	var names []string
	for _, kind := range of.InjectableKinds() {
		pausedNothing := kind == chaos.Stall && f.Totals.Faults[event.Stall] == 0
		if pausedNothing || !slices.Contains(f.injected, kind) {
			names = append(names, string(kind))
		}
	}
	if names == nil {
		return ""
	}
	return "chaos did not inject: " + strings.Join(names, ", ")
}

// checkNamedKinds reports each kind that a line "lab chaos" names, but that no run has injected.
// That is a warning. In a strict suite, it fails the search instead, by adding a "sometimes"
// condition that was true in no run.
func (e *explorer) checkNamedKinds() {
	f, of := &e.found, e.cfg.Suite
	if !f.Complete || f.Runs == 0 || f.Failed > 0 { // a failure ends its run before the remaining faults
		return
	}
	for _, step := range of.Chaos {
		line, ok := step.Action.(*suite.Chaos)
		if !ok || line.Skipped || line.At.V.Nobody() {
			continue
		}
		at := record.Place{File: cmp.Or(step.File, of.File), Line: step.Line}
		for _, kind := range line.Named {
			switch {
			case slices.Contains(f.injected, kind):
			case of.Strict:
				f.sometimes(at, fmt.Sprintf("chaos injects a fault of the kind %q", kind))
			default:
				f.Totals.addWarning(WarningSum{
					Place: at, Text: step.Text, Kind: record.Unapplied, Topic: string(kind), Count: f.Runs, Runs: f.Runs, Seed: f.First,
					Example: fmt.Sprintf("no %q fault was injected, here or in any other seed", kind),
				})
			}
		}
	}
}
