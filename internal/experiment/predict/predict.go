// Package predict computes what to expect of a group of peers: how fast news spreads, how soon a
// crash is noticed, and how much traffic that needs. It uses formulas from the papers on SWIM and
// Lifeguard with the timings of package membership. The results are approximations. If a measured
// lab differs, trust the lab.
package predict

import (
	"fmt"
	"math"
	"time"

	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/membership"
	"peerlab.example/peerlab/internal/record"
)

// Group describes a group of peers.
type Group struct {
	// Peers is the number of peers, at least 1.
	Peers  int
	Tuning membership.Tuning
	// Loss is the fraction of lost packets, from 0 to less than 1. Streams lose no data.
	Loss float64
}

// Figures has the expected numbers for a Group.
type Figures struct {
	Peers int
	// Known has the expected number of peers that know a message after each round of gossip. The
	// first element is 1, for the time before the first round.
	Known []float64
	// Half, Most and All are the times until half of the peers, 99% of them, and all of them know a
	// message. Zero means that gossip alone does not reach that many. The remaining peers then
	// receive the message in a full sync.
	Half, Most, All time.Duration
	// Suspected is the mean time from a crash to the first suspicion. Lost is the mean time until a
	// peer declares the member lost. LostByAll also includes the time until all peers know that.
	Suspected, Lost, LostByAll time.Duration
	// FalseSuspicion is the probability that a probe of a live peer leads to a suspicion. The real
	// probability is lower, because memberlist also tries a stream.
	FalseSuspicion float64
	// Packets is the number of packets that an idle peer sends per second. States is the number of
	// member states per second in its full syncs.
	Packets, States float64
}

// Of computes the figures. It returns an error if g is invalid.
func Of(g Group) (Figures, error) {
	switch {
	case g.Peers < 1 || g.Peers > 100_000:
		return Figures{}, fmt.Errorf("%d peers: must be 1 to 100000", g.Peers)
	case g.Loss < 0 || g.Loss >= 1 || math.IsNaN(g.Loss):
		return Figures{}, fmt.Errorf("invalid loss %.4g%%: must be at least 0%%, and below 100%%", 100*g.Loss)
	}
	if err := g.Tuning.Validate(); err != nil {
		return Figures{}, err
	}
	f := Figures{Peers: g.Peers, Known: []float64{1}}
	if g.Peers == 1 {
		return f, nil
	}
	epidemic := g.epidemic()
	f.Known = epidemic.Known()
	f.Half, _ = epidemic.Until(0.5)
	f.Most, _ = epidemic.Until(0.99)
	f.All, _ = epidemic.Until(1)
	f.Suspected, f.Lost = g.suspected(), g.lost()
	f.LostByAll = f.Lost + f.All
	if f.All == 0 {
		f.LostByAll += g.pushPull()
	}
	f.FalseSuspicion = g.falseSuspicion()
	f.Packets = g.packets()
	n := float64(g.Peers)
	f.States = 2 * n / g.pushPull().Seconds() // in each interval, a member starts one sync and answers another
	return f, nil
}

// epidemic returns the theory of gossip, which the page of a run shows, too.
func (g Group) epidemic() measure.Epidemic {
	t := g.Tuning
	gossip := record.Gossip{Interval: t.GossipInterval, Fanout: t.GossipNodes, RetransmitMult: t.RetransmitMult}
	return measure.Epidemic{Peers: g.Peers, Gossip: gossip, Loss: g.Loss}
}

// suspected returns the mean time until the first peer suspects a crashed one. Each of the n-1
// other peers probes it once in n-1 intervals, at independent times. So on average the next probe
// starts after one interval, and it fails one interval later. (SWIM has e/(e-1) = 1.58 intervals,
// because its rounds begin at the same time: Das, Gupta and Motivala 2002, section 3.1.)
func (g Group) suspected() time.Duration { return 2 * g.Tuning.ProbeInterval }

// suspicion returns the minimum and maximum time for a suspect to answer (suspicionTimeout in
// memberlist). The time is longest while only one peer suspects it.
func (g Group) suspicion() (least, most time.Duration) {
	scale := math.Max(1, math.Log10(float64(g.Peers)))
	least = time.Duration(float64(g.Tuning.SuspicionMult) * scale * float64(g.Tuning.ProbeInterval))
	if g.confirmations() < 1 {
		return least, least
	}
	return least, time.Duration(g.Tuning.SuspicionMaxMult) * least
}

// confirmations returns how many more peers must suspect a member before the time to answer is at
// its minimum. It returns 0 if the group has too few peers.
func (g Group) confirmations() int {
	k := g.Tuning.SuspicionMult - 2
	if g.Peers-2 < k {
		return 0
	}
	return k
}

// lost returns the mean time until the first peer declares a crashed peer lost. After c of k
// confirmations, a suspicion lasts
//
//	max(least, most - (most-least)·log(c+1)/log(k+1))
//
// (Lifeguard: Dadgar, Phillips and Currey 2017, section IV.B). Each ProbeInterval brings one more
// confirmation, as in suspected.
func (g Group) lost() time.Duration {
	least, most := g.suspicion()
	k := float64(g.confirmations())
	if k < 1 {
		return g.suspected() + least
	}
	timeout := func(t float64) float64 { // how long a suspicion lasts if confirmations stop at t
		c := math.Min(t/float64(g.Tuning.ProbeInterval), k)
		return math.Max(float64(least), float64(most)-float64(most-least)*math.Log(c+1)/math.Log(k+1))
	}
	low, high := float64(least), float64(most)
	for range 60 { // find t with timeout(t) = t
		if mid := (low + high) / 2; timeout(mid) > mid {
			low = mid
		} else {
			high = mid
		}
	}
	return g.suspected() + time.Duration(high)
}

// falseSuspicion returns the probability that a probe of a live peer fails: both directly, with two
// packets, and through IndirectChecks other peers, with four packets each (SWIM, section 4.1).
func (g Group) falseSuspicion() float64 {
	k := min(g.Tuning.IndirectChecks, g.Peers-2)
	arrives := 1 - g.Loss
	return (1 - math.Pow(arrives, 2)) * math.Pow(1-math.Pow(arrives, 4), float64(k))
}

// packets returns the number of packets per second: a ping and an ack in each interval, and
// indirect probes after a loss.
func (g Group) packets() float64 {
	k := float64(min(g.Tuning.IndirectChecks, g.Peers-2))
	arrives := 1 - g.Loss
	perProbe := 1 + arrives + (1-arrives*arrives)*k*(1+3*arrives)
	return perProbe / g.Tuning.ProbeInterval.Seconds()
}

// pushPull returns the time between the full syncs that a peer starts. In groups of more than 32
// peers, it increases with each doubling of the size (pushPullScale in memberlist).
func (g Group) pushPull() time.Duration {
	const threshold = 32
	if g.Peers <= threshold {
		return g.Tuning.PushPullInterval
	}
	return time.Duration(math.Ceil(math.Log2(float64(g.Peers))-math.Log2(threshold))+1) * g.Tuning.PushPullInterval
}
