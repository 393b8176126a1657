package peer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/membership"
	appv1 "peerlab.example/peerlab/proto/peerlab/app/v1"
)

func noMembership(c *Config, _ *Deps) { c.Tuning, _ = membership.Profile(membership.NoMembership) }

// strangers returns two peers without membership that the roster does not name.
func (l *testLab) strangers(change ...func(*Config, *Deps)) (carol, dave *testPeer) {
	change = append(change, noMembership)
	do("bootstrap config --max-peers 2", l.joined("alice", change...))
	l.joined("bob", change...)
	return l.joined("carol", change...), l.joined("dave", change...)
}

// byID returns what an application knows of a peer whose ID it has found in a message.
func (p *testPeer) byID() app.Member { return app.Member{ID: p.self().ID} }

func (p *testPeer) wantContacts(want string) {
	p.lab.t.Helper()
	if got := strings.Join(phrase.Each(p.app.peer.Members(), func(m app.Member) string { return m.Name }), " "); got != want {
		p.lab.t.Errorf("%s has the members %q, want %q", p.Name(), got, want)
	}
}

func TestContactsComeFromTheRoster(t *testing.T) {
	inLab(t, func(l *testLab) {
		// bob and carol are older than alice by their clocks, but come later.
		alice, bob, carol := l.peer("alice", noMembership), l.peer("bob", noMembership), l.peer("carol", noMembership)
		bob.SkewClock(-time.Hour)
		carol.SkewClock(-time.Hour)
		alice.mustInit()
		do("bootstrap config --max-peers 2", alice)
		bob.mustInit()
		carol.mustInit()
		<-time.After(time.Minute)
		alice.wantContacts("alice bob")
		bob.wantContacts("alice bob")
		carol.wantContacts("alice bob carol")
		if got, want := carol.Members()[1].JoinedAt, bob.self().JoinedAt; !got.Equal(want) {
			t.Errorf("bob has started at %s, want %s, as by his own clock", got, want)
		}

		alice.crash()
		bob.crash()
		<-time.After(idleLeases * 30 * time.Second)
		l.roster("carol")
		l.joined("dave", noMembership).wantContacts("carol dave")
	})
}

func TestPeersOfTheSameAgeSeeOneOrder(t *testing.T) {
	inLab(t, func(l *testLab) {
		names := strings.Fields("e b f a d c")
		var peers []*testPeer
		for i, name := range names {
			peers = append(peers, l.joined(name, noMembership))
			peers[i].wantContacts(strings.Join(names[:i+1], " "))
		}
		<-time.After(time.Minute)
		for _, p := range peers {
			p.wantContacts(strings.Join(names, " "))
		}
	})
}

func TestOnePeerIsFirstAfterAllHaveRestartedAtTheirAddresses(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice, bob := l.joined("alice", noMembership), l.joined("bob", noMembership)
		do("member shutdown", alice)
		do("member shutdown", bob)
		<-time.After(time.Second)
		alice.mustInit()
		bob.mustInit()
		<-time.After(time.Minute)
		alice.wantContacts("alice bob")
		bob.wantContacts("alice bob")
	})
}

func TestPeersOutsideTheRosterRarelyCallTheService(t *testing.T) {
	inLab(t, func(l *testLab) {
		carol, _ := l.strangers()
		<-time.After(time.Hour)
		for range 600 {
			carol.app.peer.Members()
			<-time.After(time.Second)
		}
		l.calls.mu.Lock()
		defer l.calls.mu.Unlock()
		// In 70 minutes, a call every five leases makes 28. carol adds 20, one for each lease.
		if carol, dave := l.calls.refills["carol"], l.calls.refills["dave"]; carol < 30 || carol > 80 || dave < 14 || dave > 60 {
			t.Errorf("got %d and %d calls, want about 48 and 28", carol, dave)
		}
	})
}

func TestAnIDIsEnough(t *testing.T) {
	inLab(t, func(l *testLab) {
		carol, dave := l.strangers()
		c, d := carol.socket("dice"), dave.socket("dice")
		if got := d.LocalAddr().(app.Addr).Member; got != "dave@"+dave.RPCAddr() {
			t.Errorf("got the address %q", got)
		}
		wantPacket(t, c, d, "six")
		wantPacket(t, d, c, "five")
		near, far := carol.connects(dave.listens("dice"))
		if near.RemoteAddr() != d.LocalAddr() || far.RemoteAddr() != c.LocalAddr() {
			t.Errorf("got a connection from %v to %v", far.RemoteAddr(), near.RemoteAddr())
		}
		if err := carol.app.peer.Send(l.t.Context(), dave.byID(), []byte("hello")); err != nil {
			t.Error(err)
		}
		if got := dave.app.heard(); !slices.Equal(got, []string{"start", "carol says hello"}) {
			t.Errorf("dave has heard %q", got)
		}
		conn, err := carol.app.peer.Dial(dave.byID())
		if err == nil {
			_, err = appv1.NewAppServiceClient(conn).Confirm(l.t.Context(), &appv1.ConfirmRequest{})
		}
		if err != nil {
			t.Error(err)
		}

		_, err = c.WriteTo(nil, app.Addr{Member: "dave", Service: "dice"})
		wantError(t, err, nil, `does not know where "dave" is; use its ID`)
		_, err = carol.app.peer.Dial(app.Member{RPCAddr: dave.RPCAddr()})
		wantError(t, err, nil, "needs the member's ID")
	})
}

func TestParseID(t *testing.T) {
	t.Parallel()
	for id, want := range map[string]string{
		"bob@10.0.0.1:80": "bob 10.0.0.1:80", "bob@home@[::1]:80": "bob@home [::1]:80",
		"bob": "", "@10.0.0.1:80": "", "bob@example.org:80": "", "bob@10.0.0.1": "", "b\x1bb@10.0.0.1:80": "", "bob@[fe80::1%\xff]:80": "",
	} {
		if name, addr, ok := parseID(id); ok != (want != "") || ok && name+" "+addr != want {
			t.Errorf("%q: got %q, %q and %v, want %q", id, name, addr, ok, want)
		}
	}
}

func TestFaultsApplyToStrangers(t *testing.T) {
	inLab(t, func(l *testLab) {
		carol, dave := l.strangers()
		c, d := carol.socket("dice"), dave.socket("dice")
		do("fault partition carol | dave for 1m", carol)
		_, _ = d.WriteTo([]byte("lost"), c.LocalAddr()) // carol has never heard of dave
		<-time.After(time.Second)
		_, _ = c.WriteTo([]byte("lost"), d.LocalAddr())
		for _, socket := range []net.PacketConn{c, d} {
			_ = socket.SetReadDeadline(time.Now().Add(time.Second))
			if _, _, err := socket.ReadFrom(make([]byte, 9)); !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("%v: got error %v, want a timeout", socket.LocalAddr(), err)
			}
		}
		patient, cancel := context.WithTimeout(l.t.Context(), 30*time.Second)
		defer cancel()
		wantError(t, carol.app.peer.Send(patient, dave.byID(), []byte("lost")), app.ErrGone, "not reached")
		<-time.After(time.Minute)
		if err := carol.app.peer.Send(l.t.Context(), dave.byID(), []byte("healed")); err != nil {
			t.Error(err)
		}
		if got := dave.app.heard(); !slices.Equal(got, []string{"start", "carol says healed"}) {
			t.Errorf("dave has heard %q", got)
		}
	})
}

func TestContactsNeedTheToken(t *testing.T) {
	inLab(t, func(l *testLab) {
		ca, key, err := daemon.NewCA()
		if err != nil {
			t.Fatal(err)
		}
		lab := daemon.SecurityConfig{CA: ca, CAKey: key, Token: "sixteen bytes or more"}
		carol, dave := l.strangers(secured(t, lab))
		echo, dice := dave.listens("echo"), dave.socket("dice")
		near, far := carol.connects(echo)
		wantText(t, near, far, "question")

		lab.Token = "another token of sixteen bytes"
		eve := l.joined("eve", noMembership, secured(t, lab))
		if _, err := eve.app.peer.Connect(l.t.Context(), dave.self().ID, "echo"); err == nil {
			t.Error("eve has connected")
		}
		wantError(t, eve.app.peer.Send(l.t.Context(), dave.byID(), nil), app.ErrGone, "another token")
		_, _ = eve.socket("dice").WriteTo([]byte("forged"), dice.LocalAddr())
		<-time.After(time.Second)
		wantPacket(t, carol.socket("dice"), dice, "six")
	})
}

func TestASendFailsWithItsConnection(t *testing.T) {
	inLab(t, func(l *testLab) {
		carol, dave := l.strangers()
		to := dave.byID()
		send := func() error { return carol.app.peer.Send(l.t.Context(), to, nil) }
		if err := send(); err != nil {
			t.Fatal(err)
		}
		do("notes stop", dave)
		wantError(t, send(), app.ErrNotRunning, "")
		dave.crash()
		began := time.Now()
		wantError(t, send(), app.ErrGone, "refused")
		if waited := time.Since(began); waited > time.Second {
			t.Errorf("Send has waited for %v", waited)
		}
	})
}

func TestIdleConnectionsEnd(t *testing.T) {
	inLab(t, func(l *testLab) {
		carol, dave := l.strangers()
		for i := range 2 {
			if err := carol.app.peer.Send(l.t.Context(), dave.byID(), fmt.Append(nil, i)); err != nil {
				t.Fatal(err)
			}
			<-time.After(idleAfter + time.Second)
			h := carol.apps[0]
			h.mu.Lock()
			if len(h.outboxes) != 0 {
				t.Error("the outbox is still there")
			}
			h.mu.Unlock()
		}
		if got := dave.app.heard(); !slices.Equal(got, []string{"start", "carol says 0", "carol says 1"}) {
			t.Errorf("dave has heard %q", got)
		}
	})
}

func TestDialedConnectionsEndWhenIdle(t *testing.T) {
	inLab(t, func(l *testLab) {
		carol, dave := l.strangers()
		wantOpen := func(want int) {
			<-time.After(idleAfter + time.Second)
			carol.mu.Lock()
			defer carol.mu.Unlock()
			if len(carol.conns) != want {
				t.Errorf("got %d connections, want %d", len(carol.conns), want)
			}
		}
		conn, err := carol.app.peer.Dial(dave.byID())
		if err != nil {
			t.Fatal(err)
		}
		client := appv1.NewAppServiceClient(conn)
		for range 2 {
			ctx, cancel := context.WithCancel(l.t.Context())
			_, streamErr := client.Deliver(ctx)
			_, err := client.Confirm(ctx, &appv1.ConfirmRequest{})
			if err := errors.Join(streamErr, err); err != nil {
				t.Error(err)
			}
			wantOpen(1)
			cancel()
			wantOpen(0)
		}
	})
}

// slowStart is an application that takes a second to start.
type slowStart struct{ recorder }

func (*slowStart) Name() string { return "slow" }

func (*slowStart) Start(context.Context, app.Peer) error {
	<-time.After(time.Second)
	return nil
}

func TestMessagesWaitForAContactThatStarts(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice := l.peer("alice", noMembership, func(_ *Config, d *Deps) { d.Apps = append([]app.App{&slowStart{}}, d.Apps...) })
		go func() { _ = alice.Init(l.t.Context(), l.t.Logf) }()
		l.roster("alice")
		bob := l.joined("bob", noMembership)
		if err := bob.app.peer.Send(l.t.Context(), bob.app.peer.Members()[0], nil); err != nil {
			t.Error(err)
		}
	})
}

func TestWhatNeedsMembershipIsRefused(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice := l.joined("alice", noMembership)
		const why = "needs membership, but this peer has the profile none"
		wantError(t, alice.app.peer.Broadcast(nil), nil, "Broadcast "+why)
		wantError(t, alice.app.peer.Data().Set("k", nil), nil, "Data "+why)
		for _, line := range []string{"members", "member join", "member health", "broadcast list", "init --min-members 2"} {
			_, err := alice.do(line)
			wantError(t, err, nil, why)
		}
		_, err := alice.do("member configure --profile lan")
		wantError(t, err, nil, "needs restart")
		do("status", alice)
		do("member leave", alice)
		do("member configure --profile lan", alice)
		do("init", alice)
		do("members", alice)
	})
}

func TestTheLatestNameAtAnAddressCounts(t *testing.T) {
	t.Parallel()
	const addr = "10.0.0.2:1"
	c := newContacts("alice", "10.0.0.1:1", time.Time{}, newAddressBook(""))
	for _, name := range []string{"bob", "bob", "carol", "bob"} {
		if _, ok := c.Member(name + "@" + addr); !ok || c.addrBook.name(addr) != name {
			t.Fatalf("after a message of %s, faults take the address for %q", name, c.addrBook.name(addr))
		}
	}
	for range 2 {
		if _, ok := c.Member("-bob@" + addr); ok {
			t.Error("an invalid name was accepted")
		}
	}
}
