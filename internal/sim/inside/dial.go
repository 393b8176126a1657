package inside

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/sim"
)

// This file opens the connections for the HTTP requests of a suite. Faults hit them as they hit the
// connections of a program on the same machine.

// lookUpTimeout is how long glibc and Go wait for a name server: two attempts of 5 s.
const lookUpTimeout = 10 * time.Second

// Dial opens a TCP connection as if from the peer's machine.
func (m machine) Dial(ctx context.Context, addr string) (net.Conn, error) {
	if host, port, err := net.SplitHostPort(addr); err == nil && m.all.spec.Program != nil {
		if ip := m.all.spec.Program.Of(m.name).HostAddresses()[strings.ToLower(host)]; ip != "" {
			addr = net.JoinHostPort(ip, port)
		}
	}
	// Go's resolver would use the files of the coordinator's machine, and cache an address after a move.
	if host, port, err := net.SplitHostPort(addr); err == nil && m.all.peerAt(host) != "" {
		ip, err := m.lookUp(ctx, host)
		if err != nil {
			return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
		}
		addr = net.JoinHostPort(ip, port)
	}
	c, err := m.connect(ctx, addr)
	if err != nil {
		return nil, err
	}
	_, port, _ := net.SplitHostPort(c.LocalAddr().String()) // a TCP address has a port
	return conn{c, sync.OnceValue(func() string {
		fault, _ := m.askForFault(sim.CutBy, port)
		return fault
	})}, nil
}

// lookUp returns the address of the peer with a host name, unless a DNS fault prevents that.
func (m machine) lookUp(ctx context.Context, host string) (ip string, err error) {
	ctx, stop := context.WithTimeout(ctx, lookUpTimeout)
	defer stop()
	for peer := m.all.peerAt(host); ; {
		changed := m.all.faultsChange()
		fault, answer := m.askForFault(sim.LookUp, peer)
		if fault == "" {
			return m.all.ip(peer), nil
		}
		if answer == sim.LookUpHangs {
			select {
			case <-changed:
				continue
			case <-ctx.Done():
			}
		}
		return "", fmt.Errorf("lookup %s: failed because of %q", host, fault)
	}
}

// connect chooses the peer's address as the local one, so the host opens the socket on that machine.
func (m machine) connect(ctx context.Context, addr string) (net.Conn, error) {
	from := netip.AddrPortFrom(netip.MustParseAddr(m.Addresses().Host), 0)
	d := net.Dialer{LocalAddr: net.TCPAddrFromAddrPort(from)}
	to, err := netip.ParseAddrPort(addr)
	if err != nil || to.Addr().Is4() {
		return d.DialContext(ctx, "tcp", addr)
	}
	return d.DialTCP(ctx, "tcp", from, to) // DialContext refuses [::1] from an address of IPv4
}

// askForFault sends a request whose answer may name a fault.
func (m machine) askForFault(c sim.Control, args string) (fault string, answer int32) {
	m.all.reading.Lock()
	defer m.all.reading.Unlock()
	if answer = ask(c, m.name, args); answer != 0 {
		readAnswer(sim.FaultFile, &fault)
	}
	return fault, answer
}

// conn is a connection from a peer's machine. It implements crew.Cuttable.
type conn struct {
	net.Conn
	cutBy func() string // asks the host once
}

func (c conn) CutBy() string { return c.cutBy() }

func (c conn) Close() error {
	c.cutBy() // the host forgets a closed socket
	return c.Conn.Close()
}
