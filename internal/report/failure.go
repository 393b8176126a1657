package report

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// pageFailure tells the scripts of the HTML report about the first failure of a run, so that the
// page opens at that time and highlights the evidence. Times are microseconds.
type pageFailure struct {
	// At is when the failure became visible. From is when its step or its evidence began.
	At   int64 `json:"at"`
	From int64 `json:"from"`
	// Changed is the time of the application's last change, if the failure is a condition that
	// never became true. The page then opens at that time.
	Changed *int64 `json:"changed"`
	// Lost is when an acknowledged value can have been lost. If it is set, the page opens there.
	Lost *int64 `json:"lost,omitempty"`
	// Subject is the command or metric that a failed rule (a check over the state of all peers) has
	// polled. Members is set if the failure is about group membership.
	Subject string `json:"subject,omitempty"`
	Members bool   `json:"members"`
	// Step is the index of the failed step, or -1. Line is the line of the step or the invariant.
	Step int `json:"step"`
	Line int `json:"line"`
	// Peers are those at which it happened.
	Peers []string `json:"peers"`
	// Operations, Messages and Events are the evidence.
	Operations []pageOperation `json:"operations"`
	Messages   []string        `json:"messages"`
	Events     []eventID       `json:"events"`
}

type eventID struct {
	Node string `json:"n"`
	Seq  uint64 `json:"seq"`
	At   int64  `json:"t"` // needed because Seq starts again when a peer restarts
}

// headlineOf says what happened in a failure, and at which peers if its error does not name them.
func headlineOf(s record.Step) string {
	const peersShown = 5
	what := cmp.Or(s.Err, s.Text)
	named := func(peer string) bool { return strings.Contains(what, peer) }
	if len(s.Peers) == 0 || slices.ContainsFunc(s.Peers, named) {
		return what
	}
	return phrase.JoinFirst(s.Peers, peersShown, ", ") + ": " + what
}

// failureOf returns the first failure of a run, or nil if nothing has failed.
func failureOf(r *record.Run) *pageFailure {
	failures := r.Failures()
	if len(failures) == 0 {
		return nil
	}
	first := failures[0]
	same := func(s record.Step) bool {
		return s.Status == record.Failed &&
			s.File == first.File && s.Line == first.Line && s.Text == first.Text && s.Start == first.Start
	}
	f := &pageFailure{
		At: (first.Start + first.Duration).Microseconds(), From: first.Start.Microseconds(),
		Step: slices.IndexFunc(r.Steps, same), Line: first.Line, Peers: phrase.Each(first.Peers, shortText),
	}
	e := cmp.Or(first.Evidence, &record.Evidence{})
	f.Messages, f.Subject, f.Members = e.Messages, shortText(e.Subject), first.AboutMembers
	if first.LastChange != nil {
		f.Changed = new(first.Focus().Microseconds())
	}
	if first.LostAt != 0 {
		f.Lost = new(first.LostAt.Microseconds())
	}
	// A rule's step ends only once the violation is confirmed. Use the earlier moment at which it
	// occurred.
	if e.Subject != "" && first.Moment > 0 {
		f.At = first.Moment.Microseconds()
		f.From = f.At
	}
	// Evidence with Peers comes from a rule about states. Its events are merely the latest ones,
	// and must not change the time of the failure.
	if len(e.Peers) == 0 {
		f.addProof(e.Events)
	}
	f.addOperations(e.Operations)
	return f
}

// addProof adds the events that prove a violation. The check runs later than they happen, so the
// last event gives the time of the failure.
func (f *pageFailure) addProof(proof []record.Event) {
	if len(proof) == 0 {
		return
	}
	f.Events = phrase.Each(proof, func(e record.Event) eventID {
		return eventID{shortText(e.GetNode()), e.GetSeq(), e.At.Microseconds()}
	})
	times := phrase.Each(f.Events, func(e eventID) int64 { return e.At })
	f.From, f.At = slices.Min(times), slices.Max(times)
}

// addOperations adds the operations that prove a violation, and makes the failure span their times.
func (f *pageFailure) addOperations(ops []record.Operation) {
	if len(ops) == 0 {
		return
	}
	f.Operations = phrase.Each(ops, operationOf)
	f.From, f.At = ops[0].Start.Microseconds(), 0
	for _, o := range ops {
		f.From, f.At = min(f.From, o.Start.Microseconds()), max(f.At, o.Start.Microseconds(), o.End.Microseconds())
	}
}

// focus returns the time at which the page opens: that of the failure, or the end of the run if f
// is nil. A page that must omit data keeps what is nearest to this time.
func (f *pageFailure) focus(r *record.Run) time.Duration {
	if f == nil {
		return r.Duration
	}
	return time.Duration(*cmp.Or(f.Lost, f.Changed, &f.At)) * time.Microsecond
}
