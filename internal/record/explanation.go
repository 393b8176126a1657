package record

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
)

// Explanation is the context of a failure that is shown to the user: its causes, the faults before
// it, and the states of the peers.
type Explanation struct {
	// Moment is when the failure happened. A check may report it much later.
	Moment time.Duration `json:"moment_ns,omitempty"`
	// LostAt is when an acknowledged value can have been lost, or 0. Moment is then the time of the
	// final read that proves the loss.
	LostAt time.Duration `json:"lost_at_ns,omitempty"`
	// Peers are the peers at which it happened, as far as they are known.
	Peers []string `json:"peers,omitempty"`
	// Causes has a line for each cause of the failure that is known.
	Causes []string `json:"causes,omitempty"`
	// Parts has the statements of all causes. Within a cause, each statement explains the one before.
	Parts []Part `json:"parts,omitempty"`
	// Faults describes some of the faults before Moment, one on each line; see Run.FaultLines.
	Faults []string `json:"faults,omitempty"`
	// Timeline is set if the states that a rule checked have changed. It lists those changes and
	// the faults in the order of time. States shows each peer's state at Moment, unless the step's
	// details already do.
	Timeline []string `json:"timeline,omitempty"`
	States   []string `json:"states,omitempty"`
	// Disk describes files that power losses had changed by Moment, and that were read afterwards.
	Disk []string `json:"disk,omitempty"`
	// Blocked describes the newest network flows of Peers that simulated routers had blocked before
	// Moment.
	Blocked []string `json:"blocked,omitempty"`
	// Signals describes the processes of Peers that had died of a signal by Moment.
	Signals []string `json:"signals,omitempty"`
	// Logged has a few log lines from before Moment; see FailureLog.
	Logged []string `json:"logged,omitempty"`
	// AboutMembers is set if the line that failed is about members, and not about an application.
	AboutMembers bool `json:"about_members,omitempty"`
	// LastChange is set if the suite waited in vain for a state. It is the last event or change of
	// state that the application showed, or with AboutMembers the last change of membership. That
	// may be long before Moment.
	LastChange *Part `json:"last_change,omitempty"`
	// Hint is advice, or "".
	Hint string `json:"hint,omitempty"`
	// Evidence may be nil.
	Evidence *Evidence `json:"evidence,omitempty"`
}

// Focus returns the time at which a reader should look first: the last change, or else Moment.
func (e Explanation) Focus() time.Duration {
	if e.LastChange != nil && e.LastChange.At != nil {
		return *e.LastChange.At
	}
	return e.Moment
}

// Part is one statement of an explanation.
type Part struct {
	Text string `json:"text"`
	// At is when it happened or began. It is nil if the statement has no time.
	At *time.Duration `json:"at_ns,omitempty"`
}

// Lines formats the explanation for people.
func (e Explanation) Lines() []string {
	labeled := func(label string, lines []string) []string {
		return phrase.Each(lines, func(l string) string { return fmt.Sprintf("%-8s%s", label, l) })
	}
	before := e.Timeline
	if len(before) == 0 {
		before = labeled("fault", e.Faults)
	}
	lines := slices.Concat(labeled("cause", e.Causes), before, labeled("disk", e.Disk),
		labeled("blocked", e.Blocked), labeled("log", e.ShortLogged()), labeled("signal", e.Signals))
	if e.LastChange != nil && len(e.Causes) == 0 { // a cause says more
		lines = append(lines, fmt.Sprintf("last    change at %s: %s", Seconds(e.Focus()), e.LastChange.Text))
	}
	lines = append(lines, labeled("state", e.States)...)
	if e.Hint != "" {
		lines = append(lines, "help: "+e.Hint)
	}
	return lines
}

// Seconds formats a time of the run. States and faults may last only milliseconds.
func Seconds(t time.Duration) string { return fmt.Sprintf("%.3f s", t.Seconds()) }

// Faults is a list of episodes, in the order of their starts. An episode is one fault from its
// start to its end, at all peers that it affected.
type Faults []Episode

// FaultsBefore returns the faults that matter for a moment: all that had begun by then, in the state
// that they had then. It includes those that had ended, because the state of a program can go wrong
// long after a fault.
func (r *Run) FaultsBefore(moment time.Duration) Faults {
	return slices.DeleteFunc(r.Until(moment).ShownEpisodes(), func(e Episode) bool { return e.Kind == Quit })
}

// Rules returns the fault rules, such as one for packet loss, that are still active at some peer.
// Each text includes the rule's ID.
func (all Faults) Rules() (rules []string) {
	for _, e := range all {
		for _, f := range e.At {
			if !f.Over {
				rules = append(rules, f.Rule)
			}
		}
	}
	slices.Sort(rules)
	return slices.Compact(rules)
}

// faultsListed is the number of faults that an explanation has room for.
const faultsListed = 8

// Latest returns as many faults as an explanation has room for. It leaves out those that ended first.
func (all Faults) Latest() Faults { return all.withCorruptions(all.latest(faultsListed)) }

// latest returns the n faults that ended last.
func (all Faults) latest(n int) Faults {
	over := func(e Episode) time.Duration {
		if e.Network.Kind == network.Latency { // delayed data arrives later
			return e.To + e.Network.Delay
		}
		return e.To
	}
	kept := slices.SortedStableFunc(slices.Values(all), func(a, b Episode) int { return cmp.Compare(over(a), over(b)) })
	return kept[max(0, len(kept)-n):]
}

// withCorruptions adds the latest corruptions to a selection of faults, and sorts the result by
// start. Corruption is permanent, so it can cause a failure after any number of other faults.
func (all Faults) withCorruptions(some Faults) Faults {
	const most = 8
	isCorruption := func(e Episode) bool { return e.Kind == event.Corrupt }
	corruptions := slices.DeleteFunc(slices.Clone(all), func(e Episode) bool { return !isCorruption(e) })
	out := slices.Concat(corruptions[max(0, len(corruptions)-most):], slices.DeleteFunc(slices.Clone(some), isCorruption))
	slices.SortStableFunc(out, func(a, b Episode) int { return cmp.Compare(a.From, b.From) })
	return out
}

// Lines describes the latest faults, and counts the others.
func (all Faults) Lines() (lines []string) {
	latest := all.Latest()
	if more := len(all) - len(latest); more > 0 {
		lines = append(lines, phrase.Counted(more, "earlier fault")+", and then:")
	}
	for _, e := range latest {
		lines = append(lines, e.String())
	}
	return lines
}

// Until describes the fault with its end but without its start, such as "loss 10% at bob, until
// 2.500 s".
func (e Episode) Until(format func(time.Duration) string) string {
	if e.Over && !e.instant() {
		return e.description() + ", until " + format(e.To)
	}
	return e.description()
}

// instant reports whether the fault has no length.
func (e Episode) instant() bool {
	return e.Kind == event.Router || e.Kind == event.Reset || e.Kind == event.Move || e.Kind == event.Corrupt
}

func (e Episode) description() string {
	if e.How != "" {
		return e.Text + " (" + e.How + ")"
	}
	if len(e.Only) > 0 {
		return e.Text + " at " + phrase.JoinFirst(e.Only, 4, ", ")
	}
	return e.Text
}

// String returns, for example, "loss 10% at bob, from 1.000 s to 2.500 s".
func (e Episode) String() string {
	text := e.description()
	switch {
	case e.instant():
		return fmt.Sprintf("%s, at %s", text, Seconds(e.From))
	case e.Over:
		return fmt.Sprintf("%s, from %s to %s", text, Seconds(e.From), Seconds(e.To))
	}
	return fmt.Sprintf("%s, since %s", text, Seconds(e.From))
}
