package main

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"log"
	"net"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/sec"
	basichost "github.com/libp2p/go-libp2p/p2p/host/basic"
	"github.com/libp2p/go-libp2p/p2p/host/eventbus"
	"github.com/libp2p/go-libp2p/p2p/host/peerstore/pstoremem"
	"github.com/libp2p/go-libp2p/p2p/muxer/yamux"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/libp2p/go-libp2p/p2p/net/upgrader"
	"github.com/libp2p/go-libp2p/p2p/security/noise"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
	"github.com/multiformats/go-multiaddr"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// identity derives a key from a name, so that peers know each other. Real keys must be secret.
func identity(name string) (crypto.PrivKey, peer.ID) {
	seed := sha256.Sum256([]byte(name))
	key := must(crypto.UnmarshalEd25519PrivateKey(ed25519.NewKeyFromSeed(seed[:])))
	return key, must(peer.IDFromPrivateKey(key))
}

// newHost returns a host with TCP, Noise and yamux. libp2p.New works too, but it links all transports,
// and so takes much longer to build.
func newHost(name string) (host.Host, error) {
	key, id := identity(name)
	store, bus := must(pstoremem.NewPeerstore()), eventbus.NewBus()
	muxers := []upgrader.StreamMuxer{{ID: yamux.ID, Muxer: yamux.DefaultTransport}}
	security := []sec.SecureTransport{must(noise.New(noise.ID, key, muxers))}
	transport := must(tcp.NewTCPTransport(must(upgrader.New(security, muxers, nil, nil, nil)), nil, nil, tcp.DisableReuseport()))
	s := must(swarm.NewSwarm(id, store, bus))
	if err := errors.Join(store.AddPrivKey(id, key), store.AddPubKey(id, key.GetPublic()), s.AddTransport(transport)); err != nil {
		return nil, err
	}
	h := must(basichost.NewHost(s, &basichost.HostOpts{EventBus: bus}))
	h.Start()
	return h, s.Listen(multiaddr.StringCast("/ip4/0.0.0.0/tcp/4001"))
}

// stayConnected dials a peer every second, unless there is a connection.
func stayConnected(h host.Host, name string) {
	_, id := identity(name)
	for range time.Tick(time.Second) {
		if h.Network().Connectedness(id) == network.Connected {
			continue
		}
		ctx, cancel := context.WithTimeout(network.WithForceDirectDial(context.Background(), "no backoff"), time.Second)
		ips, err := net.DefaultResolver.LookupIP(ctx, "ip4", name)
		if err == nil {
			addr := multiaddr.StringCast("/ip4/" + ips[0].String() + "/tcp/4001")
			err = h.Connect(ctx, peer.AddrInfo{ID: id, Addrs: []multiaddr.Multiaddr{addr}})
		}
		cancel()
		if err != nil {
			log.Printf("connect to %s: %v", name, err)
		}
	}
}
