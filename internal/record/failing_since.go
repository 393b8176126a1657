package record

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// A service can break long before a check says so, and harmless faults follow in the meantime. This
// file finds the time at which it broke, and the faults around it.

// FaultLines describes the faults before a failure at some peers. If their requests have kept
// failing, it also has those around the last success, however many faults came later.
func (r *Run) FaultLines(moment time.Duration, peers []string) []string {
	const half = faultsListed / 2
	all := r.FaultsBefore(moment)
	if len(all) <= faultsListed {
		return all.Lines()
	}
	lastSuccess, firstFailure, found := breakdown(r.requestsAt(peers, moment), all.LastChange())
	if !found {
		return all.Lines()
	}
	near := all.around(Loss{From: lastSuccess.Start, To: max(firstFailure.Start, firstFailure.End)})[:half]
	if len(near.without(all.Latest())) == 0 {
		return all.Lines()
	}
	shown := all.withCorruptions(slices.Concat(near, all.without(near).latest(half)))
	title := fmt.Sprintf("%d of %d faults: the latest, and those around %s, when requests began to fail",
		len(shown), len(all), Seconds(firstFailure.Start))
	return append([]string{title}, phrase.Each(shown, Episode.String)...)
}

func (all Faults) without(some Faults) Faults {
	return slices.DeleteFunc(slices.Clone(all), func(e Episode) bool {
		return slices.ContainsFunc(some, func(other Episode) bool { return other.Text == e.Text && other.From == e.From })
	})
}

// LastChange returns the last time at which a fault began or ended.
func (all Faults) LastChange() (at time.Duration) {
	for _, e := range all {
		at = max(at, e.From)
		if e.Over {
			at = max(at, e.To)
		}
	}
	return at
}

// requestsAt returns the operations that had begun at some peers by a moment, in that order.
func (r *Run) requestsAt(peers []string, moment time.Duration) []Operation {
	concerned := phrase.In(peers)
	unrelated := func(o Operation) bool { return o.Start > moment || !concerned(o.Peer) }
	ops := slices.DeleteFunc(slices.Clone(r.Operations), unrelated)
	slices.SortStableFunc(ops, func(a, b Operation) int { return cmp.Compare(a.Start, b.Start) })
	return ops
}

// breakdown returns the two operations between which a service broke for good. It considers only
// the commands that still fail after calm, the end of the faults.
//
// A broken service may serve some requests. So a success counts only if it ends a series that is
// much longer than any after calm.
func breakdown(ops []Operation, calm time.Duration) (lastSuccess, firstFailure Operation, found bool) {
	command := func(o Operation) string {
		name, _, _ := strings.Cut(o.Line, " ")
		return cmp.Or(o.Type, name)
	}
	failing := map[string]bool{}
	for _, o := range ops {
		failing[command(o)] = failing[command(o)] || o.Start >= calm && !o.Passed()
	}
	ops = slices.DeleteFunc(ops, func(o Operation) bool { return !failing[command(o)] })
	if len(ops) == 0 || ops[len(ops)-1].Passed() {
		return lastSuccess, firstFailure, false
	}
	series, luck := 0, 0 // successes in a row: the current number, and the largest after calm
	for _, o := range ops {
		series++
		if !o.Passed() || o.Start < calm {
			series = 0
		}
		luck = max(luck, series)
	}
	for i, o := range ops { // series is 0 again
		if o.Passed() {
			series++
			continue
		}
		// Without a long series, the first success is the best guess.
		if series > 2*luck || series > 0 && !found {
			lastSuccess, firstFailure, found = ops[i-1], o, true
		}
		series = 0
	}
	return lastSuccess, firstFailure, found
}
