package network

import (
	"math/rand/v2"
	"time"

	"peerlab.example/peerlab/internal/network/transit"
)

// Carry draws what rules do to a packet that is sent now: its delay, and how many copies of it
// arrive. If a rule dropped it, by is that rule.
//
// state returns what a rule remembers about this direction: its random numbers, and when its
// bandwidth allows the next byte.
func Carry(
	size int, from, to string, now time.Duration, rules []Rule, state func(*Rule) (*rand.Rand, *time.Duration),
) (late time.Duration, copies int, by *Rule) {
	copies = 1
	var queued time.Duration // by the smallest bandwidth
	for _, r := range affecting(rules, from, to, Packets) {
		chance, free := state(r)
		w, rate := r.Way(), float64(r.BytesPerSecond)
		happens := func(share float64) bool { return share > 0 && chance.Float64() < share }
		switch busy := max(0, *free-now); {
		case happens(w.Lost), busy.Seconds()*rate > 64<<10:
			return 0, 0, r
		case r.Kind == Bandwidth:
			wait := busy + time.Duration(float64(size)/rate*float64(time.Second))
			*free, queued = now+wait, max(queued, wait)
		case happens(w.Twice):
			copies *= 2
		case happens(w.Overtaken):
			late += transit.HeldBack
		case w.Delay > 0 && (w.Delayed == 0 || happens(w.Delayed)):
			late += w.Delay + time.Duration(chance.Int64N(int64(2*w.Jitter)+1)) - w.Jitter
		}
	}
	return late + queued, copies, nil
}
