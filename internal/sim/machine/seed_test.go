package machine

import (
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

// TestControllerTakesNoTime lets a controller wake up, read its clock and print a line.
func TestControllerTakesNoTime(t *testing.T) {
	l := newLab(t, 1)
	p := l.at(alice).Start(programs["guest"](), Command{Args: []string{"alice", "sleep"}, Controls: true})
	l.Run(time.Millisecond)
	due := time.Duration(p.timer.at)
	if l.Run(due); l.Now() != due || l.out.Len() == 0 {
		t.Errorf("at %s, the output is %q; want a line at %s", l.Now(), l.out.String(), due)
	}
}
