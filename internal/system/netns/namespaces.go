package netns

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/system/kernel"
	"peerlab.example/peerlab/internal/system/meter"
)

// These are the ports of peers in their namespaces. All peers must use GossipPort, because faults
// on a single channel use it to recognize gossip.
const (
	GossipPort = kernel.GossipPort // UDP: packets, TCP: streams
	RPCPort    = 7800              // TCP; all TCP except gossip counts as rpc
)

// MaxPeers is the maximum number of peers in a lab. A Linux bridge has 1023 ports.
const MaxPeers = 1000

// closeTimeout limits Close.
const closeTimeout = time.Minute

// linkGroup is the group of the links from the hub to the peers. Close deletes the whole group at
// once.
const linkGroup = "77"

// Namespaces has the network namespaces of a run, called a lab, and the faults between them. Each
// peer has a namespace, with a veth link to a bridge. The bridge is in a further namespace, the
// hub. It is safe for concurrent use.
type Namespaces struct {
	hub    string // the name of the hub's namespace; empty before Start
	log    zerolog.Logger
	peers  map[string]*peer // including the bootstrap service
	order  []*peer          // the same peers, by index
	routed []*peer          // those behind routers

	mu     sync.Mutex
	closed bool                // guarded by mu
	links  network.Links       // guarded by mu
	faults []network.Fault     // guarded by mu
	vacant map[netip.Addr]bool // guarded by mu; the addresses that peers have left, and that none has now
}

// peer is the namespace of a peer. It stays the same when the peer restarts.
type peer struct {
	name   string
	index  int           // from 0
	moved  atomic.Int32  // after Move, its address is addr(index + moved)
	device kernel.Device // guarded by the lab's mu
	routes kernel.Routes // guarded by the lab's mu
	meter  *meter.Meter  // nil before StartMeters
	silent bool          // guarded by the lab's mu; set while Unplug drops its traffic
	router *router       // nil if it has none
}

// port returns the name of the peer's link in the hub.
func (p *peer) port() string { return fmt.Sprintf("p%d", p.index+1) }

// addr returns the current address of the peer.
func (p *peer) addr() netip.Addr { return addr(p.index + int(p.moved.Load())) }

// hubIndex stands for the hub where the index of a peer is expected.
const hubIndex = -1

// addr returns the first address of a peer by its index, or that of the hub. The subnet
// 10.213.0.0/16 exists only inside the lab, so several labs can use it, even if the machine's real
// network has the same addresses.
func addr(index int) netip.Addr {
	host := index + 2
	return netip.MustParseAddr(fmt.Sprintf("10.213.%d.%d", host/256, host%256))
}

// macAddr returns the MAC address that belongs to addr(index).
func macAddr(index int) string {
	ip := addr(index).As4()
	return net.HardwareAddr(append([]byte{2, 0}, ip[:]...)).String()
}

// neighbours returns the ip commands that give the member with the index self permanent ARP entries
// for all others. ARP itself would not scale: all namespaces of a machine share one table for the
// addresses that it resolves, with room for 1024 (gc_thresh3 in arp(7)). Permanent entries do not
// count.
func (l *Namespaces) neighbours(dev string, self int, mac func(index int) string) (lines []string) {
	if self != hubIndex {
		lines = append(lines, neighbour(l.HubAddr(), mac(hubIndex), dev))
	}
	for _, p := range l.order {
		if p.index != self {
			lines = append(lines, neighbour(p.addr(), mac(p.index), dev))
		}
	}
	for ip := range l.vacant { // the hub drops these packets
		lines = append(lines, neighbour(ip, mac(hubIndex), dev))
	}
	return lines
}

// neighbour returns the ip command that sets the MAC address for one IP address.
func neighbour(ip netip.Addr, mac, dev string) string {
	return fmt.Sprintf("neigh replace %s lladdr %s dev %s nud permanent", ip, mac, dev)
}

// New returns a lab that does nothing before Start. The bootstrap service gets an additional
// namespace with the name network.Bootstrap. New does not check the names of the peers, because
// suites have checked them.
func New(peers []string, log zerolog.Logger) (*Namespaces, error) {
	if len(peers) > MaxPeers {
		return nil, fmt.Errorf("too many peers (%d): a bridge supports at most %d", len(peers), MaxPeers)
	}
	l := &Namespaces{log: log.With().Str("component", "netns").Logger(), peers: map[string]*peer{}, vacant: map[netip.Addr]bool{}}
	for i, name := range append([]string{network.Bootstrap}, peers...) {
		l.peers[name] = &peer{name: name, index: i}
		l.order = append(l.order, l.peers[name])
	}
	return l, nil
}

// HubAddr returns the address of the bridge. Peers use it to reach sockets that were opened with
// HubNetwork.
func (l *Namespaces) HubAddr() netip.Addr { return addr(hubIndex) }

// Addr returns the address of a peer or of the bootstrap service, or the zero Addr if the name is
// unknown.
func (l *Namespaces) Addr(name string) netip.Addr {
	if p := l.peers[name]; p != nil {
		return p.addr()
	}
	return netip.Addr{}
}

// Namespace returns the name of a peer's namespace, for "ip netns exec". It returns "" if the name
// is unknown or the lab has not started.
func (l *Namespaces) Namespace(name string) string {
	if l.hub == "" || l.peers[name] == nil {
		return ""
	}
	return l.hub + "-" + name
}

// Start removes the namespaces of killed runs, and builds the lab. If the machine lacks a feature,
// the error is a *MissingError. After an error, no namespaces are left.
func (l *Namespaces) Start(ctx context.Context) error {
	if err := permitted(); err != nil {
		return err
	}
	if err := Sweep(ctx); err != nil {
		l.log.Warn().Err(err).Msg("cannot remove the namespaces left by a killed run")
	}
	l.hub = newHubName()
	err := l.build(ctx)
	if err == nil {
		err = l.buildRouters(ctx)
	} else if ctx.Err() == nil { // not interrupted
		err = &MissingError{
			What: "permission to create them, and the kernel modules bridge and veth", Err: err,
			Helps: "a container needs --privileged, or --cap-add SYS_ADMIN and NET_ADMIN without the usual seccomp profile",
		}
	}
	if err == nil {
		err = l.prepareDevices(ctx)
	}
	if err != nil {
		return errors.Join(err, l.Close())
	}
	return nil
}

// namespaces returns the names of all namespaces of the lab. The hub is first.
func (l *Namespaces) namespaces() []string {
	names := []string{l.hub}
	for _, p := range l.order {
		names = append(names, l.Namespace(p.name))
	}
	for _, p := range l.routed {
		names = append(names, l.routerNamespace(p))
	}
	return names
}

// build creates the hub, the namespaces of the peers, and the links between them.
func (l *Namespaces) build(ctx context.Context) error {
	var add []string
	for _, ns := range l.namespaces() {
		add = append(add, "netns add "+ns)
	}
	if err := batch(ctx, "ip", "", add); err != nil {
		return err
	}
	if err := l.writeHosts(); err != nil {
		return err
	}
	hub := []string{
		"link set lo up",
		fmt.Sprintf("link add br0 address %s type bridge stp_state 0 forward_delay 0 mcast_snooping 0", macAddr(hubIndex)),
		fmt.Sprintf("address add %s/16 broadcast + dev br0", l.HubAddr()),
		"link set br0 up",
	}
	for _, p := range l.order {
		ns, dev := l.edge(p)
		hub = append(hub, fmt.Sprintf("link add %s type veth peer name %s netns %s", p.port(), dev, ns),
			fmt.Sprintf("link set %s master br0 group %s up", p.port(), linkGroup))
	}
	hub = append(hub, l.neighbours("br0", hubIndex, macAddr)...)
	if err := batch(ctx, "ip", l.hub, hub); err != nil {
		return err
	}
	for _, p := range l.order {
		if p.router != nil {
			continue // buildRouter sets it up, once its link exists
		}
		if err := batch(ctx, "ip", l.Namespace(p.name), l.setUp(p)); err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
	}
	return nil
}

// setUp returns the ip commands that set up the network inside the peer's namespace.
func (l *Namespaces) setUp(p *peer) []string {
	mac := macAddr
	if p.router != nil { // it finds all its neighbours at the router
		mac = func(int) string { return lanMAC }
	}
	lines := append(p.link(), l.neighbours("eth0", p.index, mac)...)
	if len(l.routed) > 0 {
		lines = append(lines, publicGateway("eth0"))
	}
	return lines
}

// link returns the ip commands that set up the peer's own interface, address and routes.
func (p *peer) link() []string {
	lines := []string{
		"link set lo up",
		fmt.Sprintf("link set eth0 address %s", macAddr(p.index)),
		fmt.Sprintf("address add %s/16 broadcast + dev eth0", p.addr()),
		// Send each packet separately, so that faults can affect it alone.
		"link set eth0 gso_max_segs 1",
	}
	lines = append(lines, withoutIPv6("eth0")...)
	return append(lines, "link set eth0 up", "route add 224.0.0.0/4 dev eth0", "route add 255.255.255.255 dev eth0")
}

// withoutIPv6 returns the ip commands that keep a link from getting a link-local IPv6 address. Faults
// match IPv4 addresses, so it would be a way around them.
func withoutIPv6(dev string) []string {
	if _, err := os.Stat("/proc/net/if_inet6"); err != nil {
		return nil
	}
	return []string{"link set " + dev + " addrgenmode none"}
}

// Close removes the lab. End all processes in the namespaces first, because Close takes away their
// network.
func (l *Namespaces) Close() error {
	l.mu.Lock()
	closed := l.closed
	l.closed = true
	l.mu.Unlock()
	if closed || l.hub == "" {
		return nil
	}
	ctx, stop := context.WithTimeout(context.Background(), closeTimeout)
	defer stop()
	// A deleted namespace lives on while a socket or a process uses it, so delete the links first.
	// If the hub was not built, this fails without harm.
	if err := batch(ctx, "ip", l.hub, []string{"link delete group " + linkGroup}); err != nil {
		l.log.Debug().Err(err).Msg("no links to take down")
	}
	return errors.Join(l.closeRouters(), remove(ctx, l.namespaces()))
}

// HubNetwork returns a network that opens real sockets in the hub, which faults do not affect. Call
// HubNetwork after Start. The network accepts only literal IP addresses.
func (l *Namespaces) HubNetwork() network.Network { return insideNetwork(l.hub) }

// Network is like HubNetwork, for the namespace of a peer or of the bootstrap service.
func (l *Namespaces) Network(name string) network.Network { return insideNetwork(l.Namespace(name)) }

// insideNetwork opens sockets in the namespace with this name.
type insideNetwork string

func (ns insideNetwork) ListenPacket(ctx context.Context, addr string) (net.PacketConn, error) {
	return openInside(ns, func(n network.Network) (net.PacketConn, error) { return n.ListenPacket(ctx, addr) })
}

func (ns insideNetwork) Listen(ctx context.Context, addr string) (net.Listener, error) {
	return openInside(ns, func(n network.Network) (net.Listener, error) { return n.Listen(ctx, addr) })
}

func (ns insideNetwork) Dial(ctx context.Context, ch network.Channel, addr string) (net.Conn, error) {
	return openInside(ns, func(n network.Network) (net.Conn, error) { return n.Dial(ctx, ch, addr) })
}

func openInside[T any](ns insideNetwork, open func(network.Network) (T, error)) (socket T, err error) {
	err = inside(string(ns), func() error {
		socket, err = open(network.System())
		return err
	})
	return socket, err
}
