package transit

import (
	"math/rand/v2"
	"slices"
	"time"
)

// Load is a packet, or one direction of a connection.
type Load interface {
	// Path returns its current path or, with back, the return path. Call Model.Review when the
	// result changes.
	Path(back bool) Path
}

// Path describes one direction between two hosts: its latency, its faults and its queues.
type Path struct {
	// From and To identify the hosts.
	From, To string
	// Base has the conditions without faults. Its jitter does not reorder packets.
	Base   Conditions
	Faults []Fault
	// Queues are the bandwidth limits on the path, sorted by Kind, and then by Channels.
	Queues []Queue
	// LinkRoom raises the number of bytes that may wait in the queues of the uplink and the
	// downlink. It applies if it is larger than Queue.Room.
	LinkRoom int64
	// Local is set if the data is not traffic between peers, for example on loopback. Such data has
	// no TCP slow start, and is not counted in Traffic.
	Local bool
	// Copied is set for the copy of a broadcast that goes to each receiver. Copies do not count as
	// sent, so that the broadcast counts only once.
	Copied bool
	// Releases is set if a packet that a fault delays stops waiting when that fault is healed. The
	// segments of a stream always do.
	Releases bool
	// Hit may be nil. It is called when a fault affects a packet or a segment.
	Hit func(fault string, lost bool)
}

// Fault is the delay or loss that one fault causes on a path. A bandwidth fault is a Queue instead.
// Each ID has its own stream of random numbers.
type Fault struct {
	ID string
	Conditions
}

// Unplugged is the fault on all paths of a host that was killed silently. It drops everything.
var Unplugged = Fault{Conditions: Conditions{Lost: 1}}

// Cut returns the first fault that drops everything, such as a partition.
func (p *Path) Cut() (Fault, bool) {
	if i := slices.IndexFunc(p.Faults, func(f Fault) bool { return f.Lost >= 1 }); i >= 0 {
		return p.Faults[i], true
	}
	return Fault{}, false
}

func (p *Path) isCut() bool {
	_, cut := p.Cut()
	return cut
}

// delay returns the usual latency of the path. It omits jitter, and faults that delay only a
// fraction of the data.
func (p *Path) delay() time.Duration {
	sum := p.Base.Delay
	for _, f := range p.Faults {
		if f.Delayed == 0 {
			sum += f.Delay
		}
	}
	return sum
}

// Conditions describes how data is delayed and lost.
type Conditions struct {
	// Delay and Jitter are the one-way latency: Delay ± Jitter.
	Delay, Jitter time.Duration
	// Delayed is the fraction of the packets and segments that have this latency. 0 means all.
	Delayed float64
	// Lost, Twice and Overtaken are the fractions of packets, from 0 to 1, that are lost, arrive
	// twice or wait for the next packet. Only Lost affects streams.
	Lost, Twice, Overtaken float64
}

// sampledEffect is what some Conditions do to one packet or segment.
type sampledEffect struct {
	late              time.Duration
	lost, twice, held bool
}

// constant reports whether the conditions need no random numbers.
func (c Conditions) constant() bool { return c == Conditions{Delay: c.Delay} }

func (c Conditions) sample(chance *rand.Rand, isPacket bool) (effect sampledEffect) {
	happens := func(share float64) bool { return share > 0 && chance.Float64() < share }
	effect.late = c.Delay
	if c.Jitter > 0 {
		effect.late += time.Duration(chance.Int64N(int64(2*c.Jitter)+1)) - c.Jitter
	}
	if c.Delayed > 0 && !happens(c.Delayed) {
		effect.late = 0
	}
	if effect.lost = happens(c.Lost); isPacket && !effect.lost {
		effect.twice, effect.held = happens(c.Twice), happens(c.Overtaken)
	}
	return effect
}
