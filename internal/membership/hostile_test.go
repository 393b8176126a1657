package membership

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/testkit/need"
	membershipv1 "peerlab.example/peerlab/proto/peerlab/membership/v1"
)

// unharmed checks that no other peer reported the victim as gone, and that they all receive its
// broadcasts.
func (l *lab) unharmed(victim *peer, others []*peer) {
	l.t.Helper()
	for _, p := range others {
		l.eventually(20*time.Second, func() error { return p.stateOf(victim, app.Alive) })
		if got := p.events(victim.cfg.Name); strings.Contains(got, "lost") || strings.Contains(got, "left") {
			l.t.Errorf("events about %[2]s at %[1]s: got %[3]q, want neither lost nor left", p.cfg.Name, victim.cfg.Name, got)
		}
	}
	word := fmt.Sprint("word of ", time.Now())
	if err := victim.Broadcast("chat", []byte(word)); err != nil {
		l.t.Error(err)
	}
	for _, p := range others {
		// In a flood, a broadcast is repeated only every few seconds.
		l.eventually(30*time.Second, func() error { return p.heardWord(word) })
	}
}

func (p *peer) stateOf(other *peer, want app.State) error {
	if m, _ := p.Member(other.id); m.State != want {
		return fmt.Errorf("%s sees %s in state %q, want %s", p.cfg.Name, other.cfg.Name, m.State, want)
	}
	return nil
}

func (p *peer) heardWord(word string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, h := range p.heard {
		if strings.HasSuffix(h, word) {
			return nil
		}
	}
	return fmt.Errorf("%s has not heard %s", p.cfg.Name, word)
}

// TestLiesAboutAMember sends each lie to all peers except the peer that the lie is about.
func TestLiesAboutAMember(t *testing.T) {
	t.Parallel()
	for _, profile := range []string{"lan", "fast"} {
		for what, lie := range lies {
			t.Run(profile+"/"+what, func(t *testing.T) {
				t.Parallel()
				inLab(t, profile, func(_ *testing.T, l *lab) {
					p := l.group("alice", "bob", "carol", "dave")
					x := l.liar()
					for range 5 {
						x.tell(lie(p[0]), p[1:]...)
						<-time.After(300 * time.Millisecond)
					}
					l.unharmed(p[0], p[1:])
					<-time.After(30 * time.Second)
					l.unharmed(p[0], p[1:])
				})
			})
		}
	}
}

// TestForeignVersions announces a member with unsupported protocol versions. memberlist alone would
// refuse every full sync that lists such a member.
func TestForeignVersions(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		p := l.group("alice", "bob")
		foreign := ghost(1)
		foreign.Vsn = []byte{1, 5, 2, 9, 9, 9}
		l.liar().tell(pack(msgAlive, foreign), p...)
		<-time.After(time.Second)
		late := l.start("late")
		late.join(p[0])
		if err := late.sees(app.Alive, "alice", "bob", "late"); err != nil {
			t.Error(err)
		}
		if p[0].Stats().Refused == 0 {
			t.Error("the refused member is not counted")
		}
	})
}

// TestFalseRPCAddress announces the liar's gRPC address as the address of a member. A peer that
// believes the lie would send messages for the member to the liar, and would ask the liar whether
// forged messages are genuine.
func TestFalseRPCAddress(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		p := l.group("alice", "bob")
		addr := func() string {
			m, _ := p[1].Member(p[0].id)
			return m.RPCAddr
		}
		x, want := l.liar(), addr()
		for i := range uint32(100) {
			a := p[0].announce(seconds() + 100 + i)
			a.Meta, _ = proto.Marshal(&membershipv1.Meta{RpcAddr: "10.66.6.6:1", Proof: proofOf(p[0].secret), JoinedAt: 1})
			x.tell(pack(msgAlive, a), p[1])
			<-time.After(10 * time.Millisecond)
			if got := addr(); got != want {
				t.Fatalf("bob takes %s for the address of alice, want %s", got, want)
			}
		}
		l.unharmed(p[0], p[1:])
	})
}

// TestAnswersWithAWrongClock accuses a member whose clock is ahead. The accusation has the highest
// incarnation that the member answers. The others must accept the answer. Otherwise, accusations
// could keep the member lost.
func TestAnswersWithAWrongClock(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := testGuard()
		highest := seconds()
		for g.checkIncarnation(rumour{kind: msgSuspect, Node: g.view.self, Incarnation: highest + 1}) == nil {
			highest++
		}
		const ahead = 20 // seconds
		if err := g.checkIncarnation(rumour{kind: msgAlive, Node: "other~1", Incarnation: highest + 1 + ahead}); err != nil {
			t.Error(err)
		}
	})
}

// TestNewcomerAtAnotherAddress announces a newcomer at a false address before the newcomer joins.
// memberlist alone would believe the first address, and lose the newcomer for half a minute.
func TestNewcomerAtAnotherAddress(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		p := l.group("alice", "bob", "carol")
		dave, x := l.start("dave"), l.liar()
		lie := dave.announce(1)
		lie.Addr, lie.Port = []byte{10, 66, 6, 7}, 9
		x.tell(pack(msgAlive, lie), p[1:]...)
		<-time.After(10 * time.Millisecond)
		dave.join(p[0])
		l.eventually(2*time.Second, func() error {
			for _, o := range p {
				if m, _ := o.Member(dave.id); m.Addr != dave.Addr() {
					return fmt.Errorf("%s takes %q for the address of dave", o.cfg.Name, m.Addr)
				}
			}
			return nil
		})
		l.unharmed(dave, p)
	})
}

// TestFloodOfMembers announces more members than a group may have, many of them with the name of a
// live member.
func TestFloodOfMembers(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		p := l.group("alice", "bob")
		x := l.liar()
		p[0].listed.Add(maxMembers - 1000) // members that the group does not have
		for i := range 1500 {
			name := fmt.Sprint("ghost ", i)
			if i < 500 {
				name = "alice"
			}
			x.tell(pack(msgAlive, invent(name, uint32(i), time.Unix(0, 1))), p[0])
			if i%20 == 0 {
				<-time.After(time.Millisecond)
			}
		}
		<-time.After(time.Second)
		if got := p[0].listed.Load(); got != maxMembers {
			t.Errorf("%d members, want %d", got, maxMembers)
		}
		for _, n := range p {
			if err := n.Set("chat", n.cfg.Name, []byte("is there")); err != nil {
				t.Error(err)
			}
		}
	})
}

// TestFullSyncs sends false states of a member in full syncs.
func TestFullSyncs(t *testing.T) {
	t.Parallel()
	type state struct {
		Name        string
		Addr        []byte
		Port        uint16
		Meta        []byte
		Incarnation uint32
		State       int
		Vsn         []byte
	}
	inLab(t, "lan", func(t *testing.T, l *lab) {
		p := l.group("alice", "bob", "carol")
		n := p[0].announce(1)
		x := l.liar()
		for _, s := range []struct {
			state       int
			incarnation uint32
		}{{0, math.MaxUint32}, {1, math.MaxUint32}, {2, math.MaxUint32}, {3, math.MaxUint32}, {3, 5}, {2, 5}, {7, 1}} {
			message := pack(msgPushPull, syncHeader{Nodes: 2})
			for _, node := range []state{
				{n.Node, n.Addr, n.Port, n.Meta, s.incarnation, s.state, n.Vsn}, {Name: ""},
			} {
				message = append(message, pack(0, node)[1:]...)
			}
			if answer := x.stream(message, p[1]); len(answer) == 0 || answer[0] != msgPushPull {
				t.Errorf("%+v: got the answer %.20q, want a full sync", s, answer)
			}
			l.unharmed(p[0], p[1:])
		}
		// Send the same member as a list. memberlist would read its fields by position.
		var list []byte
		byPlace := &codec.MsgpackHandle{}
		byPlace.StructToArray = true
		if err := codec.NewEncoderBytes(&list, byPlace).Encode(state{Name: n.Node, Incarnation: math.MaxUint32, State: 1, Vsn: n.Vsn}); err != nil {
			t.Fatal(err)
		}
		x.stream(append(pack(msgPushPull, syncHeader{Nodes: 1}), list...), p[1])
		<-time.After(time.Minute)
		l.unharmed(p[0], p[1:])
		if got := p[1].Stats().Refused; got < 7 {
			t.Errorf("%d members were refused, want at least 7", got)
		}
		claim := pack(msgPushPull, syncHeader{Nodes: 1 << 20, UserStateLen: 0})
		if answer := x.stream(claim, p[1]); len(answer) > 0 {
			t.Errorf("a full sync that lacks the million members it claims: got the answer %q, want none", answer)
		}
	})
}

// TestFloodOfBroadcasts checks that a member can broadcast and leave while a liar sends more
// broadcasts than the group can relay.
func TestFloodOfBroadcasts(t *testing.T) {
	t.Parallel()
	inLab(t, "lan", func(t *testing.T, l *lab) {
		p := l.group("alice", "bob", "carol")
		x := l.liar()
		for i := range 10 * maxQueuedBroadcasts {
			data := &membershipv1.Data{App: "noise", Payload: fmt.Append(nil, i)}
			x.tell(gossiped(&membershipv1.Gossip{What: &membershipv1.Gossip_Data{Data: data}}, p[0]), p[1:]...)
			if i%100 == 0 {
				<-time.After(time.Millisecond)
			}
		}
		l.unharmed(p[1], []*peer{p[0], p[2]})
		if err := p[1].Leave(t.Context()); err != nil {
			t.Error(err)
		}
		l.eventually(time.Second, func() error { return errors.Join(p[0].stateOf(p[1], app.Left), p[2].stateOf(p[1], app.Left)) })
	})
}

// TestStreamsAreBounded opens many endless streams and a short one. The short one must stay open.
func TestStreamsAreBounded(t *testing.T) {
	t.Parallel()
	tr := testTransport()
	g, forget := tr.guard, func() bool { return true }
	var conns []*stream
	for range maxReceivingBytes/maxStreamMessage + 5 {
		c := &stream{Conn: &endless{}, t: tr, cancelAutoClose: forget}
		conns = append(conns, c)
		g.budget.reserve(c, maxStreamMessage)
	}
	short := &stream{Conn: &endless{}, t: tr, cancelAutoClose: forget}
	g.budget.reserve(short, 1000)
	closed := 0
	for _, c := range conns {
		if c.Conn.(*endless).closed {
			closed++
		}
	}
	if closed != 6 || short.Conn.(*endless).closed {
		t.Errorf("%d streams are closed, want 6; the short stream is closed: %t", closed, short.Conn.(*endless).closed)
	}
	for _, c := range append(conns, short) {
		_ = c.Close()
	}
	if len(g.budget.sizes) != 0 {
		t.Errorf("after all streams are closed, intake still counts %d streams", len(g.budget.sizes))
	}
	// A value that claims to be longer than its message does not take memory.
	message := binary.BigEndian.AppendUint32([]byte{msgPushPull, 0x81, 0xa1, 'x', 0xc6}, math.MaxUint32)
	if _, err := g.filterStreamMessage(message); err == nil {
		t.Error("the guard accepted a message with a value that claims to be longer than the message")
	}
	if _, err := (&stream{Conn: &endless{start: []byte{0xff}}, t: tr}).Read(make([]byte, 1)); !errors.Is(err, errTooLong) {
		t.Errorf("a message that claims to have 4 GB: got %v, want errTooLong", err)
	}
}

// endless is a connection that delivers zeros without end.
type endless struct {
	net.Conn
	start  []byte
	closed bool
}

func (e *endless) Close() error { e.closed = true; return nil }

func (e *endless) Read(b []byte) (int, error) {
	if e.closed {
		return 0, errors.New("closed")
	}
	n := copy(b, e.start)
	e.start = e.start[n:]
	clear(b[n:])
	return len(b), nil
}

// TestLongLiar lets a liar send lies to a group for 20 minutes. Each minute, a member broadcasts
// and writes, and all others must receive both. The liar invents only one member. With as many
// invented members as real ones, much gossip would go to them, and some broadcasts would miss a
// member.
func TestLongLiar(t *testing.T) {
	t.Parallel()
	need.Slow(t)
	inLab(t, "lan", func(t *testing.T, l *lab) {
		names := []string{"alice", "bob", "carol", "dave"}
		p := l.group(names...)
		x := l.liar()
		random := rand.New(rand.NewPCG(1, 0))
		kinds := slices.DeleteFunc(slices.Sorted(maps.Keys(lies)), func(k string) bool { return k == "a false namesake" })
		for minute := range 20 {
			for range 60 {
				victim := p[random.IntN(len(p))]
				for _, to := range p {
					if random.IntN(3) > 0 {
						x.tell(lies[kinds[random.IntN(len(kinds))]](victim), to)
					}
				}
				<-time.After(time.Second)
			}
			x.tell(pack(msgAlive, ghost(uint32(minute))), p...)
			speaker := p[minute%len(p)]
			key, word := fmt.Sprint("minute ", minute), fmt.Sprint("word ", minute)
			if err := errors.Join(speaker.Broadcast("chat", []byte(word)), speaker.Set("chat", key, []byte(word))); err != nil {
				t.Fatal(err)
			}
			for _, to := range p {
				l.eventually(10*time.Second, func() error {
					if got, _ := to.Get("chat", key); string(got) != word {
						return fmt.Errorf("%s has %q for %s", to.cfg.Name, got, key)
					}
					if to == speaker {
						return nil
					}
					return to.heardWord(word)
				})
			}
		}
		for _, to := range p {
			for _, name := range names {
				if got := to.events(name); strings.Contains(got, "lost") || strings.Contains(got, "left") {
					t.Errorf("events about %[2]s at %[1]s: got %[3]q, want neither lost nor left", to.cfg.Name, name, got)
				}
			}
		}
		late := l.start("late")
		late.join(p[0])
		l.eventually(10*time.Second, func() error { return late.sees(app.Alive, append(names, "late")...) })
		if err := p[1].Leave(t.Context()); err != nil {
			t.Error(err)
		}
		p[2].kill()
		l.eventually(time.Minute, func() error { return errors.Join(p[0].stateOf(p[1], app.Left), p[0].stateOf(p[2], app.Lost)) })
	})
}
