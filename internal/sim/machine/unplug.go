package machine

import "slices"

// Unplug makes a machine fail silently, as if its cable were pulled: it forgets its connections to
// other machines, and nothing reaches or leaves it until PlugIn. To crash a machine silently, call
// Unplug before Process.Kill, which would otherwise close the connections gracefully.
func (m *Machine) Unplug() {
	w := m.world
	w.unplugged[m.IP] = true
	for _, s := range m.allSockets() {
		if s.other != nil && s.protocol != Unix && s.unplugged() {
			s.die(ECONNRESET)
			s.wakeHolders()
		}
	}
	w.applyNetworkChange()
}

// allSockets returns the sockets of a machine, also those that are closed but still send.
func (m *Machine) allSockets() (sockets []*Socket) {
	for _, load := range m.world.transit.Streams() {
		if t, _ := load.(*transitLoad); t.kind == data {
			sockets = append(sockets, t.socket)
		}
	}
	for _, s := range m.world.openSockets() {
		sockets = append(append(sockets, s), s.waiting...)
	}
	return slices.DeleteFunc(sockets, func(s *Socket) bool { return s.machine != m })
}

// PlugIn ends Unplug. The machine answers the data and the probes of its old connections with a reset.
func (m *Machine) PlugIn() {
	if w := m.world; w.unplugged[m.IP] {
		delete(w.unplugged, m.IP)
		w.applyNetworkChange()
	}
}

// unplugged reports whether the machine of this socket is unplugged, and the connection leads to
// another machine.
func (s *Socket) unplugged() bool {
	w := s.machine.world
	return w.unplugged[s.machine.IP] && !w.path(s.local.Addr(), s.remote.Addr(), s.channel()).Local
}
