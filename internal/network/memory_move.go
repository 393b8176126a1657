package network

import "cmp"

// Move gives a host of the in-memory network a new IP address, which must be unused. first is the
// address with which the host began, and which always identifies it. The host must have no
// processes. It keeps its name, its links and its traffic counters. Nothing answers at the old
// address, until a host moves there.
func (m *Memory) Move(first, to string) {
	m.carrier.mu.Lock()
	defer m.carrier.mu.Unlock()
	m.carrier.Review(func() { m.currentAddrOf[first], m.firstAddrOf[to], m.unplugged[to] = to, first, false })
}

// firstAddr returns the first address of the host that has ip, or that had it last. The lock of the
// carrier is held.
func (m *Memory) firstAddr(ip string) string { return cmp.Or(m.firstAddrOf[ip], ip) }

// vacant reports whether a host has left an address, and none has it now. The lock of the carrier is held.
func (m *Memory) vacant(ip string) bool { return cmp.Or(m.currentAddrOf[m.firstAddr(ip)], ip) != ip }
