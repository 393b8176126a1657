package record

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// This file reconstructs the faults of a run from its events. Each peer logs an event when a fault
// rule, such as "loss 10%", starts or ends there. Two such events make a Fault. The Faults of the
// same rule at all peers make an Episode. A period in which a peer was down is an Episode too. A
// "life" is one process of a peer, from its start to its exit.

// Fault is a fault at one process of a peer. Each peer logs a fault by itself.
type Fault struct {
	Peer, Rule string
	From, To   time.Duration
	// Over is set if the fault was healed or this process exited. After a restart, the episode can
	// continue with another Fault.
	Over bool

	fields *eventv1.Fault
	life   int
	// healed is set if an event has ended the fault, as opposed to the exit of its process.
	healed bool
}

// findFaults pairs the start and end events of faults, and stores the result in h.faults.
func (h *History) findFaults() {
	type rule struct {
		processKey
		text string
	}
	active := map[rule]int{} // indexes in h.faults
	for _, e := range h.Events {
		f := e.GetFault()
		if f == nil {
			continue
		}
		life := e.Life
		r := rule{processKey{e.GetNode(), life}, f.GetRule()}
		i, wasActive := active[r]
		switch {
		case f.GetActive() && !wasActive:
			fault := Fault{Peer: r.peer, Rule: r.text, From: e.At, To: h.End, fields: f, life: life}
			if lives := h.Lives[r.peer]; life < len(lives) {
				fault.To, fault.Over = lives[life].To, lives[life].Ended()
			}
			active[r] = len(h.faults)
			h.faults = append(h.faults, fault)
		case !f.GetActive() && wasActive:
			h.faults[i].To, h.faults[i].Over, h.faults[i].healed = e.At, true, true
			delete(active, r)
		}
	}
}

// The kinds of episodes in which a peer is down.
const (
	Kill  = "kill"
	Stop  = "stop"
	Quit  = "quit"
	Death = "death"
)

// Episode is a fault from its start to its end, at all peers that it affected.
type Episode struct {
	// Kind is the kind of a fault event, or Kill, Stop, Quit or Death.
	Kind string
	// Text is the fault without its ID and length, such as "loss 10%" or "kill alice".
	Text string
	// How says in which way a peer was killed, such as "power cut".
	How string
	// Network is the rule of a network fault as it was first set, without its ID. For all other
	// faults, its Kind is empty.
	Network network.Fault
	// Sides are the groups of peers that the fault names. With OneWay, the fault affects only the
	// traffic that the first group sends.
	Sides  [][]string
	OneWay bool
	// Only lists the peers that had the rule, if the rule names no peers and some running peers did
	// not have it.
	Only []string
	// Down is the peer that was down, or "" for other faults.
	Down     string
	From, To time.Duration
	// Over is set if it has ended. Otherwise, To is the end of the history.
	Over bool
	// Due is when it ends by itself, or 0.
	Due time.Duration
	// At has the fault at each process that logged it.
	At []Fault
}

// During reports whether the episode overlaps a stretch of time.
func (e Episode) During(from, to time.Duration) bool { return e.From <= to && from <= e.To }

// SilentKill begins Life.Kill and Episode.How if other peers did not see the connections close.
const SilentKill = "silent"

// IsSilentKill reports whether the episode began with a silent kill.
func (e Episode) IsSilentKill() bool { return strings.HasPrefix(e.How, SilentKill) }

// Episodes returns the faults in the order of their starts. Equal faults are one episode if they
// overlap in time, or if only a restart lies between them. A peer that has exited counts as down
// until it is ready again. All other code gets its faults from here, and does not interpret their
// events itself.
func (h *History) Episodes() (out Faults) {
	latest := map[string]int{} // indexes in out, by text
	for _, f := range h.faults {
		one := episodeOf(f)
		i, known := latest[one.Text]
		if !known || f.From > out[i].To && !h.continuesAfterRestart(out[i], f) {
			latest[one.Text] = len(out)
			out = append(out, one)
			continue
		}
		e := &out[i]
		e.To = max(e.To, f.To)
		e.Over = e.Over && f.Over
		e.Due = max(e.Due, one.Due)
		e.At = append(e.At, f)
	}
	for i, e := range out {
		out[i].Only = h.affectedSubset(e)
		// Expand ranges of names, such as n1..n5.
		for n, side := range e.Sides {
			out[i].Sides[n] = network.WithoutRanges(side, h.Peers)
		}
	}
	out = append(out, h.outages()...)
	// A peer exits before it moves to another address, which is also an episode. Both may have the
	// same time, so sort the move last. All other kinds have rank 0.
	rank := map[string]int{event.Move: 1}
	slices.SortStableFunc(out, func(a, b Episode) int { return cmp.Or(cmp.Compare(a.From, b.From), rank[a.Kind]-rank[b.Kind]) })
	return out
}

// ShownEpisodes is like Episodes, but dates a stop from its signal, because a program can lose data
// while it shuts down. Checks must use Episodes, or the stop would excuse a peer that still runs.
func (h *History) ShownEpisodes() Faults {
	out := h.Episodes()
	for i, e := range out {
		if e.Kind != Stop {
			continue
		}
		for _, l := range h.Lives[e.Down] {
			if l.To == e.From && l.Stopping > 0 {
				out[i].From = l.Stopping
			}
		}
	}
	for _, peer := range h.Peers {
		for _, l := range h.Lives[peer] {
			if !l.Ended() && 0 < l.Stopping && l.Stopping <= h.End { // it is still shutting down
				out = append(out, Episode{Kind: Stop, Text: Stop + " " + peer, Down: peer, From: l.Stopping, To: h.End})
			}
		}
	}
	slices.SortStableFunc(out, func(a, b Episode) int { return cmp.Compare(a.From, b.From) })
	return out
}

// episodeOf returns an episode that consists of a single fault.
func episodeOf(f Fault) Episode {
	fields := event.CompleteFault(f.fields)
	e := Episode{
		Kind: fields.GetKind(), Text: f.Rule, Network: event.RuleOf(fields), OneWay: fields.GetOneWay(),
		From: f.From, To: f.To, Over: f.Over, At: []Fault{f},
	}
	for _, side := range fields.GetSides() {
		e.Sides = append(e.Sides, side.GetNames())
	}
	if e.Network.Kind != "" {
		e.Network.ID = ""
		lasting := e.Network
		lasting.For = 0 // a restarted peer gets the rule for the remaining time
		e.Text = lasting.String()
	}
	if e.Network.For > 0 {
		e.Due = f.From + e.Network.For
	}
	return e
}

// affectedSubset returns the peers that had the fault, if its rule names no peers and some running
// peer did not have it. Otherwise it returns nil.
func (h *History) affectedSubset(e Episode) []string {
	if len(e.Sides) > 0 {
		return nil
	}
	peers := phrase.Each(e.At, func(f Fault) string { return f.Peer })
	slices.Sort(peers)
	peers = slices.Compact(peers)
	for _, peer := range h.Peers {
		_, has := slices.BinarySearch(peers, peer)
		if l, running := h.LifeAt(peer, e.From); !has && running && l.readyTime() <= e.From {
			return peers
		}
	}
	return nil
}

// continuesAfterRestart reports whether f continues the episode e: the peer had the fault until its
// previous process exited, and got it again as soon as it had restarted.
func (h *History) continuesAfterRestart(e Episode, f Fault) bool {
	const soon = time.Second
	lives := h.Lives[f.Peer]
	soonAfterRestart := f.life > 0 && f.life < len(lives) && f.From < lives[f.life].readyTime()+soon
	endedByExit := func(old Fault) bool { return old.Peer == f.Peer && old.life == f.life-1 && !old.healed }
	return soonAfterRestart && slices.ContainsFunc(e.At, endedByExit)
}

// readyTime returns when the process began to take commands. Older records lack that time, so it is
// then the start. For a process that was killed while it started, it is the end.
func (l Life) readyTime() time.Duration {
	if l.neverReady() {
		return l.To
	}
	return max(l.From, l.Ready)
}

// UpDuring reports whether the process was up for the whole interval, and so was expected to
// answer. A frozen or partitioned process counts as up.
func (l Life) UpDuring(from, to time.Duration) bool {
	// Ready is 0 for a process that is not ready. But in virtual time, the first one can be ready
	// at time 0.
	ready := l.Ready > 0 || l.From == 0 && l.State != Starting
	return ready && l.Ready <= from && to <= l.To
}

func (l Life) neverReady() bool { return l.Interrupted == "start" && l.Ready == 0 }

// outages returns an episode for each time that a peer was down.
func (h *History) outages() (out []Episode) {
	kinds := map[string]string{"kill": Kill, "stop": Stop, "quit": Quit, "died": Death}
	for _, peer := range h.Peers {
		lives := h.Lives[peer]
		for i, l := range lives {
			e := Episode{Kind: kinds[l.End], Text: l.End + " " + peer, How: l.Kill, Down: peer, From: l.To, To: h.End}
			switch {
			case e.Kind == "": // the life has not ended in one of these ways
				continue
			case e.Kind == Death:
				e.Text = "death of " + peer
			case l.Interrupted != "":
				e.How += ", during its " + l.Interrupted
			}
			e.Over = i+1 < len(lives) && lives[i+1].State != Starting
			if e.Over {
				e.To = lives[i+1].readyTime()
			}
			out = append(out, e)
		}
	}
	return out
}
