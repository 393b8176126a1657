package kernel

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/network"
)

const bootstrapPort, coordinatorPort = 7700, 7701

// patience limits the wait for something that must happen.
const patience = time.Minute

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// host is a thread in a network namespace of its own, which ends with the test.
type host struct {
	t *testing.T
	// addr is the address in the table of peers. No rule knows the address spare.
	addr, spare netip.Addr
	calls       chan func()
	device      Device
}

// do runs f in the namespace.
func (h *host) do(f func() error) error {
	done := make(chan error)
	h.calls <- func() { done <- f() }
	return <-done
}

func newHost(t *testing.T, base netip.Addr, number byte) *host {
	t.Helper()
	bytes := base.AsSlice()
	bytes[len(bytes)-1] = 2 * number
	addr, _ := netip.AddrFromSlice(bytes)
	h := &host{t: t, addr: addr, spare: addr.Next(), calls: make(chan func())}
	go func() {
		runtime.LockOSThread() // never unlocked, so the thread ends with the goroutine
		for f := range h.calls {
			f()
		}
	}()
	t.Cleanup(func() { close(h.calls) })
	err := h.do(func() error { return unix.Unshare(unix.CLONE_NEWNET) })
	if errors.Is(err, os.ErrPermission) {
		t.Skipf("a network namespace needs root: %v", err)
	}
	must(t, err)
	must(t, h.do(keepProcessor))
	return h
}

// keepProcessor binds this thread to one processor, so that its packets do not overtake each other.
func keepProcessor() error {
	var allowed, one unix.CPUSet
	if err := unix.SchedGetaffinity(0, &allowed); err != nil {
		return err
	}
	for i := 0; one.Count() == 0; i++ {
		if allowed.IsSet(i) {
			one.Set(i)
		}
	}
	return unix.SchedSetaffinity(0, &one)
}

// up gives the device eth0 the addresses of the host.
func (h *host) up() error {
	link, err := netlink.LinkByName("eth0")
	if err != nil {
		return err
	}
	for _, a := range []netip.Addr{h.addr, h.spare} {
		prefix := &net.IPNet{IP: a.AsSlice(), Mask: net.CIDRMask(a.BitLen()-8, a.BitLen())}
		err = errors.Join(err, netlink.AddrAdd(link, &netlink.Addr{IPNet: prefix, Flags: unix.IFA_F_NODAD}))
	}
	return errors.Join(err, netlink.LinkSetUp(link))
}

// lab has alice, bob and carol on a bridge. The bridge is the host of the bootstrap service.
type lab struct {
	t     *testing.T
	hosts map[string]*host
	peers map[string]netip.AddrPort
	links network.Links
}

var names = []string{"alice", "bob", "carol"}

// bothFamilies runs a test in a lab with IPv4, and in one with IPv6.
func bothFamilies(t *testing.T, test func(*testing.T, *lab)) {
	for family, base := range map[string]string{"IPv4": "10.213.0.0", "IPv6": "fd00:213::"} {
		t.Run(family, func(t *testing.T) {
			t.Parallel()
			test(t, newLab(t, base))
		})
	}
}

func newLab(t *testing.T, base string) *lab {
	t.Helper()
	first := netip.MustParseAddr(base)
	if _, err := os.Stat("/proc/sys/net/ipv6"); err != nil && first.Is6() {
		t.Skip("this kernel lacks IPv6")
	}
	hub := newHost(t, first, 1)
	l := &lab{t: t, hosts: map[string]*host{network.Bootstrap: hub}, peers: map[string]netip.AddrPort{}}
	l.peers[network.Bootstrap] = netip.AddrPortFrom(hub.addr, bootstrapPort)
	bridge := &netlink.Bridge{LinkAttrs: netlink.NewLinkAttrs(), MulticastSnooping: new(false)}
	bridge.Name, bridge.HardwareAddr = "eth0", net.HardwareAddr{2, 0, 0, 0, 0, 1}
	must(t, hub.do(func() error { return errors.Join(netlink.LinkAdd(bridge), hub.up()) }))
	for i, name := range names {
		h := newHost(t, first, byte(i+2))
		l.hosts[name], l.peers[name] = h, netip.AddrPortFrom(h.addr, 0)
		veth := netlink.NewVeth(netlink.NewLinkAttrs())
		veth.Name, veth.PeerName, veth.MasterIndex, veth.Flags = name, "eth0", bridge.Index, net.FlagUp
		must(t, h.do(func() error { veth.PeerNamespace = netlink.NsPid(unix.Gettid()); return nil }))
		must(t, hub.do(func() error { return netlink.LinkAdd(veth) }))
		must(t, h.do(h.up))
		must(t, h.do(func() error { UseCUBIC(); h.device.Prepare(h.addr); return nil }))
	}
	return l
}

// addStrangers adds peers that exist only as addresses.
func (l *lab) addStrangers(n int) {
	for i := range n {
		l.peers[fmt.Sprint("a", i)] = netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 214, 0, byte(i)}), 0)
	}
}

// tryNetem returns an error if the kernel lacks netem.
func (l *lab) tryNetem() error {
	return l.hosts["alice"].do(checkNetem)
}

func parse(t *testing.T, texts ...string) (rules []network.Fault) {
	t.Helper()
	for _, text := range texts {
		r, err := network.ParseFault(text)
		must(t, err)
		rules = append(rules, r)
	}
	return rules
}

// set gives all peers the links and the rules.
func (l *lab) set(texts ...string) (err error) {
	rules := parse(l.t, texts...)
	for _, name := range names {
		err = errors.Join(err, l.setAt(name, rules))
	}
	return err
}

func (l *lab) setAt(name string, rules []network.Fault) error {
	h := l.hosts[name]
	return h.do(func() error { return h.device.Set(name, l.peers, l.links, rules) })
}

// path is one direction of a TCP connection, or a pair of UDP sockets.
type path struct {
	from    *host
	in, out net.Conn
}

// udp returns a path that has carried a packet, so later ones do not wait for a hardware address.
func (h *host) udp(to *host) path {
	h.t.Helper()
	p := h.sockets(h.addr, to, to.addr)
	p.ping()
	return p
}

// sockets returns a path for UDP from an address of this host to an address of another.
func (h *host) sockets(source netip.Addr, to *host, target netip.Addr) path {
	h.t.Helper()
	var in, out *net.UDPConn
	must(h.t, to.do(func() (err error) {
		in, err = net.ListenUDP("udp", &net.UDPAddr{IP: target.AsSlice()})
		return err
	}))
	must(h.t, h.do(func() (err error) {
		out, err = net.DialUDP("udp", &net.UDPAddr{IP: source.AsSlice()}, in.LocalAddr().(*net.UDPAddr))
		return err
	}))
	h.t.Cleanup(func() { _, _ = in.Close(), out.Close() })
	return path{h, in, out}
}

// tcp returns both directions of a connection to a port.
func (h *host) tcp(to *host, port uint16) (there, back path) {
	h.t.Helper()
	addr := net.TCPAddrFromAddrPort(netip.AddrPortFrom(to.addr, port))
	var listener net.Listener
	var dialed net.Conn
	must(h.t, to.do(func() (err error) { listener, err = net.ListenTCP("tcp", addr); return err }))
	defer listener.Close()
	must(h.t, h.do(func() (err error) {
		dialed, err = net.DialTCP("tcp", &net.TCPAddr{IP: h.addr.AsSlice()}, addr)
		return err
	}))
	accepted, err := listener.Accept()
	must(h.t, err)
	h.t.Cleanup(func() { _, _ = dialed.Close(), accepted.Close() })
	return path{h, accepted, dialed}, path{to, dialed, accepted}
}

func (p path) send(messages ...[]byte) error {
	return p.from.do(func() (err error) {
		for _, m := range messages {
			_, failed := p.out.Write(m)
			err = errors.Join(err, failed)
		}
		return err
	})
}

// await waits for n bytes, and returns them.
func (p path) await(n int) ([]byte, error) {
	data := make([]byte, n)
	err := p.in.SetReadDeadline(time.Now().Add(patience))
	for got, more := 0, 0; err == nil && got < n; got += more {
		more, err = p.in.Read(data[got:])
	}
	return data, err
}

// arrived reads all that has arrived, and returns the number of bytes.
func (p path) arrived() (total int) {
	raw, err := p.in.(syscall.Conn).SyscallConn()
	must(p.from.t, err)
	buffer := make([]byte, 1<<16)
	must(p.from.t, raw.Control(func(fd uintptr) {
		for n := 1; n > 0; total += max(n, 0) {
			n, _ = unix.Read(int(fd), buffer)
		}
	}))
	return total
}

// settle waits for a packet that no rule affects. It arrives after all earlier packets from the
// host, unless a fault has held them back.
func (h *host) settle(to *host) {
	h.t.Helper()
	h.sockets(h.spare, to, to.spare).ping()
}

// ping sends a byte, and waits for it.
func (p path) ping() {
	p.from.t.Helper()
	must(p.from.t, p.send([]byte{0}))
	_, err := p.await(1)
	must(p.from.t, err)
}
