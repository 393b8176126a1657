package workload

import (
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/record"
)

// fault is a fault of a run, of any kind.
type fault = record.Episode

// faults returns the faults of the run so far.
func (h *history) faults() []fault {
	run := h.lab.Record()
	return run.Until(run.Duration).Episodes()
}

// lastChange returns when a fault last began or ended, or 0.
func lastChange(faults []fault) (at time.Duration) {
	for _, f := range faults {
		if at = max(at, f.From); f.Over {
			at = max(at, f.To)
		}
	}
	return at
}

// timed reports whether an active fault will end by itself. A frozen peer never reports the end.
func timed(f fault) bool { return f.Due > 0 && f.To < f.Due+time.Second }

// blocks reports whether a fault keeps a running peer from getting or storing any value.
func blocks(f fault) bool {
	if r := f.Network; r.Kind != "" {
		return r.Kind == network.Partition || r.Kind == network.Loss && r.Percent == 100
	}
	return f.Down == "" && f.Kind != event.Clock
}

// hinders reports whether a fault may keep a right system from answering in time.
func hinders(f fault) bool {
	r := f.Network
	mild := r.Kind == network.Duplicate || r.Kind == network.Reorder ||
		r.Kind == network.Latency && r.Delay <= 50*time.Millisecond || r.Kind == network.Loss && r.Percent <= 5
	return !mild
}

// excuse returns an active fault that hinders the peers, or "".
func excuse(faults []fault) string {
	if i := slices.IndexFunc(faults, func(f fault) bool { return !f.Over && hinders(f) }); i >= 0 {
		return faults[i].Text
	}
	return ""
}

// basis says how many operations the verdict rests on, and how many of them ran during faults.
func (h *history) basis() string {
	faults := h.faults()
	var answered, others struct{ all, faulty int }
	for _, o := range h.ops {
		n := &others
		if o.Passed() {
			n = &answered
		}
		n.all++
		start := min(o.Start, o.over) // to give operations an order, a start can be nanoseconds ahead of the clock
		if slices.ContainsFunc(faults, func(f fault) bool { return f.During(start, o.over) }) {
			n.faulty++
		}
	}
	text := fmt.Sprintf("rests on %s, %d during faults", phrase.Counted(answered.all, "operation"), answered.faulty)
	if others.all > 0 {
		text += fmt.Sprintf("; %d more did not succeed, %d during faults", others.all, others.faulty)
	}
	return text
}
