package measure

import "slices"

// A suite may measure from sending a message to receiving one at the same peer, and mean the round
// trip. But the reply is a message with its own ID, so pairing events by ID would measure only the
// return path. This file detects that case. A "start" is the sending of a message, an "end" is an
// arrival, and the Text of either is the message's ID.

// findQuestions maps the arrival of each reply to the sending of the request that it answers. byID
// has the starts by ID. It returns nil unless the suite has named the peers to measure, and all
// that these receive looks like replies: at most one message from each other peer for each of their
// starts.
//
// This guess can take an unrelated message for a reply, but existing suites rely on it. A "measure"
// line with "within" or "at" states its meaning, and does not use the guess.
func (p *pairing) findQuestions(byID map[string][]Mark) map[Mark]Mark {
	if !p.Chosen {
		return nil
	}
	chosen, questions, receivers := setOf(p.Peers), map[Mark]Mark{}, p.receivers()
	senderOf := func(end Mark) string {
		if starts := byID[end.Text]; len(starts) > 0 {
			return starts[0].Peer
		}
		return ""
	}
	for _, name := range p.Peers {
		bySender := group(p.endsByPeer[name], senderOf)
		delete(bySender, "")
		for sender, ends := range bySender {
			// asked has the peer's messages that the sender has received, or may have.
			asked := slices.DeleteFunc(slices.Clone(p.startsByPeer[name]), func(start Mark) bool {
				got := receivers[start.Text] // none if the measure has only the ends of replies
				return len(got) > 0 && !slices.Contains(got, sender)
			})
			if len(p.inOrder(asked, ends, 0)) < len(ends) { // a copy is no further reply
				ends = withoutCopies(ends)
			}
			pairs := p.inOrder(asked, ends, 0)
			if chosen[sender] || len(pairs) < len(ends) {
				return nil
			}
			for _, v := range pairs {
				questions[v.end] = v.start
			}
		}
	}
	return questions
}

// receivers returns the peers at which each ID has ended, in no order.
func (p *pairing) receivers() map[string][]string {
	all := map[string][]string{}
	for name, ends := range p.endsByPeer {
		for _, end := range ends {
			all[end.Text] = append(all[end.Text], name)
		}
	}
	return all
}

// withoutCopies returns the first mark of each ID.
func withoutCopies(marks []Mark) (first []Mark) {
	seen := map[string]bool{}
	for _, m := range marks {
		if !seen[m.Text] {
			first, seen[m.Text] = append(first, m), true
		}
	}
	return first
}
