package measure

import (
	"math"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// This file computes the rate of a counter, such as messages per second, from repeated readings at
// each peer. A counter starts again at 0 when its peer restarts. The time from one such start to
// the next is called a life.

// Reading is an attempt to read a counter at a peer.
type Reading struct {
	// At is the time of the run. Uptime is how long the peer has been up so far, in all its lives.
	At, Uptime time.Duration
	// Life changes when the counter begins again at 0. Began is the Uptime of that moment.
	Life  int
	Began time.Duration
	// Known is set if the peer has answered with a Value.
	Known bool
	Value float64
}

// Growth adds up how much a counter has grown at one peer, and over how much uptime. The time
// between the last reading of a life and its end does not count, because the growth during it is
// unknown.
type Growth struct {
	peer          string
	first, latest Reading
	base          Reading // the next value is compared with it, if it is Known
	sum           float64
	// counted is the uptime during which the counter grew by sum.
	counted time.Duration
}

// NewGrowth begins with the first reading at a peer.
func NewGrowth(peer string, first Reading) *Growth {
	return &Growth{peer: peer, first: first, latest: first, base: first}
}

// Add takes the next reading. It returns false if the counter has fallen within a life, and so has no rate.
func (g *Growth) Add(r Reading) bool {
	if g.latest = r; r.Life != g.base.Life {
		g.base = Reading{Life: r.Life, Uptime: r.Began, Known: true}
	}
	if !r.Known {
		return true
	}
	if g.base.Known {
		if r.Value < g.base.Value {
			return false
		}
		g.sum += r.Value - g.base.Value
		g.counted += r.Uptime - g.base.Uptime
	}
	g.base = r
	return true
}

// Unbroken returns for how long the counter has been observed without a restart. It is 0 if the
// latest reading has no value.
func (g *Growth) Unbroken() time.Duration {
	if !g.latest.Known {
		return 0
	}
	return g.latest.Uptime - max(g.latest.Began, g.first.Uptime)
}

// Rate returns the growth per second at each peer.
func Rate(name string, peers []*Growth) record.Measure {
	m := record.Measure{Name: name, Unit: record.PerSecond}
	// unread is the uptime whose growth is unknown, because a peer cannot be asked once it has
	// ended or frozen.
	var unread time.Duration
	for _, g := range peers {
		if g.counted == 0 {
			continue
		}
		value := record.Number(g.sum / g.counted.Seconds())
		m.Samples = append(m.Samples, record.Sample{Peer: g.peer, From: g.first.At, To: g.latest.At, Value: value})
		unread += g.latest.Uptime - g.first.Uptime - g.counted
	}
	if len(m.Samples) == 0 {
		m.Why = "no peer was up and unfrozen for long enough"
	}
	m.LeftOut.Add("peers that were down", len(peers)-len(m.Samples))
	m.LeftOut.Add("unread seconds of uptime", int(math.Ceil(unread.Seconds())))
	return Summed(m)
}
