package machine

import (
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/network"
)

// connectUnder returns alice's end of a connection to bob under a fault.
func connectUnder(t *testing.T, seed uint64, rule string) (*lab, *Socket) {
	t.Helper()
	l, to := &lab{World: NewWorld(t.Context(), seed)}, netip.AddrPortFrom(bob, 1)
	t.Cleanup(l.Close)
	l.SetLinks(nameOf, network.Links{})
	fault(t, l.World, rule)
	client := l.bare(TCP, netip.AddrPortFrom(alice, 1))
	l.bare(TCP, to).Listen(1)
	client.dial(to)
	l.Run(time.Second)
	return l, client
}

// readPieces returns the result of each read up to the end of the stream.
func readPieces(t *testing.T, s *Socket) (pieces []string) {
	t.Helper()
	w, b := s.machine.world, make([]byte, 1<<14)
	for range 100 {
		w.Run(w.Now() + time.Millisecond)
		switch n, errno := s.read(b); {
		case errno == EAGAIN:
		case errno != 0:
			t.Fatalf("read: got the error %d", errno)
		case n == 0:
			return pieces
		default:
			pieces = append(pieces, string(b[:n]))
		}
	}
	t.Fatal("the stream does not end")
	return nil
}

func TestFragmentSplitsAtAnyByteAndLosesNothing(t *testing.T) {
	const message = "abcdefghijklmnopqrst"
	cuts := map[int]bool{}
	for seed := range uint64(500) {
		l, client := connectUnder(t, seed, "fragment 100%")
		client.write([]byte(message))
		client.hangUp()
		got := readPieces(t, client.other)
		if len(got) < 2 || strings.Join(got, "") != message || !l.HasHit(l.faults[0]) {
			t.Fatalf("got %q, want several pieces of %q", got, message)
		}
		cuts[len(got[0])] = true
	}
	if len(cuts) != len(message)-1 {
		t.Errorf("got cuts at %v, want one after each byte", cuts)
	}
}

func TestFragmentsArriveWithoutReadsAlsoInACopy(t *testing.T) {
	l, client := connectUnder(t, 1, "fragment 100%")
	client.write([]byte("hello"))
	l.Run(l.Now() + time.Millisecond)
	for _, p := range l.Processes() { // a bare process lacks this
		p.random = new(rand.ChaCha8)
	}
	fork := l.Fork()
	defer fork.Close()
	for _, w := range []*World{l.World, fork} {
		w.Run(time.Minute)
		if got := string(w.openSockets()[0].other.in); got != "hello" {
			t.Errorf("got %q, want hello", got)
		}
	}
}

func TestTruncateEndsBothDirectionsAfterAPart(t *testing.T) {
	message := strings.Repeat("0123456789", 800)
	for seed := range uint64(20) {
		l, sender := connectUnder(t, seed, "truncate 100%")
		if seed%2 == 0 {
			sender = sender.other
		}
		sender.write([]byte(message))
		got := strings.Join(readPieces(t, sender.other), "")
		if got == "" || got == message || !strings.HasPrefix(message, got) {
			t.Errorf("got %d bytes, want a part of %d", len(got), len(message))
		}
		readPieces(t, sender)
		sender.write([]byte("more"))
		l.Run(time.Minute)
		if sender.Status() != EPIPE || len(sender.other.in) > 0 {
			t.Errorf("a later write: got the error %d and delivered %q, want EPIPE and nothing", sender.Status(), sender.other.in)
		}
	}
}

func TestPartialMessagesSpareOtherLinksAndTheCoordinatorsMachine(t *testing.T) {
	for rule, controls := range map[string]bool{
		"fragment 100% bob -> alice": false, "truncate 100% bob -> alice": false,
		"fragment 100%": true, "truncate 100%": true,
	} {
		l, client := connectUnder(t, 1, rule)
		client.process.Controls = controls
		client.write([]byte("hello"))
		client.hangUp()
		if got := readPieces(t, client.other); len(got) != 1 || got[0] != "hello" || l.HasHit(l.faults[0]) {
			t.Errorf("%s: got %q, want one piece", rule, got)
		}
	}
}
