package network

import (
	"math"
	"math/rand/v2"
	"time"
)

// Cargo is something that is sent from one host to another in a simulated network.
type Cargo struct {
	Channel Channel
	Size    int // in bytes
	// Again is how long TCP waits before it sends lost bytes again. Packets do not need it.
	Again time.Duration
}

// Way describes the path from one host of a simulated network to another. Fault rules apply in
// addition.
type Way struct {
	// Delay and Jitter are the one-way latency: Delay ± Jitter.
	Delay, Jitter time.Duration
	// Delayed is the share of the cargoes that have this latency. 0 means all.
	Delayed float64
	// Lost, Twice and Overtaken are the shares of packets, from 0 to 1, that are lost, arrive twice
	// or are overtaken by later ones. On connections, lost bytes are sent again and arrive late;
	// Twice and Overtaken have no effect.
	Lost, Twice, Overtaken float64
}

// Draw draws the delay of a cargo and how many copies of it arrive. On connections that is always
// one.
func (w Way) Draw(chance *rand.Rand, c Cargo) (late time.Duration, copies int) {
	late = w.Delay
	if w.Jitter > 0 {
		late += time.Duration(chance.Int64N(int64(2*w.Jitter)+1)) - w.Jitter
	}
	if w.Delayed > 0 && !happens(chance, w.Delayed) {
		late = 0
	}
	switch {
	case c.Channel != Packets:
		return late + w.resent(chance, c), 1
	case happens(chance, w.Lost):
		return 0, 0
	case happens(chance, w.Twice):
		return late, 2
	case happens(chance, w.Overtaken):
		return late + heldBack, 1
	}
	return late, 1
}

// resent draws how late the bytes of a connection are because of losses. The time until they are sent
// again doubles with each loss.
func (w Way) resent(chance *rand.Rand, c Cargo) (late time.Duration) {
	lost := w.Lost
	if c.Size > segment { // any segment may be lost, but only that one is sent again
		lost = 1 - math.Pow(1-lost, math.Ceil(float64(c.Size)/segment))
	}
	for n := 0; n < resendMost && happens(chance, lost); n++ {
		late += c.Again << n
		lost = w.Lost
	}
	return late
}

func happens(chance *rand.Rand, share float64) bool { return share > 0 && chance.Float64() < share }

// Carry draws what rules do to a cargo that is sent now: its delay, and how many copies of it
// arrive. If a rule dropped the cargo, by is that rule. Otherwise, by is the last rule that affected
// it, or nil.
//
// state returns what a rule remembers about this direction: its random numbers, and when its
// bandwidth allows the next byte.
func Carry(c Cargo, from, to string, now time.Duration, rules []Rule, state func(*Rule) (*rand.Rand, *time.Duration)) (late time.Duration, copies int, by *Rule) {
	copies = 1
	var queued time.Duration // by the smallest bandwidth
	for i := range rules {
		r := &rules[i]
		if !r.On(c.Channel) || !r.Crosses(from, to) {
			continue
		}
		if copies > 0 {
			by = r
		}
		chance, free := state(r)
		switch {
		case r.Cuts():
			return 0, 0, by
		case r.Kind == Bandwidth:
			limit := 0
			if c.Channel == Packets {
				limit = linkQueue
			}
			wait, ok := r.pace(*free-now, c.Size, limit)
			if !ok {
				return 0, 0, by
			}
			*free, queued = now+wait, max(queued, wait)
		default:
			more, n := r.Way().Draw(chance, c)
			late, copies = late+more, copies*n
		}
	}
	return late + queued, copies, by
}

// Cuts reports whether the rule stops everything.
func (r *Rule) Cuts() bool { return r.Kind == Partition || r.Kind == Loss && r.Percent >= 100 }

// pace returns when the last of n bytes has passed a link of limited bandwidth that is busy for a
// while. If limit is above 0 and more than limit bytes already wait, pace refuses the new ones.
func (r *Rule) pace(busy time.Duration, n, limit int) (passed time.Duration, ok bool) {
	busy, rate := max(0, busy), float64(r.BytesPerSecond)
	if limit > 0 && busy.Seconds()*rate > float64(limit) {
		return 0, false
	}
	return busy + time.Duration(float64(n)/rate*float64(time.Second)), true
}
