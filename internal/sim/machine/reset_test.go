package machine

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestUnreachable expects the errors that the test of the same name in package netns gets from Linux.
func TestUnreachable(t *testing.T) {
	const (
		write = "0s bob: write udp4 0.0.0.0:7000->10.0.0.1:7000: sendto: no route to host"
		udp   = "0s bob: dial udp 10.0.0.1:7000: connect: no route to host"
		tcp   = "0s bob: dial tcp 10.0.0.1:7000: connect: no route to host"
		ok    = "0s bob: <nil>"
	)
	for rule, want := range map[string][]string{
		"unreachable bob | *":       {write, udp, tcp},
		"unreachable on packets":    {write, udp, ok},
		"unreachable on rpc":        {ok, ok, tcp},
		"unreachable alice | carol": {ok, ok, ok},
		"unreachable alice -> bob":  {ok, ok, "1s bob: dial tcp 10.0.0.1:7000: i/o timeout"},
	} {
		t.Run(rule, func(t *testing.T) {
			l := newLab(t, 1)
			l.start(alice, "accept", ":7000")
			l.Run(time.Millisecond)
			fault(t, l.World, rule)
			l.start(bob, "try", "10.0.0.1:7000")
			l.Run(2 * time.Second)
			lines := strings.Split(strings.TrimSpace(strings.ToLower(l.out.String())), "\n")
			if got := lines[:min(3, len(lines))]; !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

// TestReset resets one of two connections. The other one lives on, and bob connects again at once.
func TestReset(t *testing.T) {
	for number := range 2 {
		l := newLab(t, 1)
		l.start(alice, "accept", ":7000")
		l.Run(time.Millisecond)
		l.start(bob, "twice", "10.0.0.1:7000")
		l.Run(time.Second)
		open := l.Connections()[alice]
		if len(open) != 2 || open[0].Other != "bob" || open[0].Ports != [2]uint16{7000, 0} {
			t.Fatalf("got the connections %v, want two from bob to port 7000", open)
		}
		_ = open[number].Reset()
		l.Run(time.Second + 10*time.Millisecond)
		if got := len(l.Connections()[bob]); got != 2 {
			t.Errorf("bob has %d connections afterwards, want 2", got)
		}
		l.Run(time.Minute)
		got := slices.Sorted(strings.Lines(l.out.String()))
		reset := fmt.Sprintf("%d: connection reset by peer\n", number)
		if want := []string{"1s alice: " + reset, "1s bob: " + reset}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
