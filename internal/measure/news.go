package measure

import (
	"cmp"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/record"
)

// This file finds out, from the events of a run, how fast information spread: when each peer
// learned that a member had joined, left or was lost, or received a broadcast message.

// News is something that spread among the peers: a change of a member, or a message for several
// peers.
type News struct {
	// Kind names the events by which peers learned it: "joined", "left", "lost" or "message".
	Kind string
	// Peer is the member or the sender. Text is the text of a message.
	Peer, Text string
	// Cause is when the process of a lost member ended, or when a message was sent. It is nil if
	// unknown.
	Cause *time.Duration
	// Knew has a sample for each peer that learned it, in the order of time. Its value is the time
	// since the first peer did.
	Knew []record.Sample
	// Due is the size of its audience: the number of peers that could have learned it.
	Due int
}

// Until returns how long it took until the given fraction of the Due peers knew. It returns Never
// if too few learned it.
func (n News) Until(share float64) record.Number {
	if r := rank(share, n.Due); r <= len(n.Knew) {
		return n.Knew[r-1].Value
	}
	return record.Never
}

// NewsOf returns the news about members, and then the messages. events are those of the run, in the
// order of time.
func NewsOf(r *record.Run, events []record.Event) []News {
	var all []News
	if !WithoutMembership(r) {
		all = memberNews(events, newUptimes(r))
	}
	all = append(all, messageNews(events)...)
	for _, n := range all {
		for i, s := range n.Knew {
			// So far, a sample has only its peer and To, when that peer learned the news.
			n.Knew[i] = record.DurationSample(s.Peer, n.Knew[0].To, s.To)
		}
	}
	return all
}

// WithoutMembership reports whether the peers of a run had the profile none. Each of them then logs
// only that it has joined or left itself.
func WithoutMembership(r *record.Run) bool { return r.Gossip.Profile == "none" }

// pendingNews is news whose events are still being read.
type pendingNews struct {
	News
	informed map[string]bool
	dropped  int
}

// wasSent reports whether the "sent" event of a message has been read.
func (news *pendingNews) wasSent() bool { return news.Cause != nil }

func (news *pendingNews) addReceiver(e record.Event) {
	if news.informed == nil {
		news.informed = map[string]bool{}
	}
	if !news.informed[e.GetNode()] {
		news.informed[e.GetNode()] = true
		news.Knew = append(news.Knew, record.Sample{Peer: e.GetNode(), To: e.At})
	}
}

// memberNews groups the events about members into pieces of news, and returns those that several
// peers could learn. An event begins a new piece if its peer has already reported the same change,
// or if no peer has reported that change for 30 s.
func memberNews(events []record.Event, up uptimes) (out []News) {
	const quiet = 30 * time.Second
	var all []*pendingNews
	type change struct{ kind, member string }
	latest := map[change]*pendingNews{}
	for _, e := range events {
		member := cmp.Or(e.GetJoined(), e.GetLeft(), e.GetLost())
		if member == nil {
			continue
		}
		key := change{kind: event.Kind(e.Event), member: member.GetPeer()}
		news := latest[key]
		if news == nil || news.informed[e.GetNode()] || e.At-news.Knew[len(news.Knew)-1].To > quiet {
			news = &pendingNews{News: News{Kind: key.kind, Peer: key.member}}
			latest[key] = news
			all = append(all, news)
		}
		news.addReceiver(e)
	}
	for _, news := range all {
		if n := news.amongRunning(up); len(n.Knew) > 0 && n.Due > 1 {
			out = append(out, n)
		}
	}
	return out
}

// amongRunning sets Due and Cause of news about a member. Only peers that were running when the
// first peer learned it count. A member that has left or was lost does not count itself.
func (n News) amongRunning(up uptimes) News {
	start, gone := n.Knew[0].To, n.Kind != "joined"
	n.Knew = slices.DeleteFunc(n.Knew, func(s record.Sample) bool {
		return !up.runs(s.Peer, start) || gone && s.Peer == n.Peer
	})
	n.Due = up.count(start)
	if gone && up.runs(n.Peer, start) {
		n.Due--
	}
	for _, l := range up.lives[n.Peer] {
		if n.Kind == "lost" && l.Ended() && l.To <= start {
			n.Cause = &l.To
		}
	}
	return n
}

// messageNews returns the messages that were sent to several peers.
func messageNews(events []record.Event) (out []News) {
	var all []*pendingNews
	// A message without an ID is recognized by its sender and its text.
	type messageKey struct{ app, id, from, text string }
	latest := map[messageKey]*pendingNews{}
	for _, e := range events {
		m := cmp.Or(e.GetSent(), e.GetMessage(), e.GetDropped())
		if m == nil {
			continue
		}
		key := messageKey{app: m.GetApp(), id: m.GetId()}
		if m.GetId() == "" {
			key.from, key.text = m.GetFrom(), m.GetText()
		}
		news := latest[key]
		sentAgain := news != nil && news.wasSent() && e.GetSent() != nil
		if news == nil || sentAgain {
			news = &pendingNews{News: News{Kind: "message", Peer: m.GetFrom(), Text: m.GetText()}}
			latest[key] = news
			all = append(all, news)
		}
		switch {
		case e.GetDropped() != nil:
			news.dropped++
		case e.GetMessage() != nil:
			news.addReceiver(e)
		// The remaining events are "sent". This one has a single receiver.
		case len(m.GetReceivers()) == 0 && m.GetTo() != "":
			news.Cause, news.Due = new(e.At), 1
		default: // a broadcast; Due is 0 if its receivers are not listed
			news.Cause, news.Due = new(e.At), len(m.GetReceivers())
		}
	}
	for _, news := range all {
		forSeveralPeers := news.Due != 1 && len(news.Knew)+news.dropped >= 2
		if news.wasSent() && forSeveralPeers {
			news.Due = max(news.Due, len(news.Knew))
			out = append(out, news.News)
		}
	}
	return out
}

// uptimes says when the peers of a run were running.
type uptimes struct {
	// lives has the processes of each peer, in the order of time. A restart begins a new one.
	lives        map[string][]record.Life
	starts, ends []time.Duration // of all lives, sorted
}

// newUptimes takes a peer without recorded lives to be always running.
func newUptimes(r *record.Run) uptimes {
	recorded := map[string][]record.Life{}
	for _, l := range r.Lives {
		recorded[l.Peer] = append(recorded[l.Peer], l)
	}
	u := uptimes{lives: map[string][]record.Life{}}
	for _, peer := range r.Peers {
		u.lives[peer] = recorded[peer]
		if recorded[peer] == nil {
			u.lives[peer] = []record.Life{{}}
		}
		for _, l := range u.lives[peer] {
			u.starts = append(u.starts, l.From)
			if l.Ended() {
				u.ends = append(u.ends, l.To)
			}
		}
	}
	slices.Sort(u.starts)
	slices.Sort(u.ends)
	return u
}

func (u uptimes) runs(peer string, at time.Duration) bool {
	return slices.ContainsFunc(u.lives[peer], func(l record.Life) bool { return l.From <= at && (!l.Ended() || at <= l.To) })
}

// count returns how many peers were running.
func (u uptimes) count(at time.Duration) int {
	started, _ := slices.BinarySearch(u.starts, at+1)
	ended, _ := slices.BinarySearch(u.ends, at)
	return started - ended
}
