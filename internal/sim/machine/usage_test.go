package machine

import (
	"testing"
	"time"
)

func liveHeap(t *testing.T, p *Process) int {
	t.Helper()
	heap, err := p.LiveHeap()
	if err != nil {
		t.Fatal(err)
	}
	return int(heap)
}

func TestUsage(t *testing.T) {
	for mode, rounds := range map[string]uint64{"keep": 10, "free": 0} {
		l := newLab(t, 1)
		p := l.start(alice, "hoard", mode)
		l.Run(500 * time.Millisecond)
		before := liveHeap(t, p)
		l.Run(10500 * time.Millisecond)
		p.Freeze()
		l.Run(time.Minute) // its timer is due now, but must not run
		fork := l.Fork()
		t.Cleanup(fork.Close)
		for _, p := range []*Process{p, fork.Process(p.ID)} {
			if p.Sockets() != 3*rounds || p.Usage.Goroutines != 1+5*rounds {
				t.Errorf("%s: got %d sockets and %d goroutines after %d rounds", mode, p.Sockets(), p.Usage.Goroutines, rounds)
			}
			if rest := liveHeap(t, p) - before - int(rounds<<20); rest < -1<<10 || rest > 100<<10 {
				t.Errorf("%s: the heap has grown by %d MiB and %d bytes, want less than 100 KiB more", mode, rounds, rest)
			}
		}
	}
}

func TestWeighingChangesNothing(t *testing.T) {
	read, unread := newLab(t, 1), newLab(t, 1)
	p := read.start(alice, "hoard", "free")
	unread.start(alice, "hoard", "free")
	for at := time.Second; at <= 10*time.Second; at += time.Second {
		read.Run(at + 100*time.Microsecond)
		unread.Run(at + 100*time.Microsecond)
		liveHeap(t, p)
	}
	if got, want := read.out.String(), unread.out.String(); got != want || want == "" {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}
