package machine

import (
	"net/netip"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/network"
)

// exchange sends a request from alice to bob under a fault, and a reply of some size back. It
// reports whether the reply was lost.
func exchange(t *testing.T, seed uint64, rule string, size int) (lost bool) {
	t.Helper()
	l, to := &lab{World: NewWorld(t.Context(), seed)}, netip.AddrPortFrom(bob, 1)
	defer l.Close()
	l.SetLinks(nameOf, network.Links{})
	fault(t, l.World, rule, "bandwidth 1MB/s") // a long reply arrives in many pieces
	before := l.Fork()
	defer before.Close()
	client := l.bare(TCP, netip.AddrPortFrom(alice, 1))
	l.bare(TCP, to).Listen(1)
	client.dial(to)
	l.Run(time.Second)
	client.write([]byte("charge"))
	l.Run(2 * time.Second)
	server := client.other
	server.write(make([]byte, size))
	l.Run(time.Minute)

	lost = l.HasHit(l.faults[0])
	var want Errno
	if lost {
		want, size = ECONNRESET, 0
	}
	if string(server.in) != "charge" || len(client.in) != size || client.Status() != want || server.Status() != want {
		t.Errorf("%s: got the request %q, %d bytes back, and the errors %d and %d; want %d bytes and the error %d",
			rule, server.in, len(client.in), client.Status(), server.Status(), size, want)
	}
	if before.HasHit(l.faults[0]) {
		t.Errorf("%s: an earlier copy of the world has lost a reply", rule)
	}
	return lost
}

func TestHangupLosesOnlyReplies(t *testing.T) {
	for rule, want := range map[string]bool{
		"hangup 100%":                  true,
		"hangup 100% bob -> alice":     true,
		"hangup 100% alice -> bob":     false,
		"hangup 100% bob -> carol":     false,
		"hangup 100% on streams":       false,
		"hangup 100% except alice bob": false,
	} {
		if got := exchange(t, 1, rule, 2); got != want {
			t.Errorf("%s: lost is %t, want %t", rule, got, want)
		}
	}
}

func TestHangupHitsLongRepliesNoMoreOften(t *testing.T) {
	for _, size := range []int{1, 100_000} {
		lost := 0
		for seed := range uint64(200) {
			if exchange(t, seed, "hangup 30%", size) {
				lost++
			}
		}
		if lost < 35 || lost > 85 {
			t.Errorf("%d of 200 replies of %d bytes were lost, want about 60", lost, size)
		}
	}
}
