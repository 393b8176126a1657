package machine

import (
	"maps"
	"net/netip"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"peerlab.example/peerlab/internal/testkit/property"
)

// TestPollsMissNothing lets things happen to sockets. After each event, a poll must find what it would
// find if it looked at all sockets anew.
func TestPollsMissNothing(t *testing.T) {
	property.Check(t, func(r *rapid.T) {
		l := newLab(t, 1)
		from, to := netip.AddrPortFrom(alice, 1), netip.AddrPortFrom(bob, 1)
		client, listener, sender, receiver := l.bare(TCP, from), l.bare(TCP, to), l.bare(UDP, from), l.bare(UDP, to)
		listener.listens = true
		client.dial(to)
		sender.dial(to)
		sockets := []*Socket{client, listener, sender, receiver}
		poll := func() {
			for i, s := range sockets {
				if s.closed {
					continue
				}
				fd := s.holders[0].fd
				got := s.process.Ready(fd, true)
				s.changed()
				if want := s.process.Ready(fd, true); got != want {
					r.Fatalf("at %s, a poll of socket %d says %t, want %t", l.Now(), i, got, want)
				}
			}
		}
		actions := map[string]func(s *Socket){
			"write": func(s *Socket) {
				if s.protocol == UDP {
					s.Send([]byte("x"), to)
				} else {
					s.write([]byte("x"))
				}
			},
			"read": func(s *Socket) {
				s.read(make([]byte, window))
				for _, c := range s.waiting {
					s.process.open(c)
					sockets = append(sockets, c)
				}
				s.waiting, s.queue = nil, nil
			},
			"stop reading": func(s *Socket) { s.Shutdown(true, false) },
			"stop writing": func(s *Socket) { s.Shutdown(false, true) },
			"close":        func(s *Socket) { s.process.Close(s.holders[0].fd) },
			"time out": func(s *Socket) {
				if s.other != nil {
					s.die(ETIMEDOUT)
				}
			},
			"unplug":  func(s *Socket) { s.machine.Unplug() },
			"plug in": func(s *Socket) { s.machine.PlugIn() },
			"wait": func(*Socket) {
				until := l.Now() + rapid.SampledFrom([]time.Duration{time.Second, time.Hour}).Draw(r, "time")
				for at, ok := l.due(); ok && at <= until; at, ok = l.due() {
					l.Run(at)
					poll()
				}
			},
		}
		poll()
		names := append([]string{"wait", "read", "wait", "write"}, slices.Sorted(maps.Keys(actions))...)
		for range 30 {
			if s := sockets[rapid.IntRange(0, len(sockets)-1).Draw(r, "socket")]; !s.closed {
				actions[rapid.SampledFrom(names).Draw(r, "action")](s)
				poll()
			}
		}
	})
}
