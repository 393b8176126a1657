package network

import (
	"cmp"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
)

// inboundLimiter limits the accepted connections of a process, so that attackers who open
// connections cannot use up all file descriptors. A source may have any number of connections while
// there is room, because all peers of a lab may share one address. At the limit, each new
// connection closes an old one. Connections that never sent anything go first. After them, the
// source with the most connections loses its quietest one. An honest client connects again.
//
// The count of accepted connections serves as the clock that tells how long a connection has been
// quiet. This clock costs a Read only two atomic loads.
type inboundLimiter struct {
	maxConns int
	accepted atomic.Uint64

	mu   sync.Mutex
	open map[*inboundConn]struct{} // guarded by mu
}

func newInboundLimiter(most int) *inboundLimiter {
	return &inboundLimiter{maxConns: most, open: map[*inboundConn]struct{}{}}
}

// listen returns the listener with this limit. Several listeners may share one limit.
func (in *inboundLimiter) listen(l net.Listener) net.Listener { return inboundListener{l, in} }

type inboundListener struct {
	net.Listener
	limit *inboundLimiter
}

func (l inboundListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return l.limit.add(c), nil
}

// add counts a connection, and makes room for it.
func (in *inboundLimiter) add(c net.Conn) net.Conn {
	in.mu.Lock()
	defer in.mu.Unlock()
	if len(in.open) >= in.maxConns {
		worst := in.connToEvict()
		delete(in.open, worst)
		_ = worst.Conn.Close() // its owner gets an error from Read
	}
	out := &inboundConn{Conn: c, limit: in, from: Source(c.RemoteAddr().String()), number: in.accepted.Add(1)}
	in.open[out] = struct{}{}
	return out
}

// evictionSample is how many connections are compared to find the one to close. Comparing all would take a
// millisecond for each connection of an attacker. A map returns them in random order.
const evictionSample = 64

// connToEvict returns the connection to close. The lock is held.
func (in *inboundLimiter) connToEvict() *inboundConn {
	var some []*inboundConn
	perSource := map[string]int{}
	for c := range in.open {
		some = append(some, c)
		perSource[c.from]++
		if len(some) == evictionSample {
			break
		}
	}
	return slices.MinFunc(some, func(a, b *inboundConn) int { return slices.Compare(a.rank(perSource), b.rank(perSource)) })
}

type inboundConn struct {
	net.Conn
	limit      *inboundLimiter
	from       string        // its Source
	number     uint64        // the first accepted connection is 1
	lastActive atomic.Uint64 // the value of accepted when this connection last sent something; 0 if it never did
}

// rank returns the sort key of a connection. The connection with the lowest key is closed first.
// perSource counts the sampled connections of each source. The lock is held.
//
// A new connection counts as active until maxConns/4 newer ones have been accepted, because its
// first bytes may still be on their way.
func (c *inboundConn) rank(perSource map[string]int) []uint64 {
	lastActive := c.lastActive.Load()
	if lastActive == 0 && c.limit.accepted.Load()-c.number < uint64(c.limit.maxConns)/4 { //nolint:gosec // the limit is positive
		lastActive = c.number
	}
	// A source with more connections gets a smaller number, and so sorts first.
	sourceRank := uint64(evictionSample - perSource[c.from]) //nolint:gosec // a source has at most the whole sample
	everActive := min(lastActive, 1)                         // 0 or 1, so that silent connections sort first
	return []uint64{everActive, sourceRank, lastActive, c.number}
}

func (c *inboundConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if now := c.limit.accepted.Load(); n > 0 && c.lastActive.Load() != now {
		c.lastActive.Store(now)
	}
	return n, err
}

func (c *inboundConn) Close() error {
	c.limit.mu.Lock()
	delete(c.limit.open, c)
	c.limit.mu.Unlock()
	return c.Conn.Close()
}

// CloseWrite ends only what this side sends. http.Server uses it, so that clients can read an
// answer that came before the end of their request.
func (c *inboundConn) CloseWrite() error { return closeWrite(c.Conn) }

func closeWrite(c net.Conn) error {
	if half, ok := c.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return nil
}

// Source returns the key of a client for limits: its address without the port. For IPv6, it returns
// the /64 network, because a subscriber has all of it.
func Source(addr string) string {
	host := cmp.Or(HostOf(addr), addr)
	ip, err := netip.ParseAddr(host)
	if err != nil {
		return host
	}
	ip = ip.Unmap().WithZone("")
	if ip.Is4() || ip.IsLoopback() {
		return ip.String()
	}
	return netip.PrefixFrom(ip, 64).Masked().String()
}
