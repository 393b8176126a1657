package expect

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// FaultsBefore lists the faults up to a time, also those that had ended: the state of a program can
// go wrong long after the fault that caused it. Of too many, it leaves out those that ended first.
func FaultsBefore(run *record.Run, failed time.Duration) []string {
	h := run.Until(failed)
	all := slices.DeleteFunc(h.Episodes(), func(e record.Episode) bool { return e.Kind == record.Quit })
	var out []string
	if more := len(all) - maxFaults; more > 0 {
		over := func(e record.Episode) time.Duration { return e.To + e.Network.Delay } // delayed data arrives later
		slices.SortStableFunc(all, func(a, b record.Episode) int { return cmp.Compare(over(a), over(b)) })
		all, out = all[more:], []string{command.Counted(more, "earlier fault") + ", and then:"}
	}
	slices.SortStableFunc(all, func(a, b record.Episode) int { return cmp.Compare(a.From, b.From) })
	for _, e := range all {
		text := e.Text + where(e, e.At, len(h.Peers))
		switch {
		case e.Kind == event.Router: // it has no length
			out = append(out, fmt.Sprintf("%s, at %s", text, exactly(e.From)))
		case e.Over:
			out = append(out, fmt.Sprintf("%s, from %s to %s", text, exactly(e.From), exactly(e.To)))
		default:
			out = append(out, fmt.Sprintf("%s, since %s", text, exactly(e.From)))
		}
	}
	return out
}
