package chaos

import "peerlab.example/peerlab/internal/network"

// This file has the faults that give a program errors at its sockets. Unreachable is drawn like a partition.

// splits reports whether faults of this kind let nothing pass between their sides.
func (k Kind) splits() bool { return network.FaultKind(k).Blocks() }

// NeedsTwoPeers reports whether random faults of this kind are always between peers.
func (k Kind) NeedsTwoPeers() bool {
	return k.Parts()[0].splits() || k == Reset || network.FaultKind(k).NeedsSimulation()
}

// reset turns f into the reset of a TCP connection between f.Peers and any other peer.
func reset(f Fault) Fault {
	rule := network.Fault{Kind: network.Reset, Groups: [][]string{f.Peers, {network.Others}}}
	return Fault{Kind: Reset, Rule: rule, At: f.At}
}
