package host

import (
	"fmt"
	"net/netip"
	"strings"

	"peerlab.example/peerlab/internal/sim/machine"
)

// listHosts sets the content of machine.HostsFile for new disks.
func (l *simulatedLab) listHosts(address func(peer string) netip.Addr) {
	l.hosts = fmt.Appendf(nil, "127.0.0.1 localhost\n%s coordinator\n%s bootstrap\n", coordinatorIP, bootstrapIP)
	for _, name := range l.peers {
		names := append([]string{name}, l.aliases[name]...)
		l.hosts = fmt.Appendf(l.hosts, "%s %s\n", address(name), strings.Join(names, " "))
	}
}

// move gives the machine of a peer a new IP address, and updates machine.HostsFile on all machines.
func (l *simulatedLab) move(w *machine.World, name string, to netip.Addr) {
	l.machine(w, name).Move(to)
	l.listHosts(func(peer string) netip.Addr { return w.Address(l.ip(peer)) })
	w.Publish(machine.HostsFile, l.hosts)
}
