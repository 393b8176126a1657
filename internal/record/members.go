package record

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/phrase"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// Members has the members of a group by name, as a peer sees them. It includes the peer itself.
type Members map[string]Member

// Member is the state of a name in the group. A restarted peer has a new ID. The other peers often
// notice the end of the old process only after the new process has joined.
type Member struct {
	// State is alive if any process with this name is alive. It is empty for an unknown name.
	State app.State
	// Since is when State last changed. Doubted is when the member last stopped being alive.
	Since, Doubted time.Duration

	// stateByID has the state of each process that has had this name.
	stateByID map[string]app.State
	ownID     string // the current ID, if this member is the peer itself
}

// Take updates the members with an event of the peer. A peer that leaves forgets all members.
func (v Members) Take(e Event) {
	about, state := MemberOf(e.Event)
	if about == nil {
		return
	}
	m, itself := v[about.GetPeer()], about.GetPeer() == e.GetNode()
	if itself && state == app.Left && (m.ownID == "" || m.ownID == about.GetId()) {
		clear(v)
		m = Member{}
	}
	if itself && m.ownID == "" && e.GetJoined() != nil {
		m.ownID = about.GetId()
	}
	if m.stateByID == nil {
		m.stateByID = map[string]app.State{}
	}
	m.stateByID[about.GetId()] = state
	// The name is alive if any of its processes is, or else suspect if any is.
	for _, s := range m.stateByID {
		if s == app.Alive || s == app.Suspect && state != app.Alive {
			state = s
		}
	}
	if state != m.State {
		if m.State == app.Alive {
			m.Doubted = e.At
		}
		m.State, m.Since = state, e.At
	}
	v[about.GetPeer()] = m
}

// In returns the names in these states, sorted.
func (v Members) In(states ...app.State) []string {
	var out []string
	for name, m := range v {
		if slices.Contains(states, m.State) {
			out = append(out, name)
		}
	}
	slices.Sort(out)
	return out
}

// Count returns the number of names in a state.
func (v Members) Count(s app.State) int {
	n := 0
	for _, m := range v {
		if m.State == s {
			n++
		}
	}
	return n
}

// namesShown is the maximum number of names per state in the result of String.
const namesShown = 12

// String returns, for example, "2 alive (alice bob), 1 lost (carol)".
func (v Members) String() string {
	var parts []string
	for _, s := range []app.State{app.Alive, app.Suspect, app.Left, app.Lost} {
		names := v.In(s)
		if len(names) == 0 {
			continue
		}
		parts = append(parts, fmt.Sprintf("%d %s (%s)", len(names), s, phrase.JoinFirst(names, namesShown, " ")))
	}
	if len(parts) == 0 {
		return "no members"
	}
	return strings.Join(parts, ", ")
}

// MemberOf returns the member whose state an event changes, and the new state, or nil.
func MemberOf(e *eventv1.Event) (*eventv1.Member, app.State) {
	switch what := e.GetWhat().(type) {
	case *eventv1.Event_Joined:
		return what.Joined, app.Alive
	case *eventv1.Event_Recovered:
		return what.Recovered, app.Alive
	case *eventv1.Event_Suspected:
		return what.Suspected, app.Suspect
	case *eventv1.Event_Left:
		return what.Left, app.Left
	case *eventv1.Event_Lost:
		return what.Lost, app.Lost
	}
	return nil, ""
}
