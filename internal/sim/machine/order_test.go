package machine

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// TestOrder checks that each kind of order depends on the seed alone, also in copies of a world.
func TestOrder(t *testing.T) {
	l := newLab(t, 1)
	l.start(alice, "order")
	l.Run(time.Millisecond)
	run := func(seed uint64) []string {
		c := l.Fork()
		defer c.Close()
		l.out.Reset()
		c.SetSeed(seed)
		c.Run(time.Minute)
		return strings.Split(strings.TrimSpace(l.out.String()), "\n")
	}
	first, again, others := run(2), run(2), [][]string{run(3), run(4)}
	if len(first) != 4 || !slices.Equal(first, again) {
		t.Fatalf("two runs with the same seed:\n%q\n%q", first, again)
	}
	for i, line := range first {
		if !slices.ContainsFunc(others, func(other []string) bool { return other[i] != line }) {
			t.Errorf("three seeds give %q", line)
		}
	}
}

func TestLogKeepsOrder(t *testing.T) {
	run := func(args ...string) string {
		l := newLab(t, 1)
		l.start(alice, args...)
		l.Run(time.Minute)
		return strings.ReplaceAll(l.out.String(), "log\n", "")
	}
	if quiet, loud := run("order"), run("order", "log", "log"); quiet != loud {
		t.Errorf("without a log:\n%s\nwith a log:\n%s", quiet, loud)
	}
}

func TestControllerKeepsOrder(t *testing.T) {
	run := func(seed uint64) string {
		l := newLab(t, seed)
		l.at(alice).Start(Engine.Program("guest"), Command{Args: []string{"alice", "order"}, Controls: true})
		l.Run(time.Minute)
		return l.out.String()
	}
	if a, b := run(1), run(2); a != b || !strings.Contains(a, "start 012345") {
		t.Errorf("with two seeds:\n%s\n%s", a, b)
	}
}

// TestKillDuringSync checks that the world goes on during a sync, and that data is not safe before its end.
func TestKillDuringSync(t *testing.T) {
	for after, want := range map[time.Duration]string{
		50 * time.Microsecond: "written\nfound \"\"",
		time.Millisecond:      "written\nsynced\nfound \"data\"",
	} {
		l := newLab(t, 1)
		p := l.start(alice, "save")
		for l.out.Len() == 0 && l.Run(l.Now()+time.Microsecond) {
		}
		l.Run(l.Now() + after)
		cutPower(p)
		l.start(alice, "found")
		l.Run(time.Second)
		l.want(t, want)
	}
}
