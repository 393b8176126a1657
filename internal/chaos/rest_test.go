package chaos

import (
	"math/rand/v2"
	"testing"
	"time"
)

// storm runs chaos for 30 s against a system that has new events all the time. It reports whether there
// were faults, and then none for the length of a rest.
func storm(seed uint64, works bool) (rested bool) {
	const step = 10 * time.Millisecond
	s := Settings{Kinds: []Kind{Kill, Partition, Latency}, Peers: names(3), Length: 30 * time.Second}
	free := map[Kind][]string{Kill: s.Peers, Partition: s.Peers, Latency: s.Peers}
	g := New(rand.New(rand.NewPCG(seed, 0)), s)
	var until time.Duration
	for now, due := step, g.Pause(0); now < s.Length; now += step {
		rested = rested || until > 0 && now-until >= restLength-step
		follows := false
		if now%(200*time.Millisecond) == 0 {
			if works {
				g.Worked(now)
			}
			_, follows = g.Follows(now, Event{Peer: "p0", Kind: now.String()})
		}
		if follows || now >= due {
			for _, f := range g.Draw(now, "", free, func(...Fault) bool { return true }) {
				until = max(until, now+f.For)
			}
			due = now + g.Pause(now)
		}
	}
	return rested
}

func TestRestsOnlyWithoutWork(t *testing.T) {
	t.Parallel()
	rests := map[bool]int{}
	for seed := range uint64(100) {
		for _, works := range []bool{false, true} {
			if storm(seed, works) {
				rests[works]++
			}
		}
	}
	if rests[false] < 100 || rests[true] > 5 {
		t.Errorf("of 100 runs, %d rest without work and %d with it, want all and hardly any", rests[false], rests[true])
	}
}
