package peer_test

import (
	"bytes"
	"context"
	"log/slog"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/testkit/testfile"
	"peerlab.example/peerlab/peer"
)

// mailbox is an application that can send messages to itself at other members.
type mailbox struct {
	watcher
	peer app.Peer
}

func (m *mailbox) Start(_ context.Context, p app.Peer) error { m.peer = p; return nil }
func (*mailbox) Receive(app.Member, []byte)                  {}

// TestOwnCertificate starts peers that make their own certificates. Members must accept them at the
// address that the peers announce.
func TestOwnCertificate(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("other systems have only one loopback address")
	}
	cert, key, err := daemon.NewCA()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for name, text := range map[string][]byte{"ca.pem": cert, "ca-key.pem": key, "token": []byte("sixteen bytes or more")} {
		testfile.Write(t, filepath.Join(dir, name), text)
	}
	open := func(name, host, first string) (*peer.Peer, *mailbox) {
		m := &mailbox{watcher: newWatcher()}
		p, err := peer.Start(t.Context(), peer.Config{
			Name: name, Bootstrap: first, Listen: host + ":0", Gossip: host + ":0",
			TLSCA: filepath.Join(dir, "ca.pem"), TLSCAKey: filepath.Join(dir, "ca-key.pem"), TokenFile: filepath.Join(dir, "token"),
		}, m)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = p.Close() })
		return p, m
	}
	a, first := open("a", "127.0.0.2", "")
	b, m := open("b", "127.0.0.3", "dns:"+a.Members()[0].Addr)
	member{b, m.watcher}.sees(t, 2)
	if err := m.peer.Send(t.Context(), a.Members()[0], []byte("hello")); err != nil {
		t.Error(err)
	}
	caller := func(_ context.Context, from app.Member, _ any) (string, error) { return from.Name, nil }
	app.Remote(first.peer, "caller", caller)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if got, err := app.Remote(m.peer, "caller", caller)(ctx, app.Member{Name: "a"}, nil); got != "b" {
		t.Errorf("a call returned %q and error %v, want b", got, err)
	}
}

// TestWrongToken checks that the log of a peer says why the others refuse it.
func TestWrongToken(t *testing.T) {
	var log bytes.Buffer
	logger := slog.New(slog.NewTextHandler(&log, nil))
	var first string
	var peers []*peer.Peer
	for _, name := range []string{"a", "b"} {
		token := testfile.Temp(t, "token", name+": sixteen bytes or more")
		p, err := peer.Start(t.Context(), peer.Config{Name: name, TokenFile: token, Bootstrap: first, Logger: logger})
		if err != nil {
			t.Fatal(err)
		}
		first = "dns:" + p.Members()[0].Addr
		peers = append(peers, p)
	}
	for _, p := range peers {
		_ = p.Close()
	}
	if !strings.Contains(log.String(), "it uses another token") {
		t.Errorf("the log does not say why b is alone: %s", &log)
	}
}
