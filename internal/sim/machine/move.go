package machine

import (
	"net/netip"
	"time"

	"peerlab.example/peerlab/internal/network/nat"
)

// A machine can move to another IP address during a run. It is still identified by its first
// address, the one that it was created with.

// Move gives a machine a new address, which no other machine may have. Nothing answers at the old
// one, until a machine moves there. The machine's open connections end without a word to their
// other ends. But data still arrives if its connection was closed gracefully before the move. The
// machine's NAT router moves with it.
func (m *Machine) Move(to netip.Addr) {
	w := m.world
	for _, s := range m.allSockets() {
		connects := s.other != nil || s.connecting
		lost := !s.closed || w.cut(s.local.Addr(), s.remote.Addr(), s.channel())
		if connects && lost && s.local.Addr() == m.addr {
			s.die(ECONNRESET)
			s.wakeHolders()
		}
	}
	if r := w.router(m.addr); r != nil {
		w.ResetRouter(m.IP, true)
		delete(w.routers, nat.PublicAddr(m.addr, 0))
		r.own, w.routers[nat.PublicAddr(to, 0)] = to, r
	}
	// Resetting portCounter gives the program the same ephemeral ports as at its first start. So it
	// may get both the address and the ports that another peer had before.
	m.addr, m.portCounter, w.firstAddrOf[to] = to, 0, m.IP
	w.applyNetworkChange()
}

// Address returns the current address of the machine with this first address.
func (w *World) Address(first netip.Addr) netip.Addr {
	if m := w.machines[first]; m != nil {
		return m.addr
	}
	return first
}

// firstAddr returns the first address of the machine that has ip, or that had it last. ip may also
// be the address of its router.
func (w *World) firstAddr(ip netip.Addr) netip.Addr {
	ip = w.private(ip)
	if first, ok := w.firstAddrOf[ip]; ok {
		return first
	}
	return ip
}

// machineAt returns the machine that has an address now, or nil.
func (w *World) machineAt(ip netip.Addr) *Machine {
	first, ok := w.firstAddrOf[ip]
	if !ok {
		first = ip
	}
	if m := w.machines[first]; m != nil && (ip == m.addr || ip == m.Second) {
		return m
	}
	return nil
}

// vacant reports whether a machine has left an address, and none has it now.
func (w *World) vacant(ip netip.Addr) bool {
	return len(w.firstAddrOf) > 0 && w.machineAt(ip) == nil && w.machines[w.firstAddr(ip)] != nil
}

// Publish replaces a file, such as /etc/hosts after a move, on each machine that has it. Programs
// see a new modification time.
func (w *World) Publish(path string, contentOf func(machine string) []byte) {
	for _, m := range w.machines {
		if m.Disk.find(m.Disk.root, path, true).node != nil {
			m.replaceFile(path, contentOf(m.Name))
			m.hideNames()
		}
	}
}

// replaceFile writes a file, and gives it a new modification time.
func (m *Machine) replaceFile(path string, content []byte) {
	m.Disk.WriteFile(path, content)
	m.markReplaced(m.Disk.find(m.Disk.root, path, true).node)
}

func (m *Machine) markReplaced(n *inode) {
	n.modified = max(n.modified+1, m.WallClock())
	n.changed = n.modified
}

// StaleDial is an attempt to connect to a vacant address.
type StaleDial struct {
	Addr netip.Addr
	At   time.Duration
}

// noteDial updates m.StaleDial.
func (m *Machine) noteDial(ip netip.Addr) {
	w := m.world
	ip = w.private(ip)
	if w.vacant(ip) {
		m.StaleDial = StaleDial{ip, w.Now()}
	} else if m.StaleDial.Addr.IsValid() && w.firstAddr(ip) == w.firstAddr(m.StaleDial.Addr) {
		m.StaleDial = StaleDial{}
	}
}
