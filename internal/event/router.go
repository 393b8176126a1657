package event

import (
	"net/netip"

	"peerlab.example/peerlab/internal/network/nat"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// RouterDrop returns the event about a packet that a simulated NAT router has dropped. The node of
// the event is the packet's sender.
func RouterDrop(p nat.Packet) *eventv1.Event {
	return &eventv1.Event{Node: p.From, What: &eventv1.Event_NetTrace{NetTrace: &eventv1.NetTrace{
		What: "dropped", Protocol: p.Protocol(), From: p.From, To: p.To, Port: uint32(p.Address.Port()), Count: 1,
		Router: p.Router, Reason: string(p.Why), Address: p.Address.String(),
	}}}
}

// DropOf is the reverse of RouterDrop. ok is false for other traces.
func DropOf(t *eventv1.NetTrace) (p nat.Packet, ok bool) {
	address, err := netip.ParseAddrPort(t.GetAddress())
	return nat.Packet{
		Router: t.GetRouter(), From: t.GetFrom(), To: t.GetTo(), TCP: t.GetProtocol() == "tcp", Address: address,
		Why: nat.Reason(t.GetReason()),
	}, err == nil
}
