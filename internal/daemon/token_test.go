package daemon

import (
	"crypto/cipher"
	"strings"
	"sync"
	"testing"

	"github.com/rs/zerolog"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/testkit/testfile"
	nodev1 "peerlab.example/peerlab/proto/peerlab/node/v1"
)

// understands reports whether b can decrypt the gossip of a.
func understands(a, b *Security) bool {
	text := a.GossipKeys("lab")()[0].Seal(nil, nil, []byte("hello"), nil)
	for _, key := range b.GossipKeys("lab")() {
		if _, err := key.Open(nil, nil, text, nil); err == nil {
			return true
		}
	}
	return false
}

// TestReload replaces the token of two daemons in three steps. In each step, one daemon changes first.
// The daemons must always understand each other.
func TestReload(t *testing.T) {
	t.Parallel()
	const before, after = "the token of last year", "the token of this year"
	var paths [2]string
	var nodes [2]*Security
	for i := range nodes {
		paths[i] = testfile.Temp(t, "token", before+"\n")
		nodes[i] = load(t, SecurityConfig{TokenFile: paths[i]})
	}
	change := func(i int, text string) error {
		t.Helper()
		testfile.Write(t, paths[i], text)
		return nodes[i].Reload(zerolog.Nop())
	}
	srv, _ := startServer(t, nodes[0])
	conn := dial(t, srv, nodes[1]) // stays open
	works := func() bool {
		_, err := nodev1.NewNodeServiceClient(conn).Version(t.Context(), &nodev1.VersionRequest{})
		return err == nil && understands(nodes[0], nodes[1]) && understands(nodes[1], nodes[0])
	}
	for _, step := range []string{before + "\n" + after, after + "\n" + before, after} {
		for i := range nodes {
			if err := change(i, step); err != nil || !works() {
				t.Errorf("node %d cannot talk to the other after %q (%v)", i, step, err)
			}
		}
	}
	if _, err := version(t, srv.Addr(), load(t, SecurityConfig{Token: before})); status.Code(err) != codes.Unauthenticated {
		t.Errorf("the removed token is not refused: %v", err)
	}
	if err := change(0, "short"); !works() || err == nil || !strings.Contains(err.Error(), "the old ones stay in use") {
		t.Errorf("after a reload of an invalid token file: works() is %v, want true; the error is %v", works(), err)
	}
}

// TestKeysAreDerivedOnce sends many packets at the moment of a reload. If each packet derived the
// keys, the daemon would be busy for seconds.
func TestKeysAreDerivedOnce(t *testing.T) {
	t.Parallel()
	reloaded := &tokens{lab: []string{"a token of sixteen bytes"}}
	var keys [8][]cipher.AEAD
	var packets sync.WaitGroup
	for i := range keys {
		packets.Go(func() { keys[i] = reloaded.gossipKeys("lab") })
	}
	packets.Wait()
	for i := range keys {
		if &keys[i][0] != &keys[0][0] {
			t.Errorf("packet %d derived the keys again", i)
		}
	}
}

func BenchmarkGossipKeys(b *testing.B) {
	for b.Loop() {
		(&tokens{lab: []string{"a token of sixteen bytes"}}).gossipKeys("lab")
	}
}
