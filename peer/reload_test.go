package peer_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/testkit/testfile"
	"peerlab.example/peerlab/peer"
)

// TestReload gives a running peer another token and a certificate of another CA. A newcomer that
// knows only these must be able to join it and send to it.
func TestReload(t *testing.T) {
	dir := t.TempDir()
	in := func(name string) string { return filepath.Join(dir, name) }
	secrets := func(token string) {
		t.Helper()
		if err := os.RemoveAll(in("certs")); err != nil {
			t.Fatal(err)
		}
		if _, err := daemon.MakeCerts(daemon.CertsConfig{Dir: in("certs"), Names: []string{"a", "b"}, Days: 1}); err != nil {
			t.Fatal(err)
		}
		testfile.Write(t, in("token"), token)
	}
	open := func(name, first string) (*peer.Peer, *mailbox) {
		t.Helper()
		m := &mailbox{watcher: newWatcher()}
		p, err := peer.Start(t.Context(), peer.Config{
			Name: name, Bootstrap: first, TokenFile: in("token"),
			TLSCA: in("certs/ca.crt"), TLSCert: in("certs/" + name + ".crt"), TLSKey: in("certs/" + name + ".key"),
		}, m)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = p.Close() })
		return p, m
	}
	secrets("the token of last year")
	a, _ := open("a", "")
	secrets("the token of this year")
	if err := a.Reload(); err != nil {
		t.Fatal(err)
	}
	b, m := open("b", "dns:"+a.Members()[0].Addr)
	member{b, m.watcher}.sees(t, 2)
	if err := m.peer.Send(t.Context(), a.Members()[0], []byte("hello")); err != nil {
		t.Error(err)
	}

	secrets("short")
	if err := a.Reload(); err == nil || !strings.Contains(err.Error(), "the old ones stay in use: token file "+in("token")) {
		t.Errorf("with a short token: got %v, want an error that names the file", err)
	}
}
