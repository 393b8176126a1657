package expect

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// This file explains why an expected message or data change never reached a peer. The field "via"
// of a message is empty if the application reported it. Otherwise, peerlab traced it, and the field
// says how it was sent.

// explainMissingMessage explains why a peer received too few messages. wanted selects the "sent"
// events of the expected messages. senders are the peers that may send them with the built-in chat
// application.
func (h *runHistory) explainMissingMessage(to string, senders []string, wanted func(sent *eventv1.Event) bool) []reason {
	arrived := map[string]bool{}
	for _, e := range h.Of[to] {
		if m := e.GetMessage(); m != nil {
			arrived[m.GetApp()+" "+m.GetId()] = true
		}
	}
	// Count the wanted messages that did arrive, and those that the peer sent itself.
	delivered, fromItself := 0, 0
	for _, from := range h.Peers {
		for _, e := range slices.Backward(h.Of[from]) {
			m := e.GetSent()
			switch {
			case m == nil || !wanted(e.Event):
			case m.GetVia() != "" && m.GetTo() != "" && m.GetTo() != to: // a traced message for another peer
			case from == to:
				fromItself++
			case !arrived[m.GetApp()+" "+m.GetId()]:
				return []reason{h.explainUndelivered(e, to)}
			default:
				delivered++
			}
		}
	}
	switch {
	case fromItself > 0:
		return []reason{fact("%s sent the message, and no peer receives its own messages", to)}
	case delivered > 0:
		return []reason{fact("the other peers sent only %s", phrase.Counted(delivered, "such message"))}
	}
	// Look only at the chat, because other applications do not log every message.
	lastChat := lastEvent(h.Events, func(e record.Event) bool {
		return e.GetSent().GetApp() == "chat" && slices.Contains(senders, e.GetNode())
	})
	who := "no peer sent such a message"
	if len(senders) == 1 {
		who = senders[0] + " sent no such message"
	}
	switch {
	case lastChat.Event != nil:
		return []reason{fact("%s; the last one was %s", who, quoted(lastChat.GetSent().GetText()))}
	case len(senders) == 1 && slices.Contains(h.Peers, senders[0]):
		return []reason{fact("%s sent no chat message", senders[0])}
	}
	return nil
}

func quoted(text string) string { return strconv.Quote(phrase.Shorten(text)) }

// explainUndelivered explains why a message that was sent did not reach a peer.
func (h *runHistory) explainUndelivered(sent record.Event, to string) reason {
	from, m := sent.GetNode(), sent.GetSent()
	said := fact("%s sent the message at %s", from, runTime(sent.At))
	dropped := h.explainDrop(sent, to)
	// A message with "via" was traced by peerlab, so the recorded drop is certainly the cause.
	if m.GetVia() != "" && dropped.text != "" {
		return withCause(said, dropped)
	}
	// Programs that send via "node" never join a membership group, so joining late is no cause.
	if !h.isMemberAt(to, sent.At) && m.GetVia() != "node" {
		joined := lastEvent(h.Of[to], func(e record.Event) bool { return e.GetJoined().GetPeer() == to })
		return fact("%s, before %s joined at %s", said, to, runTime(joined.At))
	}
	if !slices.Contains(m.GetReceivers(), to) {
		why := h.explainStoppedApp(to, m.GetApp(), sent.At)
		if b := h.MembersAt(from, sent.At)[to]; b.State != app.Alive {
			why = withOptionalCause(describeMemberState(from, []string{to}, b), h.explainMemberState(from, to, b))
		}
		if why.text == "" {
			return fact("%s was not a recipient", to)
		}
		why.text = to + " was not a recipient: " + why.text
		return why
	}
	linkFault := h.explainLinkFault(linkTraffic{a: from, b: to, traffic: messages, from: sent.At, to: h.End})
	return withCause(said, cmp.Or(linkFault, dropped, h.explainStoppedApp(to, m.GetApp(), sent.At)))
}

// explainExit says why a peer is down at the time of the failure. It is empty if the peer runs.
func (h *runHistory) explainExit(peer string) reason {
	if _, running := h.LifeAt(peer, h.End); running {
		return reason{}
	}
	return h.explainAbsence(peer, h.End)
}

// explainDrop looks for an event that records the loss of the message on its way to a peer.
func (h *runHistory) explainDrop(sent record.Event, to string) reason {
	for _, e := range slices.Concat(h.Of[sent.GetNode()], h.Of[to]) {
		m, want := e.GetDropped(), sent.GetSent()
		switch {
		case m == nil || m.GetId() != want.GetId() || m.GetVia() != want.GetVia() || m.GetTo() != to:
		case m.GetFault() != "":
			return fact("the fault %q dropped the message at %s", m.GetFault(), runTime(e.At))
		default:
			return fact("%s dropped the message at %s: %s", e.GetNode(), runTime(e.At), m.GetReason())
		}
	}
	return reason{}
}

// explainStoppedApp explains that an application was not running at a peer, if the commands of the run
// show that.
func (h *runHistory) explainStoppedApp(peer, application string, t time.Duration) reason {
	notRunning := fact("the %s was not running at %s", application, peer)
	life, _ := h.LifeAt(peer, t)
	stepwise := false
	for _, e := range slices.Backward(h.Of[peer]) {
		c := e.GetCommand()
		if e.At < life.From || e.At > t || !c.GetOk() {
			continue
		}
		switch line := c.GetLine(); {
		case line == "init", strings.HasPrefix(line, "init "), line == application+" start":
			return reason{}
		case line == application+" stop", line == application+" leave":
			return notRunning
		case strings.HasPrefix(line, "member"): // joining step by step does not start applications
			stepwise = true
		}
	}
	if stepwise {
		return notRunning
	}
	return reason{}
}

// explainMissingData explains why a peer has not seen a change of a replicated key.
func (h *runHistory) explainMissingData(peer string, want Event) []reason {
	ofKey := withTestsOn(want, want.Kind, "app", "key").Matches
	wantedWrite, lastOfKey := h.lastWrite(want.Matches), h.lastWrite(ofKey)
	key := requiredValue(want, "key")
	switch {
	case wantedWrite.Event != nil: // explained below
	case key == "":
		return nil
	case lastOfKey.Event != nil:
		return []reason{fact("the last change to %s did not match: %s", quoted(key), describeChange(lastOfKey))}
	default:
		return []reason{fact("no peer changed %s", quoted(key))}
	}
	writer, seen := wantedWrite.GetNode(), lastEvent(h.Of[peer], func(e record.Event) bool { return ofKey(e.Event) }).GetData()
	// newer is the write of the value that the peer saw last. It may have overwritten the expected
	// one.
	newer := h.lastWrite(func(e *eventv1.Event) bool {
		return ofKey(e) && e.GetData().GetValue() == seen.GetValue() && e.GetNode() == seen.GetBy()
	})
	if newer.Event != nil && newer.At > wantedWrite.At {
		split := h.explainLinkFault(linkTraffic{
			a: writer, b: newer.GetNode(), traffic: gossip, from: wantedWrite.At, to: newer.At, both: "them",
		})
		return []reason{withOptionalCause(fact("%s, but later %s", describeChange(wantedWrite), describeChange(newer)), split)}
	}
	link := linkTraffic{a: writer, b: peer, traffic: gossip, from: wantedWrite.At, to: h.End}
	return []reason{withCause(describeChange(wantedWrite), cmp.Or(h.explainLinkFault(link), h.explainExit(writer)))}
}

// lastWrite returns the newest matching change, as recorded by the peer that made the change.
func (h *runHistory) lastWrite(match func(*eventv1.Event) bool) record.Event {
	return lastEvent(h.Events, func(e record.Event) bool { return e.GetData().GetBy() == e.GetNode() && match(e.Event) })
}

// describeChange describes a change of a key, such as "alice deleted it at 3.00 s".
func describeChange(e record.Event) reason {
	if e.GetData().GetDeleted() {
		return fact("%s deleted the key at %s", e.GetNode(), runTime(e.At))
	}
	return fact("%s set the key to %s at %s", e.GetNode(), quoted(e.GetData().GetValue()), runTime(e.At))
}
