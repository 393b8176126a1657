package workload

import (
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// fault is a fault of a run, of any kind.
type fault = record.Episode

// faultsOf returns the faults of a run so far.
func faultsOf(run *record.Run) []fault { return run.Until(run.Duration).Episodes() }

// timed reports whether an active fault will end by itself. A frozen peer never reports the end.
func timed(f fault) bool { return f.Due > 0 && f.To < f.Due+time.Second }

// blocks reports whether a fault keeps a running peer from getting or storing any value.
func blocks(f fault) bool {
	if r := f.Network; r.Kind != "" {
		return r.Kind == network.Partition || r.Kind == network.Loss && r.Percent == 100
	}
	return f.Down == "" && f.Kind != event.Clock
}

func describe(f fault) string {
	if !f.Over {
		return f.Text + ", which has not ended"
	}
	return f.Text + ", until " + at(f.To)
}

// Basis says how many operations the verdict rests on, and how many of them ran during the faults of a
// run.
func (r *Result) Basis(run *record.Run) string {
	faults := faultsOf(run)
	var answered, others struct{ all, faulty int }
	for _, o := range r.ops {
		n := &others
		if o.Outcome == OK {
			n = &answered
		}
		n.all++
		if slices.ContainsFunc(faults, func(f fault) bool { return f.During(o.Start, o.End) }) {
			n.faulty++
		}
	}
	text := fmt.Sprintf("rests on %s, %d during faults", command.Counted(answered.all, "operation"), answered.faulty)
	if others.all > 0 {
		text += fmt.Sprintf("; %d more did not succeed, %d during faults", others.all, others.faulty)
	}
	return text
}
