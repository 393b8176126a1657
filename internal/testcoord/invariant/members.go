package invariant

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/record"
)

// This file checks the built-in invariants about membership, on the recorded events of a run. A
// life is the time from one start of a peer to the end of that process. Each life has its own
// member ID.

// exitNoticeDelay is the longest delay before the coordinator notices that a process has ended or
// left. Other peers may notice earlier.
const exitNoticeDelay = 2 * time.Second

// noFalseDeath checks that only peers whose process has ended are declared lost. Frozen and
// partitioned peers are still running.
func noFalseDeath(h *record.History, _ time.Duration) (out []record.Violation, checked int) {
	joined, left := map[string]time.Duration{}, map[string]time.Duration{} // by member ID
	for _, e := range slices.Backward(h.Events) {                          // backwards, so that the earliest time wins
		if m := e.GetJoined(); m != nil {
			joined[m.GetId()] = e.At
			if m.GetPeer() != e.GetNode() { // another peer knows the member, and so could declare it lost
				checked++
			}
		}
		if m := e.GetLeft(); m.GetPeer() == e.GetNode() {
			left[m.GetId()] = e.At
		}
	}
	for _, e := range h.Events {
		m := e.GetLost() // nil for other events, whose peer "" is never running
		life, running := h.LifeAt(m.GetPeer(), e.At)
		if !running || life.Ended() && life.To-e.At < exitNoticeDelay {
			continue
		}
		if old, _ := h.LifeAt(m.GetPeer(), joined[m.GetId()]); old.Peer != "" && old.From != life.From {
			continue // the lost member is an earlier process of the peer
		}
		if at, gone := left[m.GetId()]; gone && at < e.At+exitNoticeDelay {
			continue // others did not receive its leave message
		}
		out = append(out, violation(e.At, append([]record.Event{e}, newestEvents(h, m.GetPeer(), 1)...),
			"%s declared %s lost at %.3fs, but %[2]s was running", e.GetNode(), m.GetPeer(), e.At.Seconds()))
	}
	return out, checked
}

// viewsAgree checks that all members see the same members as alive at the end of each period
// without changes. It skips periods in which a fault may keep peers from hearing each other.
func viewsAgree(h *record.History, within time.Duration) (out []record.Violation, checked int) {
	faults := h.Episodes()
	times := changes(h, faults)
	for i, next := range times[1:] {
		// Check the last instant of each quiet period that lasted for longer than within.
		lastInstant := next - time.Nanosecond
		if next-times[i] <= within || faultExplainsSilence(faults, lastInstant, h.Peers...) {
			continue
		}
		found, members := disagreement(h, lastInstant)
		out = append(out, found...)
		if members > 0 {
			checked++
		}
	}
	return out, checked
}

// changesMembers matches commands that can change the members.
var changesMembers = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^/?(init|leave|quit|exit|member(list)? *(create|start|join|leave|shutdown|delete))\b`)
})

// changes returns the times at which members or faults may change, in order.
func changes(h *record.History, faults record.Faults) []time.Duration {
	out := []time.Duration{0, h.End}
	for _, lives := range h.Lives {
		for _, l := range lives {
			out = append(out, l.From, l.To)
		}
	}
	for _, e := range faults {
		for _, f := range e.At {
			out = append(out, f.From, f.To)
		}
	}
	for _, e := range h.Events {
		switch c := e.GetCommand(); {
		case e.GetLeft() != nil: // others notice a graceful leave before the process ends
			out = append(out, e.At)
		case changesMembers().MatchString(c.GetLine()): // others may see the effect before the command ends
			out = append(out, e.At-time.Duration(c.GetDurationNs()), e.At)
		}
	}
	slices.Sort(out)
	return out
}

// disagreement returns a violation if some member's view differs from the actual members at time t.
// n is the number of actual members.
func disagreement(h *record.History, t time.Duration) (found []record.Violation, n int) {
	var members []string
	views := map[string][]string{}
	for _, peer := range h.Peers {
		view := h.MembersAt(peer, t).In(app.Alive, app.Suspect)
		if _, running := h.LifeAt(peer, t); running && slices.Contains(view, peer) {
			members, views[peer] = append(members, peer), view
		}
	}
	slices.Sort(members)
	for _, peer := range members {
		if slices.Equal(views[peer], members) {
			continue
		}
		proof := slices.DeleteFunc(slices.Clone(h.Of[peer]), func(e record.Event) bool {
			m, state := record.MemberOf(e.Event)
			return m == nil || state == app.Suspect || e.At > t
		})
		lastMemberEvent := proof[len(proof)-1:]
		return []record.Violation{violation(t, lastMemberEvent,
			"at %.3fs %s believes %s to be alive, but the actual members are %s",
			t.Seconds(), peer, strings.Join(views[peer], ", "), strings.Join(members, ", "))}, len(members)
	}
	return nil, len(members)
}
