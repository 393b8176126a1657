package measure

import "slices"

// findQuestions maps each reply to the request that it answers. A reply has its own ID, so pairing
// by ID would measure only the return path. It returns nil unless the chosen peers receive only
// replies: at most one from each other peer for each of their starts.
//
// This guess takes an unrelated message for a reply, but suites rely on it. A line with "within" or "at" says what
// it means, and goes to Latency instead.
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
		bySender := group(p.ends[name], senderOf)
		delete(bySender, "")
		for sender, ends := range bySender {
			asked := slices.DeleteFunc(slices.Clone(p.own[name]), func(start Mark) bool {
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
	for name, ends := range p.ends {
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
