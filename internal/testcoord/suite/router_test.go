package suite

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/network/nat"
)

func TestBehind(t *testing.T) {
	t.Parallel()
	home := func(peer string, idle time.Duration) nat.Router {
		return nat.Router{Peer: peer, Kind: nat.Home, Idle: idle}
	}
	for src, want := range map[string][]nat.Router{
		"behind home alice bob idle 30s":                 {home("alice", 30*time.Second), home("bob", 30*time.Second)},
		"group g = p[1..2]\nbehind home g":               {home("p1", nat.DefaultIdle), home("p2", nat.DefaultIdle)},
		"param k = none\nbehind $k alice\nbehind home b": {home("b", nat.DefaultIdle)},
		"peers idle b\nbehind home idle b":               {home("idle", nat.DefaultIdle), home("b", nat.DefaultIdle)},
		"peers a\nbehind home b\nlab add b":              {home("b", nat.DefaultIdle)},
		"behind init\nbehind msg home":                   nil, // a peer with that name
	} {
		s, err := parse("test.lab", src)
		if err != nil {
			t.Errorf("%q: %v", src, err)
		} else if d := cmp.Diff(want, s.Routers); d != "" {
			t.Errorf("%q (-want +got):\n%s", src, d)
		}
	}
}
