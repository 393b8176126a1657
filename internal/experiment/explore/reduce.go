package explore

import (
	"cmp"
	"context"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/record"
)

// This file has the shrinking passes. Each one simplifies a list of faults for as long as the suite
// still fails. Callers often ignore the result, because shrinker.fails keeps the latest failing
// list itself.

// failureTest reports whether the suite still fails with some faults.
type failureTest func(context.Context, []record.TimedFault) bool

// dropFaults returns fewer faults with which the suite still fails.
func dropFaults(ctx context.Context, faults []record.TimedFault, fails failureTest) []record.TimedFault {
	var longest time.Duration
	for _, f := range faults {
		longest = max(longest, f.For)
	}
	return mergeNeighbors(ctx, removeMildest(ctx, faults, fails), longest, fails)
}

// weakenFaults returns shorter and simpler faults with which the suite still fails.
func weakenFaults(ctx context.Context, faults []record.TimedFault, fails failureTest) []record.TimedFault {
	faults = dropPeers(ctx, faults, fails)
	faults = dropKillOptions(ctx, faults, fails)
	return shortenAndRound(ctx, faults, fails)
}

// removeMildest removes as many faults as it can while the suite still fails. It tries those first
// that are least likely to matter, which saves runs.
func removeMildest(ctx context.Context, faults []record.TimedFault, fails failureTest) []record.TimedFault {
	order := make([]int, len(faults))
	for i := range order {
		order[i] = i
	}
	// Put the mildest last, because remove begins at the end.
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(severity(faults[b]), severity(faults[a])) })
	only := func(some []int) (kept []record.TimedFault) {
		for _, i := range slices.Sorted(slices.Values(some)) {
			kept = append(kept, faults[i])
		}
		return kept
	}
	failsWithOnly := func(ctx context.Context, some []int) bool { return fails(ctx, only(some)) }
	needed := remove(ctx, order, failsWithOnly)
	return only(needed)
}

// severity guesses how likely a fault is to matter, from 0 to 1.
func severity(f record.TimedFault) float64 {
	if f.For == 0 { // such as a reset or a corruption
		return 1
	}
	length := min(1, f.For.Seconds())
	switch f.Fault.Kind {
	case chaos.Kill, chaos.Stop:
		return 1
	case chaos.Loss:
		return 0.4 * length
	case chaos.Duplicate, chaos.Reorder:
		return 0.1 * length
	default:
		return length
	}
}

// remove is delta debugging: it removes chunks of items while the suite still fails, large chunks
// first and from the end. At least one item remains. Unless ctx ends, no single item of the result
// can be removed.
func remove[T any](ctx context.Context, items []T, fails func(context.Context, []T) bool) []T {
	for size := (len(items) + 1) / 2; size > 0; {
		before := len(items)
		for to := len(items); to > 0 && len(items) > 1; to -= size {
			from := max(0, to-size)
			fewer := slices.Delete(slices.Clone(items), from, to)
			if len(fewer) > 0 && fails(ctx, fewer) {
				items = fewer
			}
		}
		// Halve the chunks. At size 1, repeat the pass until it removes nothing.
		if size > 1 || len(items) == before {
			size = min(size/2, (len(items)+1)/2)
		}
	}
	return items
}

// maxSimplifiedFaults is the largest number of faults for which mergeNeighbors, dropPeers and
// shortenAndRound are worth their runs.
const maxSimplifiedFaults = 10

// mergeNeighbors replaces two consecutive faults with one that spans both, as long as the suite
// still fails. No fault grows beyond longest, because a longer one might exceed what the suite
// promises to tolerate.
func mergeNeighbors(ctx context.Context, faults []record.TimedFault, longest time.Duration, fails failureTest) []record.TimedFault {
	for i := 0; i+1 < len(faults) && len(faults) <= maxSimplifiedFaults; i++ {
		a, b := faults[i], faults[i+1]
		length := max(a.For, b.At+b.For-a.At)
		if sameChaosLine := a.Line == b.Line; !sameChaosLine || length > longest {
			continue
		}
		for _, f := range []record.TimedFault{a, b} {
			if f.For == 0 { // an instant fault, such as a reset, cannot span both
				continue
			}
			f.At, f.For = a.At, length
			if fewer := slices.Replace(slices.Clone(faults), i, i+2, f); fails(ctx, fewer) {
				return mergeNeighbors(ctx, fewer, longest, fails)
			}
		}
	}
	return faults
}

// dropPeers removes peers from kills, stops and freezes, while the suite still fails. A move to
// another address is an option of a kill or stop.
func dropPeers(ctx context.Context, faults []record.TimedFault, fails failureTest) []record.TimedFault {
	for i := 0; i < len(faults) && len(faults) <= maxSimplifiedFaults; i++ {
		f := faults[i].Fault
		if f.Kind != chaos.Kill && f.Kind != chaos.Stop && f.Kind != chaos.Freeze {
			continue
		}
		remove(ctx, f.Peers, func(ctx context.Context, peers []string) bool {
			f.Peers = peers
			other := replaced(faults, i, f)
			if !fails(ctx, other) {
				return false
			}
			faults = other
			return true
		})
	}
	return faults
}

// replaced returns a copy of some faults, with another one at the times of faults[i].
func replaced(faults []record.TimedFault, i int, f chaos.Fault) []record.TimedFault {
	other := slices.Clone(faults)
	other[i] = other[i].With(f)
	return other
}

// simplifications each remove one option from a fault, if it has that option.
var simplifications = []func(*chaos.Fault){
	// The kill no longer interrupts a start or a stop of the peer.
	func(f *chaos.Fault) { f.Interruption, f.Writing = chaos.Interruption{}, false },
	func(f *chaos.Fault) {
		if f.Into == chaos.Stopping { // the stop alone may do, if it had finished before the kill
			*f = chaos.Fault{Kind: chaos.Stop, Peers: f.Peers}
		}
	},
	func(f *chaos.Fault) { f.Silent = false },          // connections no longer stay half open
	func(f *chaos.Fault) { f.Torn = false },            // the disk keeps no random part of the unsynced writes
	func(f *chaos.Fault) { f.Moves, f.To = false, "" }, // the peer returns at its old address
	func(f *chaos.Fault) { f.To = "" },                 // it moves to a fresh address, not to another peer's
}

// dropKillOptions applies the simplifications with which the suite still fails.
func dropKillOptions(ctx context.Context, faults []record.TimedFault, fails failureTest) []record.TimedFault {
	for i := range faults {
		for _, change := range simplifications {
			f := faults[i].Fault
			change(&f)
			if other := replaced(faults, i, f); f.String() != faults[i].Fault.String() && fails(ctx, other) {
				faults = other
			}
		}
	}
	return faults
}

// shortenAndRound shortens faults and rounds their times, while the suite still fails.
func shortenAndRound(ctx context.Context, faults []record.TimedFault, fails failureTest) []record.TimedFault {
	try := func(i int, at, length time.Duration) bool {
		other := slices.Clone(faults)
		other[i].At, other[i].For = at, length
		changed := !other[i].Equal(faults[i])
		if changed && !fails(ctx, other) {
			return false
		}
		faults = other
		return true
	}
	for i := 0; i < len(faults) && len(faults) <= maxSimplifiedFaults; i++ {
		for half := faults[i].For / 2; half >= 10*time.Millisecond; half = faults[i].For / 2 {
			if !try(i, faults[i].At, half.Truncate(10*time.Millisecond)) {
				break
			}
		}
		for _, unit := range []time.Duration{100 * time.Millisecond, time.Millisecond} {
			if try(i, faults[i].At.Round(unit), faults[i].For) {
				break
			}
		}
	}
	return faults
}
