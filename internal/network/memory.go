package network

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/network/transit"
)

// Memory is a network in memory, for tests and for the simulation. Each host has its own address
// and is a Network. Nothing takes time unless SetConditions or SetLinks says so. All waiting is on
// channels and conditions, so Memory runs in virtual time (testing/synctest).
type Memory struct {
	carrier *Carrier // delays and drops the data of all hosts
	// conditions returns the base latency and loss between two IP addresses.
	conditions func(from, to string) transit.Conditions
	// names returns the name of the peer at a host's first address. links has the fixed latencies
	// and bandwidths, by these names.
	names     func(ip string) string
	links     Links
	unplugged map[string]bool // guarded by the lock of carrier; the addresses that KillSilently has silenced
	// A host is identified by its first IP address, even after Move. firstAddrOf maps an address to
	// the host that has last moved there, and currentAddrOf maps a host to its current address. The
	// lock of carrier guards both. The other maps, and the methods in this file, take an address as
	// processes use it, and do not translate it.
	firstAddrOf, currentAddrOf map[string]string

	mu    sync.Mutex             // may be taken with the lock of carrier held
	hosts map[string]*memoryHost // guarded by mu; by IP address
	// lastPort counts the ports that were assigned automatically. Guarded by mu.
	lastPort  int
	packets   map[memoryAddr]*memoryPacketConn // guarded by mu
	listeners map[memoryAddr]*memoryListener   // guarded by mu
}

// NewMemory returns a network without hosts.
func NewMemory() *Memory {
	const seed = 0 // until SetConditions
	carrier := NewCarrier(seed, new(sync.Mutex))
	carrier.pipes = map[string][]*pipe{} // makes it track the connections of each host
	return &Memory{
		carrier: carrier, unplugged: map[string]bool{}, firstAddrOf: map[string]string{}, currentAddrOf: map[string]string{},
		conditions: func(_, _ string) transit.Conditions { return transit.Conditions{} }, names: func(string) string { return "" },
		hosts: map[string]*memoryHost{}, packets: map[memoryAddr]*memoryPacketConn{}, listeners: map[memoryAddr]*memoryListener{},
	}
}

// SetClock replaces time.Now and time.AfterFunc for the data in flight. Data must arrive on time
// even if its sender has a skewed clock, or has been killed. Call SetClock before the network is
// used.
func (m *Memory) SetClock(now func() time.Time, after func(time.Duration, func())) {
	m.carrier.now, m.carrier.after, m.carrier.begin = now, after, now()
}

// Host returns the network as the host with that IP address sees it. After Kill, call Host again
// for processes that start later.
func (m *Memory) Host(ip string) Network {
	m.setUnplugged(ip, false)
	return m.host(ip)
}

// setUnplugged starts or stops dropping all traffic from and to a host.
func (m *Memory) setUnplugged(ip string, off bool) {
	m.carrier.mu.Lock()
	defer m.carrier.mu.Unlock()
	if m.unplugged[ip] != off {
		// Make the change, and apply it to the host's data in flight.
		m.carrier.reviewHost(m.firstAddr(ip), func() { m.unplugged[ip] = off })
	}
}

func (m *Memory) host(ip string) *memoryHost {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.hosts[ip] == nil {
		h := &memoryHost{memory: m, ip: ip, open: map[any]func() error{}}
		h.alive, h.kill = context.WithCancel(context.Background())
		m.hosts[ip] = h
	}
	return m.hosts[ip]
}

// Kill ends all processes of a host like kill -9. Their sockets are closed, their connections are
// reset, and a Network that Host returned earlier returns errors.
func (m *Memory) Kill(ip string) {
	h := m.host(ip)
	m.mu.Lock()
	delete(m.hosts, ip)
	h.kill()
	open := slices.Collect(maps.Values(h.open))
	m.mu.Unlock()
	for _, end := range open {
		_ = end()
	}
}

// KillSilently is like Kill, but the host also stops answering until Host is called again. The
// other ends of its connections learn nothing until they write to the new host, or until their
// keep-alive gives up.
func (m *Memory) KillSilently(ip string) {
	m.setUnplugged(ip, true)
	m.forgetClosed(m.host(ip))
	m.Kill(ip)
}

// forgetClosed handles the connections that a silently killed host had already closed, but whose
// FIN has not arrived yet. It discards that FIN, so the other ends learn nothing.
func (m *Memory) forgetClosed(h *memoryHost) {
	m.carrier.mu.Lock()
	defer m.carrier.mu.Unlock()
	for _, p := range m.carrier.pipesOf(m.firstAddr(h.ip)) {
		if c := p.closedBy; c != nil && c.host == h && c.unplugged() {
			c.dropSilently()
		}
	}
}

// Freeze stops all processes of a host as far as a network can: their reads, writes, dials and
// accepts wait until thaw is called. To others the host is silent. Its connections stay open, and
// its queues still fill.
func (m *Memory) Freeze(ip string) (thaw func()) {
	h, thawed := m.host(ip), make(chan struct{})
	h.frozen.Store(&thawed)
	return sync.OnceFunc(func() {
		h.frozen.CompareAndSwap(&thawed, nil)
		close(thawed)
	})
}

// AwaitThaw waits while a host is frozen, or until done is closed. It fails if the host was killed.
// n is a result of Memory.Host.
func AwaitThaw(n Network, done <-chan struct{}) error {
	if h, ok := n.(*memoryHost); ok && (h.awaitThaw(done) != nil || h.alive.Err() != nil) {
		return errKilled
	}
	return nil
}

// memoryAddr is a net.Addr of the network in memory.
type memoryAddr string

func (memoryAddr) Network() string  { return "memory" }
func (a memoryAddr) String() string { return string(a) }
func (a memoryAddr) host() string   { return HostOf(string(a)) }
