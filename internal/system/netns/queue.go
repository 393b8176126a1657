package netns

import (
	"fmt"
	"strconv"

	"peerlab.example/peerlab/internal/network/nat"
	"peerlab.example/peerlab/internal/system/netns/flow"
)

// shape describes the faults for one lane of packets to a peer, or from it.
type shape struct {
	peer int // index
	lane flow.Lane
	flow.Flow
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
func (l *Namespaces) queues(dev, end string, shapes []shape) []string {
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
	classes := map[flow.Flow]int{{}: classFree}
	for i, s := range shapes {
		class, known := classes[s.Flow]
		switch {
		case s.Drop:
			class = classDrop
		case !known || s.Bandwidth > 0: // links do not share their bandwidth
			class = firstClass + i
			classes[s.Flow] = class
			lines = append(lines, s.class(dev, class)...)
		}
		for _, host := range l.order[s.peer].matches(end) {
			lines = append(lines, s.filters(dev, host, i+1, class)...)
		}
	}
	return append(lines, fmt.Sprintf("filter add dev %s parent 1: protocol all pref 65000 u32 match u32 0 0 flowid 1:%x", dev, classFree))
}

// class returns the tc commands that create a class with the effects of the shape.
func (s shape) class(dev string, class int) []string {
	f := s.Flow
	rate := unlimited
	if f.Bandwidth > 0 {
		rate = fmt.Sprintf("rate %dbps quantum 60000", f.Bandwidth) // in tc, bps means bytes per second
	}
	lines := []string{fmt.Sprintf("class add dev %s parent 1: classid 1:%x htb %s", dev, class, rate)}
	if f.Bandwidth = 0; f != (flow.Flow{}) {
		lines = append(lines, fmt.Sprintf("qdisc add dev %s parent 1:%x %s", dev, class, netem(f)))
	}
	return lines
}

// netem returns the netem queue of a flow. It handles all effects except drops and bandwidth.
func netem(f flow.Flow) string {
	s := fmt.Sprintf("netem limit %d", flow.QueueLimit)
	delay, skip := f.Delay()
	if delay > 0 || f.Jitter > 0 {
		s += fmt.Sprintf(" delay %dus %dus", delay.Microseconds(), f.Jitter.Microseconds())
	}
	if f.Loss > 0 {
		s += " loss random " + percent(f.Loss)
	}
	if f.Duplicate > 0 {
		s += " duplicate " + percent(f.Duplicate)
	}
	// In netem, reorder is the share of the packets that are not delayed. It cannot be 0.
	if skip > 0 {
		s += " reorder " + percent(skip)
	}
	return s
}

func percent(p float64) string { return strconv.FormatFloat(100*p, 'f', 6, 64) + "%" }

const tcp, udp = " match ip protocol 6 0xff", " match ip protocol 17 0xff"

// matches has the filters for the packets of each lane. All UDP packets are gossip, and so are TCP
// packets from or to GossipPort.
var matches = [][]string{
	flow.Packets: {udp},
	flow.Streams: {
		tcp + fmt.Sprintf(" match ip dport %d 0xffff", GossipPort),
		tcp + fmt.Sprintf(" match ip sport %d 0xffff", GossipPort),
	},
	flow.RPC:        {tcp}, // the filters for streams have priority; see flow.Lane
	flow.Everything: {""},
	flow.Broadcasts: {" match ip dst 10.213.255.255/32", " match ip dst 224.0.0.0/3"},
}

// matches returns a filter for the peer's own address, and one for all addresses of its router. end
// is "src" or "dst".
func (p *peer) matches(end string) []string {
	own := addr(p.index)
	all := []string{fmt.Sprintf("match ip %s %s/32", end, own)}
	if p.router != nil {
		offset := map[string]int{"src": 12, "dst": 16}[end] // in the IP header
		all = append(all, fmt.Sprintf("match u32 %#x %#x at %d", nat.PublicAddr(own, 0).As4(), publicMask.As4(), offset))
	}
	return all
}

// filters returns the tc commands that send the packets of a shape to a class, if they match host. A
// lower priority number wins.
func (s shape) filters(dev, host string, priority, class int) (lines []string) {
	for _, match := range matches[s.lane] {
		lines = append(lines, fmt.Sprintf("filter add dev %s parent 1: protocol ip pref %d u32 %s%s flowid 1:%x",
			dev, priority, host, match, class))
	}
	return lines
}
