package maelstrom

import (
	"time"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/network/transit"
)

// linkQueueBytes is how many bytes of messages may wait for a link. It is far more than for packets, because a
// node cannot know that its link is busy, and expects no loss without a fault.
const linkQueueBytes = 64 << 20

// inFlightMessage is a message on its way through the simulated network. It implements
// network.Cargo: the network asks it for its Path, and then tells it through HandleEvent whether it
// has arrived or was lost. The wire's lock is held for all methods.
type inFlightMessage struct {
	Message
	wire         *Wire
	latency      time.Duration // the random base delay of this message
	betweenNodes bool          // only such messages are subject to link settings and faults
	announced    bool          // whether its sending has been reported
}

// Path returns the delays and faults that apply to the message. Each message has its own latency,
// so it may overtake others.
func (f *inFlightMessage) Path(bool) transit.Path {
	way := transit.Conditions{Delay: f.latency}
	if !f.betweenNodes {
		return transit.Path{From: f.Src, To: f.Dest, Base: way, Local: true}
	}
	links := f.wire.Links
	if f.Src == f.Dest {
		links = network.Links{}
	}
	path := links.Path(way, f.wire.rules, f.Src, f.Dest, network.Packets)
	path.LinkRoom, path.Local = linkQueueBytes, f.Src == f.Dest
	return path
}

// HandleEvent implements network.Cargo.
func (f *inFlightMessage) HandleEvent(o transit.Event) {
	switch {
	case f.wire.closed:
	case o.What == transit.Arrived:
		f.arrive()
	case !f.announced && o.Fault != "": // a fault drops it as it is sent
		f.announce(o.Fault)
	default:
		f.drop(o.Fault)
	}
}

// announce reports that the message was sent, unless that was done already. lost names the fault
// that drops it right away, or is "".
func (f *inFlightMessage) announce(lost string) {
	if f.announced {
		return
	}
	f.announced = true
	if f.betweenNodes {
		f.wire.values.see(f.Message, f.wire.Now(), lost)
	}
	if f.wire.Carried != nil {
		f.wire.Carried(f.Message, lost)
	}
}

func (f *inFlightMessage) arrive() {
	f.announce("")
	f.wire.deliver(f.Message)
	f.Duplicate = true // if it arrives again
}

// drop reports that the message was lost on its way. fault is "" if the queue of a link was full.
func (f *inFlightMessage) drop(fault string) {
	f.announce("")
	if fault == "" {
		f.wire.WarnOnce("links are overloaded: %d MB of messages are queued, and further ones are dropped", linkQueueBytes>>20)
	} else {
		f.wire.values.see(f.Message, f.wire.Now(), fault)
	}
	if f.wire.Dropped != nil {
		f.wire.Dropped(f.Message, fault)
	}
}
