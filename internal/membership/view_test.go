package membership

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/app"
)

// story changes a view by steps such as "joins bob1", and collects its events.
type story struct {
	t    *testing.T
	view *view
	told []string
}

var birth = time.Unix(1000, 0)

// memberNamed returns the member for a word such as "bob1". A smaller digit means an older member.
func memberNamed(word string) app.Member {
	age := int(word[len(word)-1] - '0')
	return app.Member{
		ID: idOf([]byte(word)), Name: word[:len(word)-1],
		Addr: "10.0.0." + word[len(word)-1:] + ":1", State: app.Alive, JoinedAt: birth.Add(time.Duration(age) * time.Second),
	}
}

func newStory(t *testing.T) *story {
	v := newView(memberNamed("me0"), lanTuning)
	return &story{t: t, view: v}
}

func (s *story) do(step string) {
	w := strings.Fields(step)
	m := memberNamed(w[1])
	events := s.view.update(func() { s.change(s.view, w, m, nodeName(m.Name, m.ID)) })
	kept := s.view.members()
	suspect := 0
	for _, m := range kept {
		if m.State == app.Suspect {
			suspect++
		}
	}
	s.view.list = nil
	if n := s.view.count(func(m app.Member) bool { return m.State == app.Suspect }); n != suspect {
		s.t.Errorf("view.count finds %d suspects, want %d", n, suspect)
	}
	if d := cmp.Diff(s.view.members(), kept); d != "" {
		s.t.Errorf("after %q, the kept list is out of date (-want +got):\n%s", step, d)
	}
	s.checkIndexes(step)
	for _, e := range events {
		s.told = append(s.told, string(e.Change)+" "+e.Member.Name+e.Member.Addr[7:8])
	}
}

// checkIndexes compares the lookups by ID and by name with the entries and the list.
func (s *story) checkIndexes(step string) {
	v := s.view
	entries := slices.Collect(maps.Values(v.entries))
	for _, x := range []entryIndex{v.ids, v.names} {
		indexed := slices.Concat(slices.Collect(maps.Values(x))...)
		missing := slices.ContainsFunc(entries, func(e *entry) bool { return !slices.Contains(indexed, e) })
		if missing || len(indexed) != len(entries) {
			s.t.Errorf("after %q, an index has %d entries that differ from the %d of the view", step, len(indexed), len(entries))
		}
	}
	for _, m := range v.members() {
		withID, _ := v.byID(m.ID)
		withName, _ := v.byName(m.Name)
		if d := cmp.Diff([]app.Member{m, m}, []app.Member{withID, withName}); d != "" {
			s.t.Errorf("after %q, the lookups differ from the list (-want +got):\n%s", step, d)
		}
	}
}

// change does the step with the words w. The step is about the member m.
func (s *story) change(v *view, w []string, m app.Member, node string) {
	hear := func(kind byte, incarnation byte) {
		v.applyRumour(rumour{kind: kind, Node: node, Incarnation: uint32(incarnation - '0')})
	}
	switch w[0] {
	case "joins":
		v.applyAnnouncement(node, m, "")
	case "announces":
		m.RPCAddr = "10.0.0.9:9"
		v.applyAnnouncement(node, m, m.RPCAddr)
	case "drops":
		v.applyDrop(node)
	case "answers":
		v.probeAcked(node, time.Millisecond)
	case "suspect":
		hear(msgSuspect, w[2][0])
	case "alive":
		hear(msgAlive, w[2][0])
	case "leaves":
		v.markLeft(m.ID)
	case "replaces": // w[2] does not answer, so w[1] gets its name
		v.markCrashed(memberNamed(w[2]).ID, m.ID)
	case "wait-long":
		<-time.After(2 * time.Hour)
		v.tick()
	default:
		s.t.Fatalf("unknown step %q", w)
	}
}

func TestView(t *testing.T) {
	t.Parallel()
	synctest.Test(t, testView)
}

func testView(t *testing.T) {
	for _, tt := range []struct {
		what, steps, told, lists string
	}{
		{"joined", "joins bob1", "joined bob1", "me0 alive, bob1 alive"},
		{"no events about this node", "joins me0; announces me0; suspect me0 1; drops me0", "", "me0 left"},
		{"updated by an announcement", "joins bob1; announces bob1", "joined bob1; updated bob1", "me0 alive, bob1 alive"},
		{"suspected and refuted", "joins bob1; suspect bob1 1; alive bob1 2", "joined bob1; suspected bob1; recovered bob1", "me0 alive, bob1 alive"},
		{"suspected twice", "joins bob1; suspect bob1 1; suspect bob1 1", "joined bob1; suspected bob1", "me0 alive, bob1 suspect"},
		{"an old suspicion", "joins bob1; alive bob1 2; suspect bob1 1", "joined bob1", "me0 alive, bob1 alive"},
		{"an old refutation", "joins bob1; suspect bob1 2; alive bob1 2", "joined bob1; suspected bob1", "me0 alive, bob1 suspect"},
		{"a rumour about an unknown member", "suspect bob1 1; alive bob1 1; drops bob1; leaves bob1", "", "me0 alive"},
		{"dropped", "joins bob1; drops bob1", "joined bob1; lost bob1", "me0 alive, bob1 lost"},
		{"a late leave message", "joins bob1; drops bob1; leaves bob1; leaves bob1", "joined bob1; lost bob1; left bob1", "me0 alive, bob1 left"},
		{"suspected while leaving", "joins bob1; leaves bob1; suspect bob1 1; drops bob1", "joined bob1; left bob1", "me0 alive, bob1 left"},
		{"a leave message from a suspect", "joins bob1; suspect bob1 1; leaves bob1; drops bob1", "joined bob1; suspected bob1; left bob1", "me0 alive, bob1 left"},
		{"old news about a member that left", "joins bob1; leaves bob1; suspect bob1 1; alive bob1 2; drops bob1; joins bob1; announces bob1; answers bob1; drops bob1", "joined bob1; left bob1", "me0 alive, bob1 left"},
		{"old news about a member that was replaced and left", "joins bob1; joins bob2; replaces bob2 bob1; leaves bob1; alive bob1 9; leaves bob2; drops bob2",
			"joined bob1; lost bob1; joined bob2; left bob2", "me0 alive, bob2 left"},
		{"dropped after its leave message", "joins bob1; leaves bob1; drops bob1", "joined bob1; left bob1", "me0 alive, bob1 left"},
		{"lost and found", "joins bob1; drops bob1; joins bob1", "joined bob1; lost bob1; recovered bob1", "me0 alive, bob1 alive"},
		{"a suspicion that ends without a refutation", "joins bob1; suspect bob1 1; wait-long x0", "joined bob1; suspected bob1; recovered bob1", "me0 alive, bob1 alive"},
		{"forgotten long after leaving", "joins bob1; leaves bob1; drops bob1; wait-long x0", "joined bob1; left bob1", "me0 alive"},

		{"a second bob", "joins bob1; joins bob2", "joined bob1", "me0 alive, bob1 alive"},
		{"a second bob that leaves", "joins bob1; joins bob2; leaves bob2; drops bob2", "joined bob1", "me0 alive, bob1 alive"},
		{"a second bob that announces itself", "joins bob1; answers bob1; joins bob2; announces bob2", "joined bob1", "me0 alive, bob1 alive"},
		{"a second bob, and the first is suspected", "joins bob1; joins bob2; suspect bob1 1", "joined bob1; suspected bob1", "me0 alive, bob1 suspect"},
		{"a second bob, and the first is lost", "joins bob1; joins bob2; drops bob1", "joined bob1; lost bob1; joined bob2", "me0 alive, bob2 alive"},
		{"restart", "joins bob1; joins bob2; replaces bob2 bob1; announces bob2; drops bob1", "joined bob1; lost bob1; joined bob2; updated bob2", "me0 alive, bob2 alive"},
		{"restart, announced before the old bob is replaced", "joins bob1; answers bob1; joins bob2; announces bob2; replaces bob2 bob1", "joined bob1; lost bob1; joined bob2", "me0 alive, bob2 alive"},
		{"restart after a loss", "joins bob1; drops bob1; joins bob2", "joined bob1; lost bob1; joined bob2", "me0 alive, bob2 alive"},
		{"restart after a leave message", "joins bob1; leaves bob1; drops bob1; joins bob2", "joined bob1; left bob1; joined bob2", "me0 alive, bob2 alive"},
		{"a late leave message after a restart", "joins bob1; drops bob1; joins bob2; leaves bob1", "joined bob1; lost bob1; joined bob2", "me0 alive, bob2 alive"},
		{"the replaced member answers", "joins bob1; joins bob2; replaces bob2 bob1; announces bob2; answers bob1", "joined bob1; lost bob1; joined bob2; updated bob2", "me0 alive, bob2 alive"},
		{"the replaced member answers, and the new one leaves", "joins bob1; joins bob2; replaces bob2 bob1; answers bob1; leaves bob2; drops bob2", "joined bob1; lost bob1; joined bob2; left bob2; joined bob1", "me0 alive, bob1 alive"},
		{"restart, and the old bob is lost later", "joins bob1; answers bob1; joins bob2; announces bob2; suspect bob1 1; drops bob1", "joined bob1; suspected bob1; lost bob1; joined bob2", "me0 alive, bob2 alive"},
		{"two restarts", "joins bob1; answers bob1; joins bob2; joins bob3; announces bob3; replaces bob3 bob2; replaces bob3 bob1; drops bob1; drops bob2", "joined bob1; lost bob1; joined bob3", "me0 alive, bob3 alive"},
		{"restart, suspected and refuted", "joins bob1; drops bob1; joins bob2; suspect bob2 1; alive bob2 2", "joined bob1; lost bob1; joined bob2; suspected bob2; recovered bob2", "me0 alive, bob2 alive"},
		{"the first bob is back after a split", "joins bob1; drops bob1; joins bob2; joins bob1; leaves bob2; drops bob2", "joined bob1; lost bob1; joined bob2; left bob2; joined bob1", "me0 alive, bob1 alive"},
		{"a second bob, suspected while it waits for the name", "joins bob1; answers bob1; joins bob2; suspect bob2 1; leaves bob1; drops bob1; alive bob2 2", "joined bob1; left bob1; joined bob2", "me0 alive, bob2 alive"},
		{"an older member cannot replace a newer one", "joins bob2; joins bob1; replaces bob1 bob2", "joined bob2", "me0 alive, bob2 alive"},
		{"eve cannot replace bob, because their names differ", "joins bob1; joins eve2; replaces eve2 bob1", "joined bob1; joined eve2", "me0 alive, bob1 alive, eve2 alive"},
		{"another member with the name of this node", "joins me5; announces me5", "", "me0 alive"},
	} {
		s := newStory(t)
		for step := range strings.SplitSeq(tt.steps, "; ") {
			s.do(step)
		}
		if got := strings.Join(s.told, "; "); got != tt.told {
			t.Errorf("%s: events\n %s\nwant\n %s", tt.what, got, tt.told)
		}
		var lists []string
		for _, m := range s.view.members() {
			lists = append(lists, m.Name+m.Addr[7:8]+" "+string(m.State))
		}
		if got := strings.Join(lists, ", "); got != tt.lists {
			t.Errorf("%s: members\n %s\nwant\n %s", tt.what, got, tt.lists)
		}
	}
}

// TestGoneMembersAreBounded checks that a view forgets gone members if there are too many.
// Otherwise a malicious peer could fill the memory with invented members that join and leave.
func TestGoneMembersAreBounded(t *testing.T) {
	t.Parallel()
	s := newStory(t)
	for i := range 3 * maxMembers {
		node := fmt.Sprint("ghost~", i)
		s.view.add(node, &entry{Member: app.Member{Name: node, State: app.Lost}, since: time.Now()})
	}
	s.view.update(s.view.tick)
	if got := len(s.view.entries); got != 2*maxMembers {
		t.Errorf("the view keeps %d members, want %d", got, 2*maxMembers)
	}
}
