package main

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"sync"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"
	basichost "github.com/libp2p/go-libp2p/p2p/host/basic"
	"github.com/libp2p/go-libp2p/p2p/host/eventbus"
	"github.com/libp2p/go-libp2p/p2p/host/peerstore/pstoremem"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	libp2pquic "github.com/libp2p/go-libp2p/p2p/transport/quic"
	"github.com/libp2p/go-libp2p/p2p/transport/quicreuse"
	ma "github.com/multiformats/go-multiaddr"
	"github.com/quic-go/quic-go"

	"peerlab.example/peerlab/app"
)

// NewHost returns a libp2p host with a new key, which speaks QUIC over a packet socket of the peer.
// Close it in the application's Stop. This file is self-contained, so you can copy it.
//
// The host's address is /dns/MEMBER/udp/1/quic-v1. Each host can dial such an address, no matter how it
// has learned it.
func NewHost(p app.Peer) (host.Host, error) {
	conn, err := p.ListenPacket(service)
	if err != nil {
		return nil, err
	}
	s := &socket{PacketConn: conn, addrs: map[string]*net.UDPAddr{}, members: map[[16]byte]net.Addr{}}
	addr, err := ma.NewMultiaddr("/dns/" + s.self() + "/udp/1/quic-v1")
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	h, err := newQUICHost(s, addr, swarm.WithMultiaddrResolver(s))
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return h, nil
}

const service = "quic"

// socket makes a packet socket of a peer look like UDP. It gives each member an IPv6 address, which is
// a hash of its name or ID.
type socket struct {
	net.PacketConn

	mu      sync.Mutex
	addrs   map[string]*net.UDPAddr // by member; guarded by mu
	members map[[16]byte]net.Addr   // by IP address; guarded by mu
}

func (s *socket) self() string { return s.PacketConn.LocalAddr().(app.Addr).Member }

// udpAddr returns the address of a member, and remembers it for WriteTo.
func (s *socket) udpAddr(member string) *net.UDPAddr {
	s.mu.Lock()
	defer s.mu.Unlock()
	addr := s.addrs[member]
	if addr == nil {
		hash := sha256.Sum256([]byte(member))
		hash[0] = 0xfd // a private address
		addr = &net.UDPAddr{IP: hash[:16], Port: 1}
		s.addrs[member] = addr
		s.members[[16]byte(addr.IP)] = app.Addr{Member: member, Service: service}
	}
	return addr
}

func (s *socket) LocalAddr() net.Addr { return s.udpAddr(s.self()) }

func (s *socket) ReadFrom(b []byte) (int, net.Addr, error) {
	n, from, err := s.PacketConn.ReadFrom(b)
	if err != nil {
		return 0, nil, err
	}
	return n, s.udpAddr(from.(app.Addr).Member), nil
}

func (s *socket) WriteTo(b []byte, addr net.Addr) (int, error) {
	s.mu.Lock()
	to := s.members[addr.(*net.UDPAddr).AddrPort().Addr().As16()]
	s.mu.Unlock()
	if to == nil {
		return 0, fmt.Errorf("no member has the address %s; dial /dns/MEMBER/udp/1/quic-v1", addr)
	}
	return s.PacketConn.WriteTo(b, to)
}

// SetReadBuffer and SetWriteBuffer do nothing. Without them, quic-go logs a warning.
func (*socket) SetReadBuffer(int) error  { return nil }
func (*socket) SetWriteBuffer(int) error { return nil }

// ResolveDNSComponent replaces the member in /dns/MEMBER/… with its IP address.
func (s *socket) ResolveDNSComponent(_ context.Context, addr ma.Multiaddr, _ int) ([]ma.Multiaddr, error) {
	member, rest := ma.SplitFirst(addr)
	ip, err := ma.NewComponent("ip6", s.udpAddr(member.Value()).IP.String())
	if err != nil {
		return nil, err
	}
	return []ma.Multiaddr{ip.Encapsulate(rest)}, nil
}

func (*socket) ResolveDNSAddr(context.Context, peer.ID, ma.Multiaddr, int, int) ([]ma.Multiaddr, error) {
	return nil, errors.ErrUnsupported
}

// quicHost is a host whose Close also closes the socket.
type quicHost struct {
	host.Host
	sockets *quicreuse.ConnManager
}

func (h quicHost) Close() error { return errors.Join(h.Host.Close(), h.sockets.Close()) }

// newQUICHost returns a host that uses only conn, and announces only addr. libp2p.New links all
// transports, and so takes much longer to build.
func newQUICHost(conn net.PacketConn, addr ma.Multiaddr, options ...swarm.Option) (host.Host, error) {
	key, _, err := crypto.GenerateEd25519Key(rand.Reader)
	if err != nil {
		return nil, err
	}
	s, bus, err := newSwarm(key, options)
	if err != nil {
		return nil, err
	}
	h, err := basichost.NewHost(s, &basichost.HostOpts{
		EventBus:     bus,
		AddrsFactory: func([]ma.Multiaddr) []ma.Multiaddr { return []ma.Multiaddr{addr} },
	})
	if err != nil {
		return nil, errors.Join(err, s.Close(), s.Peerstore().Close())
	}
	h.Start()
	sockets, err := newConnManager(conn)
	if err != nil {
		return nil, errors.Join(err, h.Close())
	}
	whole := quicHost{h, sockets}
	if err := whole.listen(s, key, conn.LocalAddr()); err != nil {
		return nil, errors.Join(err, whole.Close())
	}
	return whole, nil
}

func newSwarm(key crypto.PrivKey, options []swarm.Option) (*swarm.Swarm, event.Bus, error) {
	id, err := peer.IDFromPrivateKey(key)
	if err != nil {
		return nil, nil, err
	}
	store, err := pstoremem.NewPeerstore()
	if err != nil {
		return nil, nil, err
	}
	if err := store.AddPrivKey(id, key); err != nil {
		return nil, nil, errors.Join(err, store.Close())
	}
	bus := eventbus.NewBus()
	s, err := swarm.NewSwarm(id, store, bus, options...)
	return s, bus, err
}

// newConnManager makes QUIC listen and dial with conn.
func newConnManager(conn net.PacketConn) (*quicreuse.ConnManager, error) {
	var resetKey quic.StatelessResetKey
	var tokenKey quic.TokenGeneratorKey
	rand.Read(resetKey[:])
	rand.Read(tokenKey[:])
	source := sourceIP(conn.LocalAddr().(*net.UDPAddr).IP)
	return quicreuse.NewConnManager(resetKey, tokenKey,
		quicreuse.OverrideListenUDP(func(string, *net.UDPAddr) (net.PacketConn, error) { return conn, nil }),
		quicreuse.OverrideSourceIPSelector(func() (quicreuse.SourceIPSelector, error) { return source, nil }))
}

type sourceIP net.IP

func (ip sourceIP) PreferredSourceIPForDestination(*net.UDPAddr) (net.IP, error) {
	return net.IP(ip), nil
}

func (h quicHost) listen(s *swarm.Swarm, key crypto.PrivKey, local net.Addr) error {
	transport, err := libp2pquic.NewTransport(key, h.sockets, nil, nil, nil)
	if err != nil {
		return err
	}
	if err := s.AddTransport(transport); err != nil {
		return err
	}
	addr, err := quicreuse.ToQuicMultiaddr(local, quic.Version1)
	if err != nil {
		return err
	}
	return s.Listen(addr)
}
