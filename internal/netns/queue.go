package netns

import (
	"fmt"
	"strconv"
	"time"

	"peerlab.example/peerlab/internal/network"
)

// flow describes the faults for packets from one peer to another. The zero value has no faults.
type flow struct {
	drop            bool
	latency, jitter time.Duration
	// loss, duplicate and reorder are probabilities, from 0 to 1.
	loss, duplicate, reorder float64
	bandwidth                int64 // bytes per second; 0 means no limit
}

// add adds the effects of a rule.
func (f *flow) add(r network.Rule) {
	either := func(a, b float64) float64 { return a + b - a*b }
	switch share := r.Percent / 100; r.Kind {
	case network.Partition:
		f.drop = true
	case network.Latency:
		f.latency, f.jitter = f.latency+r.Delay, f.jitter+r.Jitter
	case network.Loss:
		f.loss = either(f.loss, share)
	case network.Duplicate:
		f.duplicate = either(f.duplicate, share)
	case network.Reorder:
		f.reorder = either(f.reorder, share)
	case network.Bandwidth:
		if f.bandwidth == 0 || r.BytesPerSecond < f.bandwidth {
			f.bandwidth = r.BytesPerSecond
		}
	}
}

// lane is a class of packets that a filter matches. The filters of earlier lanes have priority.
type lane int

// The lanes. A link uses either the lane everything or the three before it. The lane broadcasts
// has the packets to many receivers, including multicast.
const (
	packets lane = iota
	streams
	rpc
	everything
	broadcasts
)

// shape describes the faults for one lane of packets to a peer, or from it.
type shape struct {
	peer int // index
	lane lane
	flow
}

// The numbers of tc classes: classFree is for packets without faults, and classDrop for packets to
// drop. The classes of shapes have numbers from firstClass.
const (
	classFree  = 1
	classDrop  = 2
	firstClass = 0x10
)

// unlimited is a rate for classes without a limit. It is higher than the speed of a veth pair. The
// quantum has no effect, but avoids a warning of the kernel.
const unlimited = "rate 100gbit quantum 60000"

// queues returns the tc commands that replace the queues of the link dev. end is "dst" if the
// shapes describe packets to their peers, and "src" if they describe packets from their peers.
//
// The link drops everything until the last command, so that nothing slips through a partition. A
// blackhole queue hides drops from senders. A pfifo queue with the limit 0 would not.
func queues(dev, end string, shapes []shape) []string {
	if len(shapes) == 0 {
		return []string{"qdisc replace dev " + dev + " root noqueue"}
	}
	lines := []string{
		"qdisc replace dev " + dev + " root blackhole",
		fmt.Sprintf("qdisc replace dev %s root handle 1: htb default %x", dev, classDrop),
		fmt.Sprintf("class add dev %s parent 1: classid 1:%x htb %s", dev, classFree, unlimited),
		fmt.Sprintf("class add dev %s parent 1: classid 1:%x htb %s", dev, classDrop, unlimited),
		fmt.Sprintf("qdisc add dev %s parent 1:%x blackhole", dev, classDrop),
	}
	classes := map[flow]int{{}: classFree}
	for i, s := range shapes {
		class, known := classes[s.flow]
		switch {
		case s.drop:
			class = classDrop
		case !known || s.bandwidth > 0: // links do not share their bandwidth
			class = firstClass + i
			classes[s.flow] = class
			lines = append(lines, s.class(dev, class)...)
		}
		lines = append(lines, s.filters(dev, end, i+1, class)...)
	}
	return append(lines, fmt.Sprintf("filter add dev %s parent 1: protocol all pref 65000 u32 match u32 0 0 flowid 1:%x", dev, classFree))
}

// class returns the tc commands that create a class with the effects of the flow.
func (f flow) class(dev string, class int) []string {
	rate := unlimited
	if f.bandwidth > 0 {
		rate = fmt.Sprintf("rate %dbps quantum 60000", f.bandwidth) // in tc, bps means bytes per second
	}
	lines := []string{fmt.Sprintf("class add dev %s parent 1: classid 1:%x htb %s", dev, class, rate)}
	if f.bandwidth = 0; f != (flow{}) {
		lines = append(lines, fmt.Sprintf("qdisc add dev %s parent 1:%x %s", dev, class, f.netem()))
	}
	return lines
}

// queueLimit is the maximum number of packets in a netem queue. It is enough for one second at 100
// MB/s in packets of 1500 bytes.
const queueLimit = 66_000

// netem returns the netem queue of the flow. It handles all effects except drops and bandwidth.
func (f flow) netem() string {
	s := fmt.Sprintf("netem limit %d", queueLimit)
	overtake := f.reorder
	if f.reorder > 0 && f.latency == 0 && f.jitter == 0 {
		f.latency, overtake = heldBack, 1-f.reorder
	}
	if f.latency > 0 || f.jitter > 0 {
		s += fmt.Sprintf(" delay %dus %dus", f.latency.Microseconds(), f.jitter.Microseconds())
	}
	if f.loss > 0 {
		s += " loss random " + percent(f.loss)
	}
	if f.duplicate > 0 {
		s += " duplicate " + percent(f.duplicate)
	}
	// In netem, reorder is the share of the packets that are not delayed. It cannot be 0.
	if f.reorder > 0 && overtake > 0 {
		s += " reorder " + percent(overtake)
	}
	return s
}

// heldBack is the delay of packets that others overtake, if the flow has no latency.
const heldBack = 10 * time.Millisecond

func percent(p float64) string { return strconv.FormatFloat(100*p, 'f', 6, 64) + "%" }

const tcp, udp = " match ip protocol 6 0xff", " match ip protocol 17 0xff"

// matches has the filters for the packets of each lane. All UDP packets are gossip, and so are TCP
// packets from or to GossipPort.
var matches = [][]string{
	packets: {udp},
	streams: {
		tcp + fmt.Sprintf(" match ip dport %d 0xffff", GossipPort),
		tcp + fmt.Sprintf(" match ip sport %d 0xffff", GossipPort),
	},
	rpc:        {tcp}, // the filters for streams have priority; see lane
	everything: {""},
	broadcasts: {" match ip dst 10.213.255.255/32", " match ip dst 224.0.0.0/3"},
}

// filters returns the tc commands that send the packets of a shape to a class. A lower priority
// number wins.
func (s shape) filters(dev, end string, priority, class int) (lines []string) {
	for _, match := range matches[s.lane] {
		lines = append(lines, fmt.Sprintf("filter add dev %s parent 1: protocol ip pref %d u32 match ip %s %s/32%s flowid 1:%x",
			dev, priority, end, addr(s.peer), match, class))
	}
	return lines
}
