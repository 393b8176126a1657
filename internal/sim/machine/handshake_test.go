package machine

import (
	"net/netip"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/network"
)

// newCaller returns a world in which connect opens a connection from alice to bob.
func newCaller(t *testing.T, seed uint64) (l *lab, connect func() *Socket) {
	t.Helper()
	l, to, port := &lab{World: NewWorld(t.Context(), seed)}, netip.AddrPortFrom(bob, 1), uint16(0)
	t.Cleanup(l.Close)
	l.SetLinks(nameOf, network.Links{})
	l.bare(TCP, to).Listen(9)
	return l, func() *Socket {
		port++
		client := l.bare(TCP, netip.AddrPortFrom(alice, port))
		client.dial(to)
		l.Run(l.Now() + time.Second)
		return client
	}
}

// answered sends a request, and reports whether its whole reply has arrived.
func answered(l *lab, client *Socket) bool {
	client.write([]byte("hello"))
	l.Run(l.Now() + time.Second)
	client.other.write([]byte("welcome"))
	l.Run(l.Now() + time.Second)
	n, _ := client.read(make([]byte, 99))
	return n == len("welcome")
}

func TestHandshakeCutsEachOfTheFirstReplies(t *testing.T) {
	const later = handshakeReplies + 3
	cutAt, resets := map[int]int{}, 0
	for seed := range uint64(400) {
		l, connect := newCaller(t, seed)
		fault(t, l.World, "handshake cut 30% bob -> alice")
		client, n := connect(), 0
		for n < later && answered(l, client) {
			n++
		}
		cutAt[n]++
		if n < later && !client.eof {
			resets++
		}
	}
	// Of 400 connections, 30% are cut at each of the four replies.
	for n, want := range map[int]int{0: 120, 1: 84, 2: 59, 3: 41, 4: 0, 5: 0, 6: 0, later: 96} {
		if got := cutAt[n]; got < want*2/3 || got > want*4/3 {
			t.Errorf("%d connections had %d whole replies, want about %d", got, n, want)
		}
	}
	if resets < 100 || resets > 200 {
		t.Errorf("%d connections were reset, want half of 304", resets)
	}
}

func TestHandshakeHangsUntilItsEnd(t *testing.T) {
	l, connect := newCaller(t, 1)
	fault(t, l.World, "handshake hang 100% alice -> bob")
	if !answered(l, connect()) {
		t.Error("the fault hits the wrong direction")
	}
	fault(t, l.World, "handshake hang 100% bob -> alice")
	client := connect()
	if answered(l, client) || client.Status() != 0 {
		t.Fatalf("the reply does not hang; the error is %d", client.Status())
	}
	fault(t, l.World, "handshake hang 100% bob -> alice except alice bob") // as after "lab heal alice bob"
	if string(client.in) != "welcome" {
		t.Errorf("after the fault, got %q", client.in)
	}
}
