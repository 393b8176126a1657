package expect

import (
	"slices"
	"time"

	"peerlab.example/peerlab/internal/nat"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// This file decides which drops at routers have caused a failure. Most have not: programs try addresses
// that cannot work, and every punched hole begins with a dropped packet.

// Waiter is a peer at which a step has failed.
type Waiter struct {
	Peer string
	For  Wait
}

// Wait is what a failed step has waited for.
type Wait int

// The values of Wait.
const (
	ForNothing Wait = iota // nothing that a packet could bring
	ForCommand             // its own command
	ForEffect              // an effect of the commands before it
	ForAnswer              // the right answer to the peer's last command
)

// Wait returns what the expectation has waited for.
func (u Unmet) Wait() Wait {
	switch e, _ := u.Want.(Event); {
	case u.Never, e.Kind == "net_trace", e.Kind == "fault":
		return ForNothing
	case BasisOf(u.Want) == Answer:
		return ForAnswer
	}
	return ForEffect
}

// role is what a blocked flow has to do with a failure.
type role int

const (
	unrelated    role = iota
	circumstance      // it may have mattered
	cause
)

// roles returns the role of each blocked flow.
func (f Failure) roles(run *record.Run) []role {
	roles := make([]role, len(f.Blocked))
	for i, b := range f.Blocked {
		roles[i] = circumstanceIf(f.Verdict && b.Last >= f.Start && b.Passed < b.Since)
	}
	for _, w := range f.Waiting {
		from, to, ok := f.window(w, run)
		for i, b := range f.Blocked {
			if ok && b.Since <= to {
				roles[i] = max(roles[i], f.role(run, b, w, from))
			}
		}
	}
	return roles
}

// role returns the role of a flow for a peer whose window begins at from.
func (f Failure) role(run *record.Run, b nat.Blocked, w Waiter, from time.Duration) role {
	first := max(from, b.Since)
	broken := b.Why == nat.Moved || b.Why == nat.Ended // unlike other drops, these are never routine
	own := w.Peer == b.From || w.Peer == b.To
	switch {
	case b.Passed >= min(first, b.Last):
		return unrelated // the two peers have found another way
	case !own:
		return circumstanceIf(broken && b.Since >= from) // a relay may have needed it
	case b.Last < from:
		return circumstanceIf(broken && !run.FailingAt(b.Since, b.From)) // no step has noticed it yet
	case b.Last < f.Start && w.For == ForEffect && b.Heard >= first:
		return unrelated // the command before the step may have used a relay
	case w.For == ForCommand && w.Peer != b.From && !broken && b.Why != nat.OtherPort:
		return circumstance // the command has not asked for it
	case b.Since >= from, run.FailingAt(b.Since, b.From), broken && !run.PassedSince(b.Since, w.Peer):
		return cause
	}
	return circumstance // it was already blocked while other steps passed
}

func circumstanceIf(is bool) role {
	if is {
		return circumstance
	}
	return unrelated
}

// window returns the time in which a drop can cause the failure at a peer. ok is false if none can.
func (f Failure) window(w Waiter, run *record.Run) (from, to time.Duration, ok bool) {
	before := slices.DeleteFunc(slices.Clone(run.Operations), func(o record.Operation) bool {
		return o.Start >= f.Start || o.Workload != 0 || w.For == ForAnswer && o.Peer != w.Peer
	})
	from = f.Start
	switch w.For {
	case ForNothing:
		return 0, 0, false
	case ForAnswer: // drops explain a wrong answer only if the command has failed
		if n := len(before); n > 0 && !before[n-1].Passed() {
			return before[n-1].Start, f.Start, true
		}
		return 0, 0, false
	case ForEffect: // drops during a failed command belong to that command
		for _, o := range latestStep(before) {
			if o.Passed() {
				from = min(from, o.Start)
			}
		}
	case ForCommand:
	}
	return from, run.Duration, true
}

// latestStep returns the last operation, and those that overlap with it.
func latestStep(all []record.Operation) []record.Operation {
	if len(all) == 0 {
		return nil
	}
	start := all[len(all)-1].Start
	return slices.DeleteFunc(all, func(o record.Operation) bool { return o.End < start })
}
