package expect

import (
	"slices"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/record"
)

// This file explains a failed "expect event": an event is missing, or a forbidden one occurred.

// newStates maps the kinds of events about members to the member's new state.
var newStates = map[string]app.State{"joined": app.Alive, "recovered": app.Alive, "suspected": app.Suspect, "left": app.Left, "lost": app.Lost}

// explain returns the reasons why a peer logged too few matching events. If never is set, it
// explains instead why the peer logged one that the suite forbids.
func (e Event) explain(h *runHistory, peer string, never bool) []reason {
	want := e
	if never {
		return []reason{h.explainUnexpected(lastEvent(h.Of[peer], func(e record.Event) bool { return want.Matches(e.Event) }))}
	}
	state, member := newStates[want.Kind], requiredValue(want, "peer")
	got := slices.DeleteFunc(slices.Clone(h.Of[peer]), func(e record.Event) bool { return !want.Matches(e.Event) })
	switch {
	case !want.Count.TooFew(len(got)):
		return nil
	case !slices.Contains(h.members, peer) && (state != "" || slices.Contains([]string{"message", "shown", "data"}, want.Kind)):
		return []reason{h.explainAbsence(peer, h.End)}
	case state != "" && member != "":
		return h.explainMissingState(peer, []string{member}, state)
	case want.Kind == "message":
		return h.explainMissingMessage(peer, h.senders(want), withTestsOn(want, "sent", "app", "id", "from", "text", "seq", "via").Matches)
	case want.Kind == "data":
		return h.explainMissingData(peer, want)
	}
	return nil
}

// withTestsOn returns a predicate for another kind of event, which keeps only e's tests of the
// given fields.
func withTestsOn(e Event, kind string, fields ...string) Event {
	tests := slices.DeleteFunc(slices.Clone(e.Tests), func(t Test) bool { return !slices.Contains(fields, t.Field) })
	return Event{Kind: kind, Tests: tests, IgnoreTraced: e.IgnoreTraced}
}

// requiredValue returns the only accepted value of a field, or "" if several are accepted.
func requiredValue(e Event, field string) string {
	for _, t := range e.Tests {
		if t.Field == field && t.Op == "=" {
			return t.Want
		}
	}
	return ""
}

// explainUnexpected explains an event that should not have happened: a member changed its state, or a
// message that was sent earlier arrived late.
func (h *runHistory) explainUnexpected(e record.Event) reason {
	peer := e.GetNode()
	if about, _ := record.MemberOf(e.Event); about != nil {
		m := h.MembersAt(peer, e.At)[about.GetPeer()]
		return withCause(describeMemberState(peer, []string{about.GetPeer()}, m), h.explainMemberState(peer, about.GetPeer(), m))
	}
	const late = 100 * time.Millisecond
	m := e.GetMessage()
	sent := lastEvent(h.Of[m.GetFrom()], func(e record.Event) bool {
		return e.GetSent() != nil && e.GetSent().GetId() == m.GetId() && e.GetSent().GetApp() == m.GetApp()
	})
	if sent.Event == nil || e.At-sent.At < late {
		return reason{}
	}
	said := fact("%s sent the message at %s", m.GetFrom(), runTime(sent.At))
	return withCause(said, h.explainLinkFault(linkTraffic{m.GetFrom(), peer, messages, sent.At, e.At, ""}))
}

// senders returns the peers that may have sent the expected message with the built-in chat
// application. It returns nil if the message belongs to another application.
func (h *runHistory) senders(want Event) []string {
	if app := requiredValue(want, "app"); app != "" && app != "chat" {
		return nil
	}
	if from := requiredValue(want, "from"); from != "" {
		return []string{from}
	}
	return h.Peers
}
