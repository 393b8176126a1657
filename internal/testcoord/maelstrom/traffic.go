package maelstrom

import "peerlab.example/peerlab/internal/network"

// Traffic counts messages. A message is received when it reaches a client, a service or a node.
type Traffic struct{ Sent, Received int }

// Traffic returns two counts: of the messages from and to clients, and of those among nodes and
// services.
func (w *Wire) Traffic() (clients, servers Traffic) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return Traffic{w.sent - w.servers, w.received.clients}, Traffic{w.servers, w.received.servers}
}

// TrafficOf counts what a node has exchanged with other nodes. Each message counts as a UDP packet with its body.
func (w *Wire) TrafficOf(node string) network.Traffic {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.carrier.Traffic(node)
}

// receivedCounts counts the messages that were delivered.
type receivedCounts struct{ clients, servers int }

// countReceived counts a message that is being delivered. The lock is held.
func (w *Wire) countReceived(m Message) {
	switch {
	case w.nodes[m.Dest] == nil && w.services[m.Dest] == nil && w.clients[m.Dest] == nil:
	case w.isClient(m.Src) || w.isClient(m.Dest):
		w.received.clients++
	default:
		w.received.servers++
	}
}
