package netns

import (
	"testing"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/network/nat"
)

// TestFaultsAndCountsFollowAMove lets alice, with her router, inherit the address of carol, who is cut off from dave.
func TestFaultsAndCountsFollowAMove(t *testing.T) {
	t.Parallel()
	l := startMetered(t)
	set(t, l.Namespaces, "partition dave | carol")
	dave, old := l.socket("dave", 4000), l.socket("carol", 4000).addr
	l.must(l.Move(t.Context(), "carol", "carol", 1))
	carol := l.socket("carol", 4001)
	dave.sendMany(old, 10, 72)
	dave.sendMany(carol.addr, 10, 72)
	l.counted("dave", network.Traffic{SentPackets: 20, SentBytes: 2000})

	l.must(l.Move(t.Context(), "alice", "carol", 0))
	alice := l.socket("alice", 4000)
	if alice.addr != old {
		t.Fatalf("alice is at %s, want %s", alice.addr, old)
	}
	alice.sendMany(carol.addr, 5, 72)
	l.counted("carol", network.Traffic{ReceivedPackets: 5, ReceivedBytes: 500})
	dave.reaches(alice, alice.reaches(dave, dave.addr))
	dave.meets(nat.Private, alice, old)
}

// TestTrafficWithAnOldAddressCounts checks that a meter no longer takes that address for its own.
func TestTrafficWithAnOldAddressCounts(t *testing.T) {
	t.Parallel()
	l := startMetered(t)
	l.must(l.Move(t.Context(), "carol", "carol", 1))
	l.must(l.Move(t.Context(), "dave", "carol", 0))
	l.socket("dave", 4000).sendMany(l.socket("carol", 4000).addr, 10, 72)
	l.counted("carol", network.Traffic{ReceivedPackets: 10, ReceivedBytes: 1000})
}
