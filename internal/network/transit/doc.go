// Package transit decides when data arrives. It models the queues, latencies and losses on the
// paths between hosts, and TCP. Both simulations use it, and so do the sockets of a peer.
//
// A Model is plain data. It has no clock, no goroutine and no bytes: its owner passes in the time
// and the sizes, and asks what has happened. So a simulation can copy it, and it is deterministic.
//
//	m := transit.New(seed)
//	m.Send(now, packet, 1200) // packet.Path says where it goes
//	at, _ := m.Due()
//	for o, ok := m.Next(at); ok; o, ok = m.Next(at) {
//		// o.Load has arrived, or is lost
//	}
package transit
