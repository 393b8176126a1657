package peer

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/network"
	appv1 "peerlab.example/peerlab/proto/peerlab/app/v1"
)

// listens opens a listener for a service.
func (p *testPeer) listens(service string) net.Listener {
	p.lab.t.Helper()
	l, err := p.app.peer.Listen(service)
	if err != nil {
		p.lab.t.Fatal(err)
	}
	return l
}

// connects opens a connection and returns both ends.
func (p *testPeer) connects(l net.Listener) (near, far net.Conn) {
	p.lab.t.Helper()
	to := l.Addr().(app.Addr)
	eventually(p.lab.t, func() (err error) { // gossip may be slower than the test
		near, err = p.app.peer.Connect(context.Background(), to.Member, to.Service)
		return err
	})
	far, err := l.Accept()
	if err != nil {
		p.lab.t.Fatal(err)
	}
	return near, far
}

// wantText writes at one end of a connection and reads at the other.
func wantText(t *testing.T, from io.Writer, to io.Reader, text string) {
	t.Helper()
	if _, err := io.WriteString(from, text); err != nil {
		t.Fatal(err)
	}
	got := make([]byte, len(text))
	if _, err := io.ReadFull(to, got); err != nil || string(got) != text {
		t.Fatalf("read %q, error %v; want %q", got, err, text)
	}
}

func wantError(t *testing.T, err, is error, text string) {
	t.Helper()
	if err == nil || is != nil && !errors.Is(err, is) || !strings.Contains(err.Error(), text) {
		t.Errorf("got error %v; want error %v (<nil> means any) with %q in it", err, is, text)
	}
}

func TestConnect(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice, bob := l.joined("alice"), l.joined("bob")
		echo := bob.listens("echo")
		for _, p := range []*testPeer{alice, bob} { // bob connects to himself
			near, far := p.connects(echo)
			wantText(t, near, far, "question")
			wantText(t, far, near, "answer")
			if got := near.LocalAddr().String() + " " + near.RemoteAddr().String(); got != p.Name()+"/echo bob/echo" {
				t.Errorf("wrong local or remote address at the near end: %s", got)
			}
			if got := far.LocalAddr().String() + " " + far.RemoteAddr().String(); got != "bob/echo "+p.Name()+"/echo" {
				t.Errorf("wrong local or remote address at the far end: %s", got)
			}

			_ = near.SetReadDeadline(time.Now().Add(time.Minute))
			start := time.Now()
			if _, err := near.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) || time.Since(start) != time.Minute {
				t.Errorf("read returned error %v after %s, want a timeout after 1m", err, time.Since(start))
			}
			_ = near.Close()
			if _, err := near.Write([]byte("x")); !errors.Is(err, net.ErrClosed) {
				t.Errorf("write after close: got error %v, want net.ErrClosed", err)
			}
			if _, err := far.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
				t.Errorf("read after the other end has closed: got error %v, want EOF", err)
			}
		}
	})
}

func TestConnectErrors(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice, bob := l.joined("alice"), l.joined("bob")
		carol := l.joined("carol", func(_ *Config, d *Deps) { d.Apps = nil })
		alice.sees("alice", "bob", "carol")
		connect := func(member, service string) error {
			_, err := alice.app.peer.Connect(context.Background(), member, service)
			return err
		}
		echo := bob.listens("echo")
		_, err := bob.app.peer.Listen("echo")
		wantError(t, err, nil, "listen bob/echo: the service is in use")
		_, err = bob.app.peer.Listen("a b")
		wantError(t, err, nil, "letters, digits")
		wantError(t, connect("bob", "ech"), nil, "connect to bob/ech: the application does not listen for this service there")
		wantError(t, connect("bobby", "echo"), app.ErrGone, "bobby/echo: the member is gone: no member is called")
		wantError(t, connect("carol", "echo"), app.ErrNotRunning, "carol/echo")

		if err := echo.Close(); err != nil {
			t.Fatal(err)
		}
		_, err = echo.Accept()
		wantError(t, err, net.ErrClosed, "accept peerlab bob/echo")
		wantError(t, connect("bob", "echo"), nil, "does not listen")
		near, far := alice.connects(bob.listens("echo")) // the name is free again

		do("notes stop", alice)
		if _, err := far.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("read from an application that has stopped: got error %v, want EOF", err)
		}
		_, err = near.Write([]byte("x"))
		wantError(t, err, net.ErrClosed, "")
		wantError(t, connect("bob", "echo"), app.ErrNotStarted, "")
		_, err = alice.app.peer.Listen("echo")
		wantError(t, err, app.ErrNotStarted, "")
		do("notes start", alice)

		carol.leave()
		alice.sees("alice", "bob")
		wantError(t, connect("carol", "echo"), app.ErrGone, "left")
		bob.crash()
		wantError(t, connect("bob", "echo"), nil, "refused") // membership has not noticed
	})
}

func TestAddressesSurviveRestarts(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice, bob := l.joined("alice"), l.joined("bob")
		alice.connects(bob.listens("echo"))
		bob.crash()
		bob = l.joined("bob")
		near, far := alice.connects(bob.listens("echo"))
		wantText(t, near, far, "again")
	})
}

func TestFaultsActOnConnections(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice, bob := l.joined("alice"), l.joined("bob")
		near, far := alice.connects(bob.listens("echo"))
		do("fault latency 100ms alice -> bob on streams", alice)
		start := time.Now()
		wantText(t, near, far, "late")
		wantText(t, far, near, "late")
		if took := time.Since(start); took < 100*time.Millisecond {
			t.Errorf("there and back took %s, want at least 100ms", took)
		}
		do("fault heal", alice, bob)

		do("fault partition alice | bob on streams for 1m", alice, bob)
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_, err := alice.app.peer.Connect(ctx, "bob", "echo")
		wantError(t, err, context.DeadlineExceeded, "connect to bob/echo")
		start = time.Now()
		wantText(t, near, far, "after the split")
		if took := time.Since(start); took < 58*time.Second {
			t.Errorf("a message arrived after %s, want it to wait until the split ends", took)
		}
	})
}

// secured gives a peer TLS and a token.
func secured(t *testing.T, c daemon.SecurityConfig) func(*Config, *Deps) {
	return func(cfg *Config, d *Deps) {
		t.Helper()
		c.Hosts = []string{network.HostOf(cfg.Listen)}
		s, err := daemon.LoadSecurity(c)
		if err != nil {
			t.Fatal(err)
		}
		d.Security = s
	}
}

func TestConnectionsUseTLSAndToken(t *testing.T) {
	inLab(t, func(l *testLab) {
		ca, key, err := daemon.NewCA()
		if err != nil {
			t.Fatal(err)
		}
		lab := secured(t, daemon.SecurityConfig{CA: ca, CAKey: key, Token: "sixteen bytes or more"})
		alice, bob := l.joined("alice", lab), l.joined("bob", lab)
		near, far := alice.connects(bob.listens("echo"))
		wantText(t, near, far, "question")
		wantText(t, far, near, "answer")

		a, b := alice.socket("dice"), bob.socket("dice")
		wantPacket(t, a, b, "six")

		carol := l.joined("carol", secured(t, daemon.SecurityConfig{Token: "sixteen bytes or more", Insecure: true}))
		for from, to := range map[*testPeer]*testPeer{alice: carol, carol: alice} {
			from.sees("alice", "bob", "carol")
			_, err := from.app.peer.Connect(context.Background(), to.Name(), "echo")
			wantError(t, err, nil, "perhaps only one of the two peers uses TLS")
		}

		if got := l.sayHello(alice, bob, "notes", "echo"); strings.Contains(got, "does not send") {
			t.Errorf("a stranger without TLS got the answer %q", got)
		}
	})
}

// sayHello claims that a connection to bob comes from alice, and returns the answer.
func (l *testLab) sayHello(alice, bob *testPeer, application, service string) string {
	l.t.Helper()
	stranger, err := l.network.Host("10.0.0.99").Dial(context.Background(), network.Streams, bob.RPCAddr())
	if err != nil {
		l.t.Fatal(err)
	}
	claim := &appv1.ConfirmRequest{From: alice.self().ID, To: bob.self().ID, Epoch: 7}
	text, err := json.Marshal(hello{App: application, Service: service, Claim: claim})
	if err != nil {
		l.t.Fatal(err)
	}
	_, _ = stranger.Write(append([]byte{appConnection}, text...)) // fails if bob refuses before the text is complete
	answer, _ := io.ReadAll(stranger)
	return string(answer)
}

// TestOnlyMembersConnect checks that a stranger that pretends to be alice cannot connect, and does not
// learn which applications and services bob has.
func TestOnlyMembersConnect(t *testing.T) {
	inLab(t, func(l *testLab) {
		var m mail
		alice, bob := l.joined("alice"), l.joined("bob", mailing(&m))
		bob.listens("echo")
		bob.mustDo("mail stop")
		alice.sees("alice", "bob")
		for _, asked := range []string{"notes/echo", "notes/none", "mail/echo", "none/echo"} {
			application, service, _ := strings.Cut(asked, "/")
			if got := l.sayHello(alice, bob, application, service); !strings.HasSuffix(got, "does not send these messages") {
				t.Errorf("a stranger that asks for %s got the answer %q, want a refusal", asked, got)
			}
		}
	})
}
