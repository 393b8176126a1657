package network

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"syscall"
	"time"
)

// This file implements the fault "reset", as in "reset alice <-> bob". It ends one open TCP
// connection between the named peers. Unlike other faults, it happens once and does not last. It
// works on real sockets (faultConn), and in Memory, the in-memory network (memoryConn).

// ParseReset reads "reset LINKS [except A B]... [on CHANNEL]", with the words of ParseFault. The
// result only selects connections; see Fault.ResetOne. Errors are *ParseError.
func ParseReset(text string) (Fault, error) { return parseFault(text, []string{string(Reset)}) }

// checkReset rejects the parts of a fault that have no meaning for a reset.
func (p *faultParser) checkReset() {
	switch r := &p.fault; {
	case r.Kind != Reset:
	case len(r.Groups) == 0:
		p.failAt(len(p.text), "the ends of the connection are missing")
	case r.OneWay:
		p.failAt(arrow().FindStringIndex(p.text)[0], "a reset ends both directions")
	case r.For != 0 || r.ID != "":
		p.failAt(p.last.at, `a reset does not last, so it takes neither "for" nor "as"`)
	case slices.Contains(r.Channels, Packets):
		p.failAt(p.last.at, "packets have no connections; use streams or rpc")
	}
}

// Connection is an open connection, as one of its ends sees it.
type Connection struct {
	// Other is the name of the other end, or "" if that is unknown.
	Other   string
	Channel Channel
	// Ports are the local port and the remote one. Those that may differ between runs are 0.
	Ports [2]uint16
	Reset func() error
}

// ToPeer reports whether the other end is a peer.
func (c Connection) ToPeer() bool { return c.Other != "" && c.Other != Outside && c.Other != Bootstrap }

// ResetOne resets one connection of the peer self, among those that the fault selects. open lists
// the peer's connections, the oldest first. It returns the name of the other end, or "" if the
// fault selects none.
//
// The choice is random, but reproducible: each connection gets a score from KeyedRandom, and the
// highest wins. The score depends only on the key, on the connection's other end, channel and
// ports, and on how many older connections have the same three. So connections to other peers or
// ports can come and go without changing the order of the rest.
func (r *Fault) ResetOne(self string, open []Connection, key uint64) (other string, err error) {
	var chosen *Connection
	var best uint64
	older := map[string]int{}
	for i, c := range open {
		if c.Other == "" || c.Other == Outside || !r.On(c.Channel) || !r.Crosses(self, c.Other) {
			continue
		}
		alike := fmt.Sprintln(c.Other, c.Channel, c.Ports)
		if score := KeyedRandom(key, fmt.Sprint(alike, older[alike])); score >= best {
			chosen, best = &open[i], score
		}
		older[alike]++
	}
	if chosen == nil {
		return "", nil
	}
	return chosen.Other, chosen.Reset()
}

// KeyedRandom returns a random number that depends only on a key and a name.
func KeyedRandom(key uint64, name string) uint64 {
	sum := sha256.Sum256(append(binary.BigEndian.AppendUint64(nil, key), name...))
	return binary.BigEndian.Uint64(sum[:])
}

// Connections returns the open connections that this peer has dialled, the oldest first. After a
// reset, both ends get ECONNRESET.
func (f *Faults) Connections() (open []Connection) {
	resolve := f.names.Load().resolve
	if f.host != nil {
		// In a Memory, accepted connections are listed too, but without a name, because their
		// remote port identifies no peer.
		return f.host.memory.connections(f.host.ip, resolve)
	}
	since := map[*faultConn]time.Time{}
	for c, at := range f.dialled.Range {
		since[c.(*faultConn)] = at.(time.Time) //nolint:forcetypeassert // it has no other types
	}
	for _, c := range slices.SortedFunc(maps.Keys(since), func(a, b *faultConn) int { return since[a].Compare(since[b]) }) {
		open = append(open, Connection{Other: resolve(c.route.addr), Channel: c.route.ch, Reset: c.reset})
	}
	return open
}

// reset ends the connection at once, without sending what was written.
func (c *faultConn) reset() error {
	c.wasReset.Store(true)
	c.faults.dialled.Delete(c)
	if tcp, ok := c.Conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // makes Close send a reset; fails if it is closed already
	}
	_ = c.Conn.Close()
	// Each pipe has two sides, this connection's user and the socket, and both get the error.
	c.in.abort(c.resetError("read"), c.resetError("read"))
	c.out.abort(c.resetError("write"), c.resetError("write"))
	return nil
}

func (c *faultConn) resetError(op string) error {
	err := os.NewSyscallError(op, syscall.ECONNRESET)
	return &net.OpError{Op: op, Net: "tcp", Source: c.LocalAddr(), Addr: c.RemoteAddr(), Err: err}
}

// Connections returns the open connections of a host. The other ends are named by the function that
// was passed to SetLinks. After a reset, both ends get ECONNRESET.
func (m *Memory) Connections(ip string) []Connection {
	return m.connections(ip, func(addr string) string {
		m.carrier.mu.Lock()
		defer m.carrier.mu.Unlock()
		return m.names(m.firstAddr(HostOf(addr))) // a host that has moved is named by its original address
	})
}

// connections returns the open connections of a host. name returns the name of the peer at a remote
// address.
func (m *Memory) connections(ip string, name func(addr string) string) (open []Connection) {
	for _, c := range m.established(ip) {
		// The route is the Load of the pipe from the dialler. The other pipe has its return path.
		route, dials := c.out.Load.(memoryRoute)
		if !dials {
			route, _ = c.in.Load.(memoryRoute)
		}
		open = append(open, Connection{Other: name(string(c.remote)), Channel: route.dest.ch, Reset: c.resetBoth})
	}
	return open
}

// established returns the connections of a host that neither end has closed, in the order of their
// addresses. Ports are assigned in rising order, so dialled ones come oldest first until the ports
// wrap around.
func (m *Memory) established(ip string) (conns []*memoryConn) {
	m.carrier.mu.Lock()
	defer m.carrier.mu.Unlock()
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.hosts[ip] == nil {
		return nil
	}
	for socket := range m.hosts[ip].open {
		if c, ok := socket.(*memoryConn); ok && c.in.writer.err == nil && c.out.writer.err == nil {
			conns = append(conns, c)
		}
	}
	slices.SortFunc(conns, func(a, b *memoryConn) int {
		return cmp.Or(cmp.Compare(a.local, b.local), cmp.Compare(a.remote, b.remote))
	})
	return conns
}

// resetBoth ends the connection at both ends at once. They lose what they have not read.
func (c *memoryConn) resetBoth() error {
	c.in.mu.Lock() // both pipes share this lock
	defer c.in.mu.Unlock()
	for p, writer := range map[*pipe]memoryAddr{c.out: c.local, c.in: c.remote} {
		p.endErr, p.ended = opError("read", writer, syscall.ECONNRESET), true
		p.drop(nil, opError("write", writer, syscall.ECONNRESET))
	}
	return nil
}
