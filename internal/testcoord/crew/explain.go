package crew

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network/nat"
	"peerlab.example/peerlab/internal/record"
)

// This file records problems, the failures that belong to no step, such as a crash. It also
// collects the context that a report shows with any failure: earlier faults, and traffic that NAT
// routers have blocked.

// Facts returns what preceded a failure at some peers: the faults, and the flows that routers had
// blocked. If peers is empty, it lists the flows of all peers.
func (c *Crew) Facts(run *record.Run, moment time.Duration, peers []string) record.Explanation {
	out := record.Explanation{Moment: moment, Peers: peers, Faults: run.FaultLines(moment, peers)}
	out.Signals, out.Hint = c.signalsBefore(moment, peers), c.staleAddressHint(run, moment)
	if n := c.Missed(); n > 0 {
		out.Faults = append(out.Faults, fmt.Sprintf("this fault list may be incomplete; events lost: %d", n))
	}
	if c.opt.Routers != nil {
		out.Blocked = newestBlocked(c.opt.Routers.Blocked(), moment, peers)
	}
	return out
}

// newestBlocked describes the last few flows that routers blocked before moment, oldest first. It
// keeps only those from or to the given peers, if any are given. Of flows that differ only in their
// addresses, it keeps the newest.
func newestBlocked(flows []nat.Blocked, moment time.Duration, peers []string) []string {
	const most = 4
	var shown []nat.Blocked
	for _, b := range slices.Backward(flows) {
		concerns := len(peers) == 0 || slices.Contains(peers, b.From) || slices.Contains(peers, b.To)
		alike := func(o nat.Blocked) bool { return o.From == b.From && o.To == b.To && o.TCP == b.TCP && o.Why == b.Why }
		if len(shown) < most && b.Since <= moment && concerns && !slices.ContainsFunc(shown, alike) {
			shown = slices.Insert(shown, 0, b)
		}
	}
	return phrase.Each(shown, func(b nat.Blocked) string {
		since, last := record.Seconds(b.Since), record.Seconds(b.Last)
		when := "between " + since + " and " + last
		if b.Last > moment {
			when = "since " + since
		} else if since == last {
			when = "at " + since
		}
		return fmt.Sprintf("%s %s, because %s", b.What(), when, b.Because())
	})
}

// missingFile matches the errors of common languages for a file or module that does not exist.
var missingFile = lazyRegexp(`(?i)no such file|file ?not ?found|no module named|can(no|')t (open|find|load|locate)`)

// MissingFileHint returns Options.ProgramHint if the output of a failure says that a file is missing.
// It skips the peers that were killed, because a kill can leave a file missing too.
func (c *Crew) MissingFileHint(peers []string, output string) string {
	if c.opt.ProgramHint == nil || !missingFile().MatchString(output) {
		return ""
	}
	var killed []string
	for _, l := range c.opt.Book.Run().Lives {
		if l.End == "kill" {
			killed = append(killed, l.Peer)
		}
	}
	return c.opt.ProgramHint(phrase.Without(peers, killed))
}

// Report records a failure at some peers that does not belong to a step, and has happened just now.
func (c *Crew) Report(f record.Verdict, peers ...string) { c.reportProblem(f, c.Now(), peers...) }

// reportProblems records a problem for each of the first FailuresShown peers, and a single one for
// all others. describe returns the failure of peer n, and its time.
func (c *Crew) reportProblems(peers []string, describe func(n int) (record.Verdict, time.Duration)) {
	for n, peer := range peers {
		f, at := describe(n)
		if more := len(peers) - n - 1; n == FailuresShown && more > 0 {
			f.Summary += "; " + phrase.Counted(more, "more peer") + " failed, too: " + phrase.Ranges(peers[n+1:])
			c.reportProblem(f, at, peers[n:]...)
			return
		}
		c.reportProblem(f, at, peer)
	}
}

// reportProblem records a failure that does not belong to a step. peers are those at which it happened.
func (c *Crew) reportProblem(f record.Verdict, at time.Duration, peers ...string) {
	run, failed := c.opt.Book.Run(), phrase.In(peers)
	for i, l := range run.Lives {
		if l.To == at && failed(l.Peer) {
			run.Lives[i].End = "" // the end of this process is the failure, and not a fault before it
		}
	}
	p := record.Problem{Text: f.Summary, FailureKind: f.Kind, Details: f.Details, At: at, Explanation: c.Facts(run, at, peers)}
	p.Hint = cmp.Or(c.MissingFileHint(peers, f.Summary+"\n"+strings.Join(f.Details, "\n")), p.Hint)
	c.opt.Book.Write(record.Change{Problem: &p})
}
