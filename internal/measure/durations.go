package measure

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// Durations returns the times from some events to others, at the peer of the end. The texts of the marks
// are their IDs. If starts and ends share IDs, they pair by these, and otherwise by their order.
func Durations(s Scope, starts, ends []Mark) record.Measure {
	p := pairing{Scope: s, starts: starts, ends: group(ends, peerOf), own: group(starts, peerOf)}
	if byID := group(starts, textOf); shareIDs(byID, ends) {
		p.pairByID(byID)
	} else {
		p.pairByOrder()
	}
	samples := slices.DeleteFunc(p.samples, func(v record.Sample) bool { return v.From < s.Since })
	slices.SortStableFunc(samples, func(a, b record.Sample) int { return cmp.Compare(a.To, b.To) })
	m := New(s.Name, record.Nanoseconds, samples)
	if len(samples) == 0 {
		m.Why = cmp.Or(s.whyNoStart("", starts, starts), p.whyNoEnd())
	} else {
		m.Gaps = append(Lacking(p.receivers(), samples), p.gaps...)
	}
	return m
}

// pairing is the state of Durations.
type pairing struct {
	Scope
	starts    []Mark
	own, ends map[string][]Mark // by peer
	// crosses is set if a duration has ended at another peer than it began.
	crosses bool
	samples []record.Sample
	gaps    gaps
}

// shareIDs reports whether ends have the IDs of earlier starts. They do not if the measure goes from the
// arrival of one message to the sending of the next.
func shareIDs(starts map[string][]Mark, ends []Mark) bool {
	after, before := 0, 0
	for _, end := range ends {
		switch same := starts[end.Text]; {
		case end.Text == "" || len(same) == 0:
		case same[0].At <= end.At:
			after++
		default:
			before++
		}
	}
	return after > before
}

// pairByID pairs each end with the starts of its ID. It prefers those of its own peer, since all peers may
// use the same IDs for their requests.
func (p *pairing) pairByID(byID map[string][]Mark) {
	own, reached := group(p.starts, keyAtOf), map[keyAt]int{}
	keyless, repeated := 0, 0
	for _, name := range p.Peers {
		ends := group(p.ends[name], textOf)
		keyless += len(since(ends[""], p.Since))
		for _, end := range p.ends[name] {
			same := ends[end.Text]
			if delete(ends, end.Text); len(same) == 0 || end.Text == "" {
				continue
			}
			starts, asker, skew := own[keyAtOf(end)], name, time.Duration(0)
			if len(starts) == 0 || starts[0].At > end.At {
				starts, asker, skew = byID[end.Text], "", record.Skew
			}
			if len(starts) == 1 {
				skew = earliest
			}
			pairs := pairRepeated(starts, same, skew)
			if len(pairs) == 0 {
				continue
			}
			for _, v := range pairs {
				p.add(v, end.Text)
			}
			reached[keyAt{asker, end.Text}]++
			if first := pairs[0]; first.start.At >= p.Since {
				repeated += len(since(same, first.end.At)) - len(pairs)
			}
		}
	}
	p.noteUnanswered(reached)
	p.gaps.note(record.Unmeasured, "repeated", repeated, "no value for %d of the %s events, which repeat an id at their peer", p.To)
	p.gaps.note(record.Unmeasured, "ends", keyless, "no value for %d of the %s events, which have no id", p.To)
}

// noteUnanswered counts the IDs that have no duration, or fewer than others. reached has the number of peers
// with a duration for each start. Its peer is "" for a start at another peer.
func (p *pairing) noteUnanswered(reached map[keyAt]int) {
	all, ids := group(since(p.starts, p.Since), keyAtOf), map[int]int{} // by the number of peers
	most := 0
	for key := range all {
		peers := reached[key] + reached[keyAt{key: key.key}]
		ids[peers]++
		most = max(most, peers)
	}
	open := ids[0]
	if most > 0 {
		const text = "%d of the %d ids of %s events have a value at fewer than %d peers, unlike the others"
		p.gaps.note(record.Unmeasured, "fewer", len(all)-open-ids[most], text, len(all), p.From, most)
	}
	p.gaps.note(record.Unmeasured, "starts", open, "no value for %d of the %d ids of %s events", len(all), p.From)
}

// pairByOrder pairs the ends of each peer with its own starts. A peer without starts, such as one that only
// receives, uses those of all peers.
func (p *pairing) pairByOrder() {
	unused := 0
	for _, name := range p.Peers {
		starts, skew := p.own[name], time.Duration(0)
		if len(starts) == 0 {
			starts, skew = p.starts, record.Skew
		}
		pairs := pairRepeated(starts, p.ends[name], skew)
		// If overlapped starts get ends of their own, they were no repetitions.
		if queued := pairQueued(starts, p.ends[name], skew); len(queued) > len(pairs) && !p.Bursts {
			pairs = queued
		}
		if len(pairs) > 0 {
			unused += len(since(starts, p.Since))
		}
		for _, v := range pairs {
			if p.add(v, ""); v.start.At >= p.Since {
				unused--
			}
		}
	}
	const text = "no value for %d of the %s events: they pair by their order, since they share no id with the %s events"
	p.gaps.note(record.Unmeasured, "starts", unused, text, p.From, p.To)
}

// pair is a start with its end.
type pair struct{ start, end Mark }

// pairRepeated pairs each end with the first start since the previous end, so further starts count as
// repetitions. An end may come up to skew before its start.
func pairRepeated(starts, ends []Mark, skew time.Duration) (out []pair) {
	for _, end := range ends {
		if len(starts) > 0 && starts[0].At <= end.At+skew {
			out = append(out, pair{starts[0], end})
			starts = since(starts[1:], end.At-skew)
		}
	}
	return out
}

// pairQueued pairs each end with the oldest start that has no end yet.
func pairQueued(starts, ends []Mark, skew time.Duration) (out []pair) {
	for _, end := range ends {
		if len(starts) > 0 && starts[0].At <= end.At+skew {
			out, starts = append(out, pair{starts[0], end}), starts[1:]
		}
	}
	return out
}

func (p *pairing) add(v pair, id string) {
	sample := record.Lasting(v.end.Peer, min(v.start.At, v.end.At), v.end.At)
	sample.Key = id
	p.samples, p.crosses = append(p.samples, sample), p.crosses || v.start.Peer != v.end.Peer
}

// receivers returns the peers that should have a value. Unless the suite has named it, a lone sender to
// others is not one of them.
func (p *pairing) receivers() []string {
	if sender := p.starts[0].Peer; p.crosses && !p.Chosen && len(p.own) == 1 && len(p.ends[sender]) == 0 {
		return phrase.Without(p.Peers, []string{sender})
	}
	return p.Peers
}

func (p *pairing) whyNoEnd() string {
	where := ""
	if p.Chosen {
		where = " at " + phrase.JoinFirst(p.Peers, namesShown, ", ")
	}
	if !slices.ContainsFunc(p.Peers, func(name string) bool { return len(p.ends[name]) > 0 }) {
		return noSuch(p.To) + where
	}
	return fmt.Sprintf("no %s event followed any %s event%s", p.To, p.From, where)
}
