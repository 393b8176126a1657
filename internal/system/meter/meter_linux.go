package meter

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"sync"

	"github.com/google/nftables"

	"peerlab.example/peerlab/internal/network"
)

// Meter reads the counters of one network namespace. It is safe for concurrent use, from any namespace.
type Meter struct {
	table *nftables.Table
	rules ruleset

	mu   sync.Mutex
	conn *nftables.Conn // guarded by mu; nil after Close
}

// Start begins to count in the network namespace of this thread, whose machine has the address own.
// It does not count TCP from or to the address of the coordinator, which controls the test. If that
// has port 0, all its ports are excluded. The counters last as long as the namespace.
func Start(own netip.Addr, coordinator netip.AddrPort) (*Meter, error) {
	mtu, err := mtuOf(own)
	if err != nil {
		return nil, fmt.Errorf("count traffic: %w", err)
	}
	conn, err := nftables.New(nftables.AsLasting())
	if err != nil {
		return nil, explain(err)
	}
	m := &Meter{conn: conn, table: &nftables.Table{Name: "peerlab-traffic", Family: nftables.TableFamilyINet}}
	// Without nftables or the rights, a transaction would wait forever for its answers.
	if _, err = conn.ListTablesOfFamily(m.table.Family); err == nil {
		m.rules = ruleset{conn, m.table, own, coordinator, mtu}
		err = m.rules.load()
	}
	if err != nil {
		return nil, errors.Join(explain(err), m.Close())
	}
	return m, nil
}

// SetOwn tells the meter that its machine has another address. The counts go on.
func (m *Meter) SetOwn(own netip.Addr) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.conn == nil {
		return net.ErrClosed
	}
	m.rules.own = own
	for _, d := range []direction{sent, received} {
		chain := &nftables.Chain{Name: d.name, Table: m.table}
		m.conn.FlushChain(chain)
		if err := m.rules.addRules(chain, m.rules.countPackets(d)); err != nil {
			return explain(err)
		}
	}
	return nil
}

func explain(err error) error {
	if errors.Is(err, os.ErrPermission) {
		return fmt.Errorf("counting traffic needs root and the capability NET_ADMIN: %w", os.ErrPermission)
	}
	return fmt.Errorf("count traffic: %w; the kernel needs the module nf_tables, with the family inet and counters", err)
}

// mtuOf returns the size of the largest packet on the device with an address.
func mtuOf(own netip.Addr) (uint32, error) {
	devices, err := net.Interfaces()
	if err != nil {
		return 0, err
	}
	for _, d := range devices {
		addrs, _ := d.Addrs() // none after an error
		for _, a := range addrs {
			if prefix, ok := a.(*net.IPNet); ok && prefix.IP.Equal(own.AsSlice()) {
				return uint32(d.MTU), nil //nolint:gosec // the kernel has 32 bits for it
			}
		}
	}
	return 0, fmt.Errorf("no device has the address %s", own)
}

// Read returns the counts since Start.
func (m *Meter) Read() (t network.Traffic, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.conn == nil {
		return t, net.ErrClosed
	}
	objects, err := m.conn.GetObjects(m.table)
	if err != nil {
		return t, fmt.Errorf("read the traffic counters: %w", err)
	}
	all := counters{}
	for _, o := range objects {
		if c, ok := o.(*nftables.CounterObj); ok {
			all[c.Name] = *c
		}
	}
	if len(all) == 0 {
		return t, errors.New("a program has deleted the traffic counters from nftables")
	}
	t.SentPackets, t.SentBytes = all.sum(sent)
	t.ReceivedPackets, t.ReceivedBytes = all.sum(received)
	return t, nil
}

// counters has the counters of the table by name.
type counters map[string]nftables.CounterObj

// sum returns the traffic of a direction. Each further segment of a large packet adds a packet and
// its headers.
func (all counters) sum(d direction) (packets, bytes uint64) {
	packets, bytes = all[d.name].Packets, all[d.name].Bytes
	for _, c := range segmentations {
		n := all[c.name(d)].Packets
		packets, bytes = packets+n, bytes+n*uint64(c.headers)
	}
	return packets, bytes
}

// Close releases the namespace.
func (m *Meter) Close() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	conn := m.conn
	if m.conn = nil; conn == nil {
		return nil
	}
	return conn.CloseLasting()
}
