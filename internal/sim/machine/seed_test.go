package machine

import (
	"net/netip"
	"testing"
	"time"
)

// TestRandomNumbersFollowTheTime checks that an earlier life does not change the random pauses of a program.
func TestRandomNumbersFollowTheTime(t *testing.T) {
	run := func(livedBefore bool, start time.Duration) string {
		l := newLab(t, 1)
		if livedBefore {
			p := l.start(alice, "sleep")
			l.Run(start / 2)
			p.Kill()
		}
		l.Run(start)
		l.out.Reset()
		l.start(alice, "sleep")
		l.Run(time.Minute)
		return l.out.String()
	}
	first, second, later := run(false, time.Second), run(true, time.Second), run(false, 2*time.Second)
	if first != second || first == later {
		t.Errorf("as the first life:\n%s\nas the second:\n%s\nas the first, but later:\n%s", first, second, later)
	}
}

// TestProcessesDrawApart starts a program twice, on one machine and at one moment.
func TestProcessesDrawApart(t *testing.T) {
	l := newLab(t, 1)
	if a, b := l.start(alice, "sleep"), l.start(alice, "sleep"); a.random.Uint64() == b.random.Uint64() {
		t.Error("both have the same random numbers")
	}
}

// TestWhatRandomNumbersDependOn compares the numbers of a period with those of a run that differs in one thing.
func TestWhatRandomNumbersDependOn(t *testing.T) {
	draw := func(seed uint64, ip netip.Addr, program string, at time.Duration, earlier int) (numbers [9]byte) {
		l := newLab(t, 0)
		p := l.at(ip).Start(nil, Command{Args: []string{program}})
		p.Freeze()
		_, _ = p.random.Read(make([]byte, earlier))
		l.SetSeed(seed)
		l.now = int64(at)
		p.Renew()
		_, _ = p.random.Read(numbers[:])
		return numbers
	}
	usual := draw(1, alice, "a", time.Second, 0)
	if draw(1, alice, "a", time.Second+time.Millisecond, 3) != usual {
		t.Error("the numbers depend on earlier draws, or on the time within the period")
	}
	for what, other := range map[string][9]byte{
		"seed":    draw(2, alice, "a", time.Second, 0),
		"machine": draw(1, bob, "a", time.Second, 0),
		"program": draw(1, alice, "b", time.Second, 0),
		"period":  draw(1, alice, "a", 2*time.Second, 0),
	} {
		if other == usual {
			t.Errorf("another %s has the same numbers", what)
		}
	}
}

// TestControllerTakesNoTime lets a controller wake up, read its clock and print a line.
func TestControllerTakesNoTime(t *testing.T) {
	l := newLab(t, 1)
	p := l.at(alice).Start(Engine.Program("guest"), Command{Args: []string{"alice", "sleep"}, Controls: true})
	l.Run(time.Millisecond)
	due := time.Duration(p.timer.at)
	if l.Run(due); l.Now() != due || l.out.Len() == 0 {
		t.Errorf("at %s, the output is %q; want a line at %s", l.Now(), l.out.String(), due)
	}
}
