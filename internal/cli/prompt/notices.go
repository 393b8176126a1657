package prompt

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// This file shows notices between the lines of a prompt: what peers print, the events of
// applications, and changes of membership. It batches them, and merges similar ones into one line.

const (
	// noticeBatchDelay is how long a notice waits for similar ones, with which it can share a line.
	noticeBatchDelay = 100 * time.Millisecond
	// maxNoticesShown limits the lines of one batch.
	maxNoticesShown = 20
)

// noticeQueue holds the notices that the prompt has not shown yet.
type noticeQueue struct {
	items []notice
	since time.Time // when the first item arrived
	// memberStates has the last state that each process reported for each member, except "suspect".
	// Its key is the reporting process and the member. It keeps a state from being announced twice.
	memberStates map[[2]string]app.State
	limiter      eventLimiter
	suspended    bool // whether another program has the terminal
}

// notice is a line of output or an event of some peers, or a change in their view of members.
type notice struct {
	At    time.Duration `json:"at_ns"`
	Peers []string      `json:"peers"`
	Text  string        `json:"news"`
	// members are those whose state has changed. Their names follow Text, as in "lost bob".
	members []string
}

// memberStateTexts has the texts for the states of members.
var memberStateTexts = map[app.State]string{app.Alive: "found ", app.Lost: "lost ", app.Left: "got a leave message from "}

// queueNotice turns an event into a notice, if it is worth showing. Nothing is queued unless the
// prompt is reading lines (p.open), but the states of members are always tracked. The caller holds
// mu.
func (p *Prompt) queueNotice(e record.Event) {
	n, peer := &p.notices, e.GetNode()
	if n.memberStates == nil {
		n.memberStates = map[[2]string]app.State{}
	}
	item := notice{At: e.At, Peers: []string{peer}}
	if e.GetFault() != nil {
		if p.open {
			p.refreshFaults()
		}
		return
	}
	if custom := e.GetCustom(); custom != nil {
		if !p.open || !n.limiter.admit(e) {
			return
		}
		item.Text = event.Line(e.Event)
	} else if shown := e.GetShown(); shown != nil {
		// The peer has printed a line for its user. Skip "presence" lines, which repeat the
		// membership events below, and the echo of the peer's own chat message.
		if item.Text = shown.GetText(); shown.GetView() == "presence" || strings.HasPrefix(item.Text, "<"+peer+"> ") {
			return
		}
	} else {
		member, state := record.MemberOf(e.Event)
		key := [2]string{fmt.Sprint(peer, e.Life), member.GetPeer()}
		if memberStateTexts[state] == "" || member.GetPeer() == peer || n.memberStates[key] == state {
			return
		}
		n.memberStates[key] = state
		item.Text, item.members = memberStateTexts[state], []string{member.GetPeer()}
	}
	if !p.open {
		return
	}
	if len(n.items) == 0 {
		n.since = time.Now()
	}
	n.items = append(n.items, item)
}

// refreshFaults updates the list of active faults, which the prompt text counts.
func (p *Prompt) refreshFaults() {
	run := p.runner.Record()
	faults := p.tracker.onlyFaults(run).FaultsBefore(run.Duration).Rules()
	p.faults.Store(&faults)
}

// flushNotices prints the queued notices if the oldest has waited at least this long. The caller
// holds mu.
func (p *Prompt) flushNotices(wait time.Duration) {
	if p.notices.suspended {
		return
	}
	sums := p.notices.limiter.summarizeHidden(wait == 0)
	if len(sums) == 0 && (len(p.notices.items) == 0 || time.Since(p.notices.since) < wait) {
		return
	}
	var lines []string
	for _, i := range append(mergeNotices(p.notices.items), sums...) {
		if p.cfg.JSON {
			p.writeJSON(i)
		} else {
			lines = append(lines, fmt.Sprintf("%6.1fs  %s | %s", i.At.Seconds(), strings.Join(i.Peers, " "), i.Text))
		}
	}
	p.notices.items = nil
	answer := p.result
	p.result = nil // notices are not part of a line's result
	p.print(phrase.FirstLines(lines, maxNoticesShown)...)
	p.result = answer
}

// mergeNotices first merges the notices of one peer about several members, and then the identical
// notices of several peers.
func mergeNotices(items []notice) []notice {
	var perPeer, out []notice
	for _, i := range items {
		at := slices.IndexFunc(perPeer, func(o notice) bool {
			return i.members != nil && o.Text == i.Text && o.Peers[0] == i.Peers[0]
		})
		if at < 0 {
			perPeer = append(perPeer, i)
		} else {
			perPeer[at].members = append(perPeer[at].members, i.members...)
		}
	}
	for _, i := range perPeer {
		slices.Sort(i.members)
		i.Text += phrase.List(i.members)
		at := slices.IndexFunc(out, func(o notice) bool { return o.Text == i.Text && !slices.Contains(o.Peers, i.Peers[0]) })
		if at < 0 {
			out = append(out, i)
		} else {
			out[at].Peers = append(out[at].Peers, i.Peers...)
			slices.Sort(out[at].Peers)
		}
	}
	return out
}
