package workload

import (
	"slices"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/maelstrom"
)

// The figures are the statistics that a Maelstrom workload reports besides its verdict, such as the
// number of messages and the latencies of a broadcast.

// countValues adds the values of a set workload to the figures. A value is stable once every later
// read has it, and late has the time that this took for each stable value.
func (w *set) countValues(values, lost []trackedValue, late []time.Duration) {
	f := &w.figures
	f.Values, f.Stable = len(values), min(len(late), len(values)-len(lost))
	for _, v := range lost {
		f.Lost = append(f.Lost, v.number)
	}
	if len(late) == 0 {
		return
	}
	sorted := slices.Sorted(slices.Values(late))
	for _, q := range record.Quantiles {
		f.Latencies = append(f.Latencies, sorted[min(int(q*float64(len(sorted))), len(sorted)-1)])
	}
}

// allFigures returns the figures of the workload so far. r.figures holds the message counts from
// before the workload, which it subtracts from the current totals.
func (r *nodeRun) allFigures() *record.Figures {
	since := func(before record.Traffic, now maelstrom.Traffic) record.Traffic {
		return record.Traffic{Sent: now.Sent - before.Sent, Received: now.Received - before.Received}
	}
	f := r.figures
	clients, servers := r.wire.Traffic()
	f.Clients, f.Servers = since(f.Clients, clients), since(f.Servers, servers)
	return &f
}
