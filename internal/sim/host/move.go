package host

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/sim/machine"
)

// listHosts sets the lines of machine.HostsFile that all machines have. A peer can take the name of
// one of peerlab's own machines.
func (l *simulatedLab) listHosts(address func(peer string) netip.Addr) {
	var peers []byte
	var taken []string
	for _, name := range l.peers {
		names := append([]string{name}, l.aliases[name]...)
		peers = fmt.Appendf(peers, "%s %s\n", address(name), strings.Join(names, " "))
		taken = append(taken, names...)
	}
	own := fmt.Appendf(nil, "%s coordinator\n%s bootstrap\n", coordinatorIP, bootstrapIP)
	l.hosts = slices.Concat([]byte("127.0.0.1 localhost\n"), withoutNames(own, taken), peers)
}

// hostsOf returns the machine.HostsFile of a peer, in which its "host" lines win.
func (l *simulatedLab) hostsOf(peer string) []byte {
	i, _ := l.imageOf(peer)
	if len(i.Hosts) == 0 {
		return l.hosts
	}
	names := slices.Sorted(maps.Keys(i.Hosts))
	hosts := withoutNames(l.hosts, names)
	for _, name := range names {
		hosts = fmt.Appendln(hosts, i.Hosts[name], name)
	}
	return hosts
}

// withoutNames returns a copy of a hosts file without some names.
func withoutNames(hosts []byte, names []string) (rest []byte) {
	isRemoved := func(field string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, field) })
	}
	for line := range strings.Lines(string(hosts)) {
		if fields := slices.DeleteFunc(strings.Fields(line), isRemoved); len(fields) > 1 {
			rest = fmt.Appendln(rest, strings.Join(fields, " "))
		}
	}
	return rest
}

// move gives the machine of a peer a new IP address, and updates machine.HostsFile on all machines.
func (l *simulatedLab) move(w *machine.World, name string, to netip.Addr) {
	l.machine(w, name).Move(to)
	l.listHosts(func(peer string) netip.Addr { return w.Address(l.ip(peer)) })
	w.Publish(machine.HostsFile, l.hostsOf)
}
