package machine

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/net/dns/dnsmessage"

	"peerlab.example/peerlab/internal/network"
)

// This file implements network.DNS, in a way that works with any resolver.
//
// Programs find their peers in /etc/hosts. A fault turns the lines of some peers into comments, so
// the resolver asks the machine's name server, which fails or does not answer. The name server
// stays after the fault, and then answers correctly, because a resolver may have cached the file.

// HostsFile has the names of all machines.
const HostsFile = "/etc/hosts"

// hiddenPrefix begins each line of HostsFile that a fault hides.
const hiddenPrefix = "#dns-fault "

var defaultNameServer = netip.MustParseAddrPort("127.0.0.1:53")

// applyDNSFaults updates all machines after a change of the faults, and retries the queries that hang.
func (w *World) applyDNSFaults() {
	inUse := false
	for _, m := range w.machines {
		m.hideNames()
		inUse = inUse || m.nameServer.IsValid()
	}
	if !inUse {
		return
	}
	for _, s := range w.openSockets() {
		queries := s.queries
		s.queries = nil
		for _, q := range queries {
			s.askNameServer(q)
		}
	}
}

func isDNSFault(r network.Fault) bool { return r.Kind == network.DNS }

// dnsFaults returns the faults that affect this machine's look-ups of the names of an address.
func (m *Machine) dnsFaults(of netip.Addr) (faults []network.Fault) {
	w := m.world
	for _, r := range w.faults {
		if isDNSFault(r) && w.machineAt(of) != nil && hasFault(w.path(m.addr, of, network.Packets), r.ID) {
			faults = append(faults, r)
		}
	}
	return faults
}

// LookUp applies the faults to a look-up of a name of an address. It returns the fault that hits
// it, or "", and whether the look-up hangs instead of failing.
func (m *Machine) LookUp(of netip.Addr) (fault string, hangs bool) {
	for _, r := range m.dnsFaults(of) {
		m.world.faultHit[r.ID] = true
		if !hangs {
			fault, hangs = r.ID, r.Delay == network.Hang
		}
	}
	return fault, hangs
}

// hideNames makes HostsFile agree with the faults. It keeps the lines that programs have added.
func (m *Machine) hideNames() {
	if !m.nameServer.IsValid() && !slices.ContainsFunc(m.world.faults, isDNSFault) {
		return
	}
	old, _ := m.readConfig(HostsFile)
	var hosts []byte
	for line := range strings.Lines(old) {
		if addr, _ := parseHostsLine(line); len(m.dnsFaults(addr)) > 0 {
			hosts = append(hosts, hiddenPrefix...)
		}
		hosts = append(hosts, strings.TrimPrefix(line, hiddenPrefix)...)
	}
	if string(hosts) != old {
		m.replaceFile(HostsFile, hosts)
		m.nameServer = cmp.Or(m.nameServer, defaultNameServer)
	}
	if m.nameServer.IsValid() {
		m.configureResolver()
	}
}

// configureResolver makes programs ask the name server.
func (m *Machine) configureResolver() {
	const resolv = "/etc/resolv.conf"
	if _, exists := m.readConfig(resolv); !exists { // for rebuilt Go programs
		m.replaceFile(resolv, []byte(etcFiles["resolv.conf"]))
	}
	d, original := m.Disk, etcFiles["nsswitch.conf"]
	n := d.walk(d.root, "/etc/nsswitch.conf", true, fileView{seesReal: true}).node
	if n != nil && n.isMounted() && n.data.size == int64(len(original)) {
		n.data.write([]byte(strings.Replace(original, "hosts: files", "hosts: files dns", 1)), 0)
		m.markReplaced(n)
	}
}

// readConfig reads a simulated file. It does not see etcFiles, which are mounted.
func (m *Machine) readConfig(path string) (text string, exists bool) {
	n := m.Disk.find(m.Disk.root, path, true).node
	if n == nil {
		return "", false
	}
	b := make([]byte, n.data.size)
	n.data.read(b, 0)
	return string(b), true
}

// parseHostsLine parses a line of HostsFile, even a hidden one. The names are in lower case.
func parseHostsLine(line string) (addr netip.Addr, names []string) {
	line, _, _ = strings.Cut(strings.TrimPrefix(line, hiddenPrefix), "#")
	fields := strings.Fields(strings.ToLower(line))
	if len(fields) == 0 {
		return addr, nil
	}
	addr, _ = netip.ParseAddr(fields[0]) // no machine has the invalid address
	return addr, fields[1:]
}

// addressOf returns the IPv4 address of a name in a query, or the invalid address.
func (m *Machine) addressOf(name dnsmessage.Name) netip.Addr {
	wanted := strings.ToLower(strings.TrimSuffix(name.String(), "."))
	hosts, _ := m.readConfig(HostsFile)
	for line := range strings.Lines(hosts) {
		if addr, names := parseHostsLine(line); addr.Is4() && slices.Contains(names, wanted) {
			return addr
		}
	}
	return netip.Addr{}
}

// askNameServer answers a query of this socket, or keeps it if a fault makes it hang.
func (s *Socket) askNameServer(p Packet) {
	var query dnsmessage.Message
	if query.Unpack(p.Data) != nil || len(query.Questions) != 1 {
		return
	}
	m, w := s.machine, s.machine.world
	addr := m.addressOf(query.Questions[0].Name)
	fault, hangs := m.LookUp(addr)
	if hangs {
		if len(s.queries) < maxQueuedPackets {
			s.queries = append(s.queries, p)
		}
		return
	}
	if reply, err := dnsReply(query, addr, fault != ""); err == nil {
		header := Header{Hops: defaultHops, Interface: Loopback}
		w.sendPacket(event{kind: datagram, machine: m, from: m.nameServer, to: p.From, data: reply, header: header}, p.From)
	}
}

// dnsReply returns the reply to a query for a name with this address.
func dnsReply(query dnsmessage.Message, addr netip.Addr, fails bool) ([]byte, error) {
	reply := dnsmessage.Message{
		Header:    dnsmessage.Header{ID: query.ID, Response: true, RecursionDesired: query.RecursionDesired, RecursionAvailable: true},
		Questions: query.Questions,
	}
	switch q := query.Questions[0]; {
	case fails:
		reply.RCode = dnsmessage.RCodeServerFailure
	case !addr.IsValid():
		reply.RCode = dnsmessage.RCodeNameError
	case q.Type == dnsmessage.TypeA:
		reply.Answers = []dnsmessage.Resource{{
			Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class},
			Body:   &dnsmessage.AResource{A: addr.As4()},
		}}
	}
	return reply.Pack()
}
