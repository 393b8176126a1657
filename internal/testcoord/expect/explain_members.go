package expect

import (
	"slices"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/record"
)

// This file explains why a peer's membership view differs from what a suite expects.

// explainExtraMembers explains why a peer sees members that the suite does not expect. If the
// peer's view is correct, so that the expectation is wrong, it returns ifCorrect.
func (h *runHistory) explainExtraMembers(peer string, names []string, ifCorrect reason) []reason {
	out := h.explainView(peer, names)
	if viewIsCorrect := len(out) == 0; viewIsCorrect && len(names) > 0 {
		return []reason{ifCorrect}
	}
	return out
}

// explainMissingState explains why a peer does not see others in a state.
func (h *runHistory) explainMissingState(peer string, names []string, want app.State) []reason {
	view := h.MembersAt(peer, h.End)
	var out []reason
	var unexplained []string
	for _, name := range names {
		switch m := view[name]; {
		case want == app.Alive && !slices.Contains(h.members, name): // it really is no member
			out = append(out, h.explainAbsence(name, h.End))
		case want == app.Alive:
			unexplained = append(unexplained, name)
		// There is nothing to say about the peer itself, or about a member that it has never seen.
		case name == peer, m.State == "":
		case m.State == app.Left:
			out = append(out, fact("%s left gracefully at %s, so its state is \"left\", not \"%s\"", name, runTime(m.Since), want))
		case m.State == app.Suspect && want == app.Lost:
			out = append(out, fact("%s had suspected %s since %s, but had not declared it lost", peer, name, runTime(m.Since)))
		default:
			unexplained = append(unexplained, name)
		}
	}
	return append(out, h.explainView(peer, unexplained)...)
}

// explainView explains the states in which a peer sees others. States with the same root cause
// (reason.root) become one reason. Correct states need no reason.
func (h *runHistory) explainView(peer string, names []string) []reason {
	type sameCause struct {
		record.Member
		why   reason
		names []string
	}
	var groups []sameCause
	view := h.MembersAt(peer, h.End)
	for _, name := range names {
		m := view[name]
		why := h.explainMemberState(peer, name, m)
		if m.State == app.Alive && why.text == "" {
			continue
		}
		i := slices.IndexFunc(groups, func(g sameCause) bool { return g.State == m.State && g.why.root == why.root })
		if i < 0 {
			i = len(groups)
			groups = append(groups, sameCause{Member: m, why: why})
		}
		groups[i].Since = max(groups[i].Since, m.Since)
		groups[i].names = append(groups[i].names, name)
	}
	var out []reason
	for _, g := range groups {
		r := withOptionalCause(describeMemberState(peer, g.names, g.Member), g.why)
		if g.State == "" && g.why.text == "" {
			r.root = "separate groups" // a shared root cause, so only one peer's reason is shown
		}
		out = append(out, r)
	}
	return out
}

func describeMemberState(peer string, names []string, m record.Member) reason {
	others, since := joinNames(names), runTime(m.Since)
	switch m.State {
	case "":
		return fact("%s had never heard of %s", peer, others)
	case app.Alive:
		return fact("%s still considered %s alive", peer, others)
	case app.Suspect:
		return fact("%s suspected %s since %s", peer, others, since)
	case app.Left:
		return fact("%s heard that %s had left at %s", peer, others, since)
	}
	return fact("%s had considered %s lost since %s", peer, others, since)
}

// explainMemberState explains why a peer saw a member in this state.
func (h *runHistory) explainMemberState(peer, name string, m record.Member) reason {
	const slack = 100 * time.Millisecond // other peers may notice the end of a process before the coordinator does
	// The cause must lie between the peer's first doubt about the member and the change of state.
	from, to := m.Doubted, m.Since
	if m.State == "" || m.State == app.Alive { // look for a current fault that hides the change
		from, to = h.End, h.End
	}
	if m.State == app.Left || name == peer {
		return reason{}
	}
	if l, _ := h.LifeAt(name, to); l.Ended() && l.To <= to+slack {
		return h.explainAbsence(name, l.To)
	}
	if m.State == app.Alive && !h.isMemberAt(name, to) {
		return h.explainAbsence(name, to)
	}
	return h.explainLinkFault(linkTraffic{a: peer, b: name, traffic: gossip, from: from, to: to, both: "them"})
}
