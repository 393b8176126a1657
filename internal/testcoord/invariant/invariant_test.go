package invariant_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// run builds the record of a run. Its methods take times in seconds.
type run struct{ record.Run }

// newRun returns a run whose peers run from the start to the end.
func newRun(end float64, peers ...string) *run {
	r := &run{record.Run{Duration: at(end), Peers: peers}}
	for _, p := range peers {
		r.Lives = append(r.Lives, record.Life{Peer: p, To: r.Duration})
	}
	return r
}

func at(seconds float64) time.Duration { return time.Duration(seconds * float64(time.Second)) }

func (r *run) add(seconds float64, peer string, e *eventv1.Event) {
	e.Node = peer
	life := -1
	for _, l := range r.Lives {
		if l.Peer == peer && l.From <= at(seconds) {
			life++
		}
	}
	r.Events = append(r.Events, record.Event{At: at(seconds), Life: life, Event: e})
}

// ended records the end of a peer: ended("bob", 2, 3) kills bob at 2 s, and restarts him at 3 s.
func (r *run) ended(peer string, to float64, again ...float64) {
	for i := range r.Lives {
		if r.Lives[i].Peer == peer && !r.Lives[i].Ended() {
			r.Lives[i].To, r.Lives[i].End = at(to), "kill"
		}
	}
	for _, from := range again {
		r.Lives = append(r.Lives, record.Life{Peer: peer, From: at(from), To: r.Duration})
	}
}

// check returns the violations of an invariant with its default timeout.
func (r *run) check(t *testing.T, name string) []record.Violation {
	t.Helper()
	return parse(t, "invariant "+name).Check(&r.Run).Violations
}

// member returns a member. A peer gets a new ID each time that it joins: start is 1 for its first
// ID, and 2 for the next.
func member(name string, start int) *eventv1.Member {
	return &eventv1.Member{Peer: name, Id: fmt.Sprint(name, start)}
}

func (r *run) joined(seconds float64, observer, name string, start int) {
	r.add(seconds, observer, &eventv1.Event{What: &eventv1.Event_Joined{Joined: member(name, start)}})
}

func (r *run) lost(seconds float64, observer, name string, start int) {
	r.add(seconds, observer, &eventv1.Event{What: &eventv1.Event_Lost{Lost: member(name, start)}})
}

func (r *run) left(seconds float64, observer, name string, start int) {
	r.add(seconds, observer, &eventv1.Event{What: &eventv1.Event_Left{Left: member(name, start)}})
}

func (r *run) command(seconds float64, at, line string, duration float64) {
	ns := int64(duration * float64(time.Second))
	r.add(seconds, at, &eventv1.Event{What: &eventv1.Event_Command{Command: &eventv1.Command{Line: line, Ok: true, DurationNs: ns}}})
}

func (r *run) fault(seconds float64, observer, rule string, active bool) {
	r.add(seconds, observer, &eventv1.Event{What: &eventv1.Event_Fault{Fault: &eventv1.Fault{Rule: rule, Active: active}}})
}

func message(from string, number int) *eventv1.Message {
	return &eventv1.Message{App: "chat", Id: fmt.Sprintf("%s-id/%d", from, number), From: from, Seq: uint64(number)}
}

func (r *run) sent(seconds float64, from string, number int, to ...string) {
	m := message(from, number)
	m.Receivers = to
	r.add(seconds, from, &eventv1.Event{What: &eventv1.Event_Sent{Sent: m}})
}

func (r *run) got(seconds float64, to, from string, number int) {
	r.add(seconds, to, &eventv1.Event{What: &eventv1.Event_Message{Message: message(from, number)}})
}

func (r *run) dropped(seconds float64, from string, number int, to string) {
	m := message(from, number)
	m.To = to
	r.add(seconds, from, &eventv1.Event{What: &eventv1.Event_Dropped{Dropped: m}})
}

// all adds the events of a new group: each peer sees all peers join, including itself.
func (r *run) all(seconds float64, peers ...string) {
	for _, a := range peers {
		for _, b := range peers {
			r.joined(seconds, a, b, 1)
		}
	}
}

func TestChecks(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name  string
		check string
		write func(r *run)
		want  []string // a part of each violation's message
	}{
		{"in order, with a gap", "per-sender-order", func(r *run) {
			r.got(1, "bob", "alice", 1)
			r.got(2, "bob", "alice", 3)
			r.got(2, "bob", "carol", 1)
			r.got(3, "carol", "alice", 2)
		}, nil},
		{"out of order", "per-sender-order", func(r *run) {
			r.got(1, "bob", "alice", 2)
			r.got(2, "bob", "alice", 1)
			r.got(2, "bob", "alice", 3)
		}, []string{"bob received message 1 from alice after message 2"}},
		{"the order begins again when the receiver restarts", "per-sender-order", func(r *run) {
			r.ended("bob", 2, 3)
			r.got(1, "bob", "alice", 2)
			r.got(4, "bob", "alice", 1)
		}, nil},
		{"each receiver gets a message once", "no-duplicates", func(r *run) {
			r.got(1, "bob", "alice", 1)
			r.got(1, "carol", "alice", 1)
			r.got(1, "bob", "carol", 1)
		}, nil},
		{"a receiver gets a message twice", "no-duplicates", func(r *run) {
			r.got(1, "bob", "alice", 1)
			r.got(2, "bob", "alice", 1)
		}, []string{"bob received message 1 from alice twice"}},
		{"delivered, or counted as dropped", "no-silent-loss", func(r *run) {
			r.sent(1, "alice", 1, "bob", "carol")
			r.got(2, "bob", "alice", 1)
			r.dropped(9, "alice", 1, "carol")
		}, nil},
		{"neither delivered nor counted as dropped", "no-silent-loss", func(r *run) {
			r.sent(1, "alice", 1, "bob", "carol")
			r.got(2, "bob", "alice", 1)
		}, []string{"message 1 from alice never reached carol"}},
		{"sent just before the run ends", "no-silent-loss", func(r *run) { r.sent(98, "alice", 1, "bob") }, nil},
		{"the receiver is killed soon after", "no-silent-loss", func(r *run) {
			r.ended("bob", 2)
			r.sent(1, "alice", 1, "bob")
		}, nil},
		{"a fault is active until the end", "no-silent-loss", func(r *run) {
			r.fault(0.5, "alice", "partition alice | bob", true)
			r.sent(1, "alice", 1, "bob")
		}, nil},
		{"a fault is active on another link", "no-silent-loss", func(r *run) {
			r.fault(0.5, "carol", "partition carol | bootstrap", true)
			r.sent(1, "alice", 1, "bob")
		}, []string{"never reached bob"}},
		{"not delivered after the fault was healed", "no-silent-loss", func(r *run) {
			r.fault(0.5, "alice", "partition alice | bob", true)
			r.sent(1, "alice", 1, "bob")
			r.fault(2, "alice", "partition alice | bob", false)
		}, []string{"never reached bob"}},
		{"the lost peer had ended", "no-false-death", func(r *run) {
			r.all(1, "alice", "bob")
			r.ended("bob", 5)
			r.lost(7, "alice", "bob", 1)
		}, nil},
		{"the lost peer was running", "no-false-death", func(r *run) {
			r.all(1, "alice", "bob")
			r.lost(7, "alice", "bob", 1)
		}, []string{"alice declared bob lost at 7.000s, but bob was running"}},
		{"a peer restarts before its old process is declared lost", "no-false-death", func(r *run) {
			r.all(1, "alice", "bob")
			r.ended("bob", 5, 6)
			r.joined(6.5, "alice", "bob", 2)
			r.lost(7, "alice", "bob", 1)
		}, nil},
		{"a peer restarts, and its new process is declared lost", "no-false-death", func(r *run) {
			r.all(1, "alice", "bob")
			r.ended("bob", 5, 6)
			r.joined(6.5, "alice", "bob", 2)
			r.lost(7, "alice", "bob", 2)
		}, []string{"alice declared bob lost"}},
		{"a peer left, but others did not receive its leave message", "no-false-death", func(r *run) {
			r.all(1, "alice", "bob")
			r.left(5, "bob", "bob", 1)
			r.joined(6, "bob", "bob", 2)
			r.lost(7, "alice", "bob", 1)
		}, nil},
		{"a peer left and joined again, and is then declared lost", "no-false-death", func(r *run) {
			r.all(1, "alice", "bob")
			r.left(5, "bob", "bob", 1)
			r.joined(6, "bob", "bob", 2)
			r.lost(7, "alice", "bob", 2)
		}, []string{"alice declared bob lost"}},
		{"all peers see the same members", "views-agree", func(r *run) { r.all(1, "alice", "bob", "carol") }, nil},
		{"a peer believes that a running member is lost", "views-agree", func(r *run) {
			r.all(1, "alice", "bob", "carol")
			r.lost(5, "alice", "bob", 1)
		}, []string{"alice believes alice, carol to be alive, but the actual members are alice, bob, carol"}},
		{"all peers see that a member left", "views-agree", func(r *run) {
			r.all(1, "alice", "bob", "carol")
			r.left(5, "carol", "carol", 1)
			r.left(5, "alice", "carol", 1)
			r.left(5, "bob", "carol", 1)
		}, nil},
		{"others see a peer leave before its process ends", "views-agree", func(r *run) {
			r.all(1, "alice", "bob", "carol")
			r.left(12, "alice", "carol", 1)
			r.left(12.5, "bob", "carol", 1)
			r.ended("carol", 13)
		}, nil},
		{"a peer does not see that a member left", "views-agree", func(r *run) {
			r.all(1, "alice", "bob", "carol")
			r.left(2, "carol", "carol", 1)
			r.left(2, "alice", "carol", 1)
			r.ended("carol", 3)
		}, []string{"bob believes alice, bob, carol to be alive"}},
		{"others see a peer join before its init command ends", "views-agree", func(r *run) {
			r.all(1, "alice", "bob")
			r.joined(9, "carol", "carol", 1)
			r.joined(9, "alice", "carol", 1)
			r.command(12, "carol", "init", 4)
			r.joined(12.5, "bob", "carol", 1)
			r.joined(12.5, "carol", "alice", 1)
			r.joined(12.5, "carol", "bob", 1)
		}, nil},
		{"a peer joins again, and then receives old events about itself", "views-agree", func(r *run) {
			r.all(1, "alice", "bob")
			r.left(2, "alice", "bob", 1)
			r.left(2, "bob", "bob", 1)
			r.joined(3, "bob", "bob", 2)
			r.joined(3, "bob", "alice", 1)
			r.joined(3, "alice", "bob", 2)
			r.joined(4, "bob", "bob", 1)
			r.left(5, "bob", "bob", 1)
		}, nil},
		{"a peer that has not joined does not count", "views-agree", func(r *run) { r.all(1, "alice", "bob") }, nil},
		{"views must agree during commands that cannot change members", "views-agree", func(r *run) {
			r.all(1, "alice", "bob", "carol")
			r.lost(5, "alice", "bob", 1)
			for seconds := 10.0; seconds < 100; seconds += 9 {
				r.command(seconds, "alice", "members", 0)
			}
		}, []string{"alice believes"}},
		{"views may differ while a fault is active", "views-agree", func(r *run) {
			r.all(1, "alice", "bob", "carol")
			r.fault(2, "alice", "partition", true)
			r.lost(5, "alice", "bob", 1)
		}, nil},
		{"views may not differ during a mild fault", "views-agree", func(r *run) {
			r.all(1, "alice", "bob", "carol")
			r.fault(2, "alice", "bandwidth 1000MB/s", true)
			r.lost(5, "alice", "bob", 1)
		}, []string{"alice believes"}},
		{"views may not differ after a fault was healed", "views-agree", func(r *run) {
			r.all(1, "alice", "bob", "carol")
			r.fault(2, "alice", "partition", true)
			r.lost(5, "alice", "bob", 1)
			r.fault(6, "alice", "partition", false)
		}, []string{"alice believes"}},
		{"a fault ends with the process that set it", "views-agree", func(r *run) {
			r.all(1, "alice", "bob", "carol")
			r.fault(2, "carol", "partition", true)
			r.ended("carol", 3)
			r.lost(4, "alice", "carol", 1)
			r.lost(4, "bob", "carol", 1)
			r.lost(5, "alice", "bob", 1)
		}, []string{"alice believes"}},
		{"a restarted peer is alive, although its old process is declared lost", "views-agree", func(r *run) {
			r.all(1, "alice", "bob")
			r.ended("bob", 5, 6)
			r.joined(6.5, "alice", "bob", 2)
			r.joined(6.5, "bob", "alice", 1)
			r.joined(6.5, "bob", "bob", 2)
			r.lost(7, "alice", "bob", 1)
		}, nil},
		{"a full roster, and a roster without a limit", "roster-bounded", func(r *run) {
			r.add(1, "alice", &eventv1.Event{What: &eventv1.Event_Roster{Roster: &eventv1.Roster{Size: 2, MaxPeers: 2}}})
			r.add(1, "alice", &eventv1.Event{What: &eventv1.Event_Roster{Roster: &eventv1.Roster{Size: 9}}})
		}, nil},
		{"a roster with too many peers", "roster-bounded", func(r *run) {
			r.add(1, "alice", &eventv1.Event{What: &eventv1.Event_Roster{Roster: &eventv1.Roster{Group: "g", Revision: 4, Size: 3, MaxPeers: 2}}})
		}, []string{"group g at revision 4 has 3 peers, but its limit is 2"}},
	}
	for _, tt := range tests {
		t.Run(tt.check+"/"+tt.name, func(t *testing.T) {
			t.Parallel()
			r := newRun(100, "alice", "bob", "carol")
			tt.write(r)
			got := r.check(t, tt.check)
			if len(got) != len(tt.want) {
				t.Fatalf("%d violations, want %d: %v", len(got), len(tt.want), got)
			}
			for i, v := range got {
				if !strings.Contains(v.Message, tt.want[i]) || len(v.Proof) == 0 {
					t.Errorf("got violation %q with %d events as proof, want %q with at least one event", v.Message, len(v.Proof), tt.want[i])
				}
			}
		})
	}
}

// TestMost checks that the number of violations is limited.
func TestMost(t *testing.T) {
	t.Parallel()
	r := newRun(100, "alice", "bob")
	for i := range 100 {
		r.got(1, "bob", "alice", i+1)
		r.got(2, "bob", "alice", i+1)
	}
	if got := r.check(t, "no-duplicates"); len(got) != record.MostViolations {
		t.Errorf("%d violations, want %d", len(got), record.MostViolations)
	}
}
