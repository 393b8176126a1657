package machine

import "cmp"

// A fault cuts a connection if it ends it early, as network.Hangup and network.Truncate do.
// The program may not notice, because a truncated stream ends like a complete one. So the world
// remembers which connections were cut, and whose they were.

// noteCut records that a fault cuts this connection.
func (s *Socket) noteCut(fault string) {
	for _, end := range []*Socket{s, s.other} {
		first := end.process.first
		end.cutBy, first.cutBy = cmp.Or(end.cutBy, fault), cmp.Or(first.cutBy, fault)
	}
}

// noteDropped is like noteCut, for a fault that also drops data from this end.
func (s *Socket) noteDropped(fault string) {
	w := s.machine.world
	w.faultHit[fault] = true
	s.noteCut(fault)
	w.traceDelivery(Delivery{What: Dropped, From: s.local, To: s.other.local, Fault: fault})
}

// CutBy returns the first fault that has cut a connection of any process in the tree of p, or "".
func (p *Process) CutBy() string { return p.first.cutBy }

// CutBy returns the fault that has cut the connection from a local TCP port, or "". The socket must
// still be open.
func (m *Machine) CutBy(port uint16) (fault string) {
	for _, s := range m.ports[portKey{TCP, port}] {
		fault = cmp.Or(fault, s.cutBy)
	}
	return fault
}
