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

const (
	// newsEvery is how long a prompt waits for more news, to show alike ones as one line.
	newsEvery = 100 * time.Millisecond
	// newsShown is the maximum number of lines of news that are shown at once.
	newsShown = 20
)

// news are the events that a prompt has not shown yet, and what it remembers of earlier ones.
type news struct {
	items []item
	since time.Time // when the first item arrived
	// beliefs has the last state of each member as each peer saw it, without suspicions.
	beliefs map[[2]string]app.State
	storms  storms
	held    bool // whether another program has the terminal
}

// item is something that a peer shows, or what it learns about a member.
type item struct {
	At    time.Duration `json:"at_ns"`
	Peers []string      `json:"peers"`
	Text  string        `json:"news"`
	about []string
}

// learned has the texts for the states of members.
var learned = map[app.State]string{app.Alive: "found ", app.Lost: "lost ", app.Left: "got a leave message from "}

// hear takes an event of a peer. The caller holds mu.
func (p *Prompt) hear(e record.Event) {
	n, peer := &p.news, e.GetNode()
	if n.beliefs == nil {
		n.beliefs = map[[2]string]app.State{}
	}
	found := item{At: e.At, Peers: []string{peer}}
	if e.GetFault() != nil {
		if p.open {
			p.seeFaults()
		}
		return
	}
	if own := e.GetCustom(); own != nil {
		if !p.open || !n.storms.admit(e) {
			return
		}
		found.Text = event.Line(e.Event)
	} else if shown := e.GetShown(); shown != nil {
		if found.Text = shown.GetText(); shown.GetView() == "presence" || strings.HasPrefix(found.Text, "<"+peer+"> ") {
			return // the events about members say the same, and the peer has just sent the message
		}
	} else {
		member, state := record.MemberOf(e.Event)
		key := [2]string{fmt.Sprint(peer, e.Life), member.GetPeer()}
		if learned[state] == "" || member.GetPeer() == peer || n.beliefs[key] == state {
			return
		}
		n.beliefs[key] = state
		found.Text, found.about = learned[state], []string{member.GetPeer()}
	}
	if !p.open {
		return
	}
	if len(n.items) == 0 {
		n.since = time.Now()
	}
	n.items = append(n.items, found)
}

// seeFaults updates the active faults.
func (p *Prompt) seeFaults() {
	run := p.place.Record()
	faults := p.seen.onlyFaults(run).FaultsBefore(run.Duration).Rules()
	p.faults.Store(&faults)
}

// tell shows the news if the oldest is older than wait. The caller holds mu.
func (p *Prompt) tell(wait time.Duration) {
	if p.news.held {
		return
	}
	sums := p.news.storms.sum(wait == 0)
	if len(sums) == 0 && (len(p.news.items) == 0 || time.Since(p.news.since) < wait) {
		return
	}
	var lines []string
	for _, i := range append(merge(p.news.items), sums...) {
		if p.cfg.JSON {
			p.write(i)
		} else {
			lines = append(lines, fmt.Sprintf("%6.1fs  %s | %s", i.At.Seconds(), strings.Join(i.Peers, " "), i.Text))
		}
	}
	p.news.items = nil
	answer := p.answer
	p.answer = nil // news are no part of it
	p.print(phrase.FirstLines(lines, newsShown)...)
	p.answer = answer
}

// merge joins what one peer has learned about several members, and then what several peers show.
func merge(items []item) []item {
	var perPeer, out []item
	for _, i := range items {
		at := slices.IndexFunc(perPeer, func(o item) bool { return i.about != nil && o.Text == i.Text && o.Peers[0] == i.Peers[0] })
		if at < 0 {
			perPeer = append(perPeer, i)
		} else {
			perPeer[at].about = append(perPeer[at].about, i.about...)
		}
	}
	for _, i := range perPeer {
		slices.Sort(i.about)
		i.Text += phrase.List(i.about)
		at := slices.IndexFunc(out, func(o item) bool { return o.Text == i.Text && !slices.Contains(o.Peers, i.Peers[0]) })
		if at < 0 {
			out = append(out, i)
		} else {
			out[at].Peers = append(out[at].Peers, i.Peers...)
			slices.Sort(out[at].Peers)
		}
	}
	return out
}
