package prompt

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// This file explains a failure in the replay of a simulated run, where the user can jump to any
// virtual time. Lines of the explanation begin with "at 1.7000s", which is also the command that
// jumps there. The proof of a failure is the events and operations that the failed check names as
// its evidence.

// why implements "why" in a replay. It explains the last failed check at the prompt, or else the
// failures of the run, with timestamps to jump to.
func (r *replayRunner) why(string) (string, error) {
	run := r.run.Run // the original run
	failures := run.Failures()
	r.prompt.mu.Lock()
	promptFailure := r.prompt.failure
	r.prompt.mu.Unlock()
	checks := []record.StepKind{record.ExpectStep, record.RetryStep, record.WorkloadStep}
	if promptFailure != nil && slices.Contains(checks, promptFailure.Kind) { // other lines fail for obvious reasons
		run, failures = r.Record(), []record.Step{*promptFailure} // this record has the typed lines
	}
	var out []string
	for _, s := range failures {
		out = append(out, explain(run, s)...)
	}
	if len(out) == 0 {
		return "", errors.New("nothing has failed in this run")
	}
	return strings.Join(out, "\n"), nil
}

// explain returns a failure, its causes, and what happened before it.
func explain(run *record.Run, s record.Step) []string {
	line := func(at *time.Duration, text string) string {
		when := ""
		if at != nil {
			when = "at " + Seconds(*at)
		}
		return fmt.Sprintf("%-12s %s", when, phrase.Clean(text))
	}
	failed := cmp.Or(s.Moment, s.Start+s.Duration)
	s.Text = s.Name() // so that Summary shows the step's name
	out := []string{line(&failed, s.Summary())}
	for _, p := range s.Parts {
		out = append(out, line(p.At, "because "+p.Text))
	}
	timeline := run.Timeline(s.Explanation)
	if left := timeline.LeftOut(); left != "" {
		out = append(out, line(nil, "note    "+left))
	}
	for _, p := range failureTrail(run, s.Explanation, timeline) {
		out = append(out, line(p.At, p.Text))
	}
	for _, lost := range s.Disk {
		out = append(out, line(nil, "disk    "+lost))
	}
	for _, state := range timeline.States {
		out = append(out, line(nil, "state   "+state))
	}
	if s.Hint != "" {
		out = append(out, line(nil, "help: "+s.Hint))
	}
	return out
}

// failureTrail shows only this many of the latest dropped messages, and of each kind of proof.
const (
	trailDropped = 5
	trailProof   = 12
)

func latest[T any](all []T, n int) []T { return all[max(0, len(all)-n):] }

// failureTrail returns what led up to a failure, in the order of time: the faults, the state
// changes, the last dropped messages of the peers that failed, and the proof.
func failureTrail(run *record.Run, failure record.Explanation, timeline record.Timeline) (out []record.Part) {
	add := func(at time.Duration, label, text string) {
		out = append(out, record.Part{At: &at, Text: fmt.Sprintf("%-7s %s", label, text)})
	}
	peers, end, proof := failure.Peers, failure.Moment, cmp.Or(failure.Evidence, &record.Evidence{})
	for _, e := range timeline.Faults {
		add(e.From, "fault", e.Until(Seconds)) // such as "loss 10% at bob, until 2.5000s"
	}
	for _, c := range timeline.Changes {
		add(*c.At, "change", c.Text)
	}
	if failure.LostAt != 0 {
		add(failure.LostAt, "loss", "the value can have been lost here")
	}
	if failure.LastChange != nil {
		// Focus is the time of that change, if it is known.
		add(failure.Focus(), "last", "change: "+failure.LastChange.Text)
	}
	isGossip := gossipPacketFilter(run)
	var dropped, proofEvents []record.Event
	for _, e := range run.Events {
		m := cmp.Or(e.GetMessage(), e.GetDropped())
		from, to := dropEnds(e)
		switch {
		case e.At > end, !failure.AboutMembers && isGossip(e): // too late, or irrelevant
		// If the proof names only message IDs, show the events of these messages.
		case m != nil && len(proof.Events) == 0 && slices.Contains(proof.Messages, m.GetId()):
			proofEvents = append(proofEvents, e)
		case from != "" && (len(peers) == 0 || slices.Contains(peers, from) || slices.Contains(peers, to)):
			dropped = append(dropped, e)
		}
	}
	for _, e := range latest(dropped, trailDropped) {
		add(e.At, "dropped", describeDrop(e))
	}
	for _, e := range latest(slices.Concat(proofEvents, proof.Events), trailProof) {
		add(e.At, "proof", e.GetNode()+": "+phrase.Shorten(event.Line(e.Event)))
	}
	for _, o := range latest(proof.Operations, trailProof) {
		add(o.Start, "proof", o.String())
	}
	slices.SortStableFunc(out, func(a, b record.Part) int { return cmp.Compare(*a.At, *b.At) })
	return out
}

// gossipPacketFilter returns a predicate for the packets of peerlab's own gossip, which go to the
// port of a member. An application's packets use that port and match too. That is harmless, because
// they also have events of their own. Drops by routers never match, because they always matter.
func gossipPacketFilter(run *record.Run) func(record.Event) bool {
	ports := map[uint32]bool{}
	for _, e := range run.Events {
		if addr, err := netip.ParseAddrPort(e.GetJoined().GetAddr()); err == nil {
			ports[uint32(addr.Port())] = true
		}
	}
	return func(e record.Event) bool {
		t := e.GetNetTrace()
		return t.GetProtocol() == "udp" && t.GetRouter() == "" && ports[t.GetPort()]
	}
}

// dropEnds returns the sender and the receiver of a message or of packets that did not arrive. They are
// empty for other events.
func dropEnds(e record.Event) (from, to string) {
	if m := e.GetDropped(); m != nil {
		return cmp.Or(m.GetFrom(), e.GetNode()), m.GetTo()
	}
	if t := e.GetNetTrace(); t.GetFault() != "" || t.GetRouter() != "" {
		return t.GetFrom(), t.GetTo()
	}
	return "", ""
}

func describeDrop(e record.Event) string {
	from, to := dropEnds(e)
	m, t := e.GetDropped(), e.GetNetTrace()
	if drop, ok := event.DropOf(t); ok {
		return drop.String()
	}
	what := cmp.Or(t.GetProtocol(), phrase.Shorten(m.GetText()), "a message")
	return fmt.Sprintf("%s → %s: %s (%s)", from, to, what, cmp.Or(t.GetFault(), m.GetFault(), m.GetReason()))
}
