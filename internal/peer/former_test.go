package peer

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/membership"
)

func remembering(m *testMemory) func(*Config, *Deps) {
	return func(_ *Config, d *Deps) { d.Memory = m }
}

// TestRestartReplacesRosterEntry restarts all peers of a roster at other addresses. They replace
// their old entries, and find each other before the leases end.
func TestRestartReplacesRosterEntry(t *testing.T) {
	for _, test := range []struct {
		name   string
		forget bool // the peers start as new ones, with the same names
	}{{"with memory", false}, {"without memory", true}} {
		t.Run(test.name, func(t *testing.T) {
			inLab(t, func(l *testLab) {
				memories := []*testMemory{{}, {}}
				names := []string{"alice", "bob"}
				var crashed []*testPeer
				for i, name := range names {
					crashed = append(crashed, l.joined(name, remembering(memories[i])))
				}
				l.roster(names...)
				<-time.After(50 * time.Millisecond) // until the addresses are saved
				for _, p := range crashed {
					p.crash()
				}
				if test.forget {
					memories = []*testMemory{{}, {}}
				}
				begun := time.Now()
				alice := l.joined("alice", remembering(memories[0]))
				bob := l.joined("bob", remembering(memories[1]))
				alice.sees(names...)
				bob.sees(names...)
				l.roster(names...)
				if took := time.Since(begun); took > 5*time.Second {
					t.Errorf("alice and bob found each other only after %s", took)
				}
			})
		})
	}
}

// TestStaleRosterIsCheckedSoon checks that a peer looks at the roster again soon if all members in
// it have crashed, because they may come back.
func TestStaleRosterIsCheckedSoon(t *testing.T) {
	inLab(t, func(l *testLab) {
		memory := &testMemory{}
		alice, carol := l.joined("alice", remembering(memory)), l.joined("carol")
		l.roster("alice", "carol")
		<-time.After(50 * time.Millisecond)
		alice.crash()
		carol.crash()
		bob := l.joined("bob") // the roster is full
		<-time.After(time.Second)
		begun := time.Now()
		l.joined("alice", remembering(memory))
		bob.sees("alice", "bob")
		if took := time.Since(begun); took > keeperBackoffMax/2 {
			t.Errorf("bob found alice only after %s", took)
		}
	})
}

// TestNamesakeKeepsRosterEntry starts a second peer with the same name and memory. The second peer
// must not remove the roster entry of the first, which is alive. It joins through that entry, and
// is refused.
func TestNamesakeKeepsRosterEntry(t *testing.T) {
	inLab(t, func(l *testLab) {
		memory := &testMemory{}
		alice := l.joined("alice", remembering(memory))
		l.roster("alice")
		<-time.After(50 * time.Millisecond)
		other := l.peer("alice", remembering(memory))
		if err := other.Init(context.Background(), t.Logf); !errors.Is(err, membership.ErrNameTaken) {
			t.Errorf("init of a second alice: got error %v, want ErrNameTaken", err)
		}
		alice.sees("alice")
		l.roster("alice")
	})
}

// TestOldAddressesAreForgotten checks that a peer tries and keeps the addresses of an earlier start
// only until it meets a member. Another group may use them by then.
func TestOldAddressesAreForgotten(t *testing.T) {
	inLab(t, func(l *testLab) {
		const old = "10.0.0.99:1"
		memory := &testMemory{kept: Remembered{Members: []RememberedMember{{Addr: old}}}}
		alice := l.joined("alice", remembering(memory))
		if !slices.Contains(alice.remembered(), old) {
			t.Error("a peer that is alone does not try the old address")
		}
		if r, _ := memory.Load(); !slices.Contains(r.Members, RememberedMember{Addr: old}) {
			t.Errorf("a peer that is alone saved %v, want the old address among them", r.Members)
		}
		l.joined("bob")
		alice.sees("alice", "bob")
		<-time.After(5 * time.Second)
		r, _ := memory.Load()
		if slices.Contains(alice.remembered(), old) || slices.Contains(r.Members, RememberedMember{Addr: old}) {
			t.Errorf("alice tries %v and saved %v, want the old address in neither", alice.remembered(), r.Members)
		}
	})
}
