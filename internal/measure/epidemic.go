package measure

import (
	"math"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// Epidemic is the theory of how one piece of news spreads by the gossip of members. It assumes that all
// peers send at the same moments. Real members have timers of their own, which makes news faster.
type Epidemic struct {
	// Peers is the number of peers, at least 2. One of them has the news at first.
	Peers int
	// Gossip has the settings of the members: Interval, Fanout and RetransmitMult. All must be
	// positive.
	record.Gossip
	// Loss is the fraction of lost packets.
	Loss float64
}

// Known returns the expected number of peers that know the news after each round, beginning with 1. In
// each round, a peer that knows it sends it to Fanout random others, until it has sent it
// e.retransmits() times. If i of n peers know it and s packets are sent in a round, the expected
// number of peers that learn it is
//
//	(n-i)·(1-(1-1/(n-1))^(s·(1-loss)))
//
// This is the push epidemic of Demers et al. 1987, except that peers stop sending after some rounds.
func (e Epidemic) Known() []float64 {
	n := float64(e.Peers)
	known := []float64{1}
	learned := []float64{1} // the number of peers that learned the news in each round
	fanout := math.Min(float64(e.Fanout), n-1)
	rounds := int(math.Ceil(e.retransmits() / fanout))
	for range 10 * (rounds + 10) {
		var senders float64
		for _, peers := range learned[max(0, len(learned)-rounds):] {
			senders += peers
		}
		now := known[len(known)-1]
		learn := (n - now) * (1 - math.Pow(1-1/(n-1), senders*fanout*(1-e.Loss)))
		learned, known = append(learned, learn), append(known, now+learn)
		if n-now-learn < 0.01 || senders*fanout < 0.01 {
			break
		}
	}
	return known
}

// retransmits returns how often a peer sends the news (retransmitLimit in memberlist).
func (e Epidemic) retransmits() float64 {
	return float64(e.RetransmitMult) * math.Ceil(math.Log10(float64(e.Peers)+1))
}

// Round returns the time of a round, or 0 for round 0. On average, the first one comes half an interval
// after the news.
func (e Epidemic) Round(number int) time.Duration {
	return time.Duration(max(float64(number)-0.5, 0) * float64(e.Interval))
}

// Until returns the time until the fraction share of the peers know the news. ok is false if gossip
// does not reach that many. The expected number only approaches all peers, so n-0.5 of n counts as
// all. That gives about the median of the time until all know.
func (e Epidemic) Until(share float64) (_ time.Duration, ok bool) {
	n := float64(e.Peers)
	round := slices.IndexFunc(e.Known(), func(known float64) bool { return known >= min(share*n, n-0.5) })
	return e.Round(round), round >= 0
}
