//go:build linux && amd64

package native

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// tcpTable returns the function that generates /proc/net/tcp or tcp6 of a simulated machine.
// Scripts look for a listener there with ss, netstat or lsof. The table lists the sockets that
// processes have open, with zeros for their queues and timers.
func tcpTable(family uint16) func(*Process) string {
	return func(p *Process) string {
		text := "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n"
		for i, s := range p.tcpSockets(family) {
			text += fmt.Sprintf("%4d: %s %s %02X 00000000:00000000 00:00000000 00000000 %5d 0 %d 1 0\n",
				i, hexAddress(family, s.Local()), hexAddress(family, s.Remote()), s.Info().State, s.User(), s.Inode)
		}
		return text
	}
}

// tcpSockets returns the listeners and connections of all processes, the oldest first.
func (p *Process) tcpSockets(family uint16) (all []*machine.Socket) {
	for _, of := range p.Machine.Processes() {
		q := processDirOf(of).running
		if q == nil {
			continue
		}
		for _, handle := range q.handles {
			if s := q.Description(handle).Socket; s != nil && q.open[handle].family == family &&
				s.Protocol() == machine.TCP && s.Info().State != machine.Closed {
				all = append(all, s)
			}
		}
	}
	slices.SortFunc(all, func(a, b *machine.Socket) int { return int(a.Inode - b.Inode) })
	return slices.Compact(all)
}

// hexAddress formats an address as /proc/net/tcp does: 127.0.0.1:80 is 0100007F:0050.
func hexAddress(family uint16, a netip.AddrPort) (text string) {
	var ip [16]byte
	if !a.Addr().IsUnspecified() {
		ip = a.Addr().As16()
	}
	words := ip[:]
	if family == unix.AF_INET {
		words = ip[12:]
	}
	for word := range slices.Chunk(words, 4) {
		text += fmt.Sprintf("%08X", binary.LittleEndian.Uint32(word))
	}
	return fmt.Sprintf("%s:%04X", text, a.Port())
}
