package main

import (
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"log"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/sec"
	basichost "github.com/libp2p/go-libp2p/p2p/host/basic"
	"github.com/libp2p/go-libp2p/p2p/host/eventbus"
	"github.com/libp2p/go-libp2p/p2p/host/observedaddrs"
	"github.com/libp2p/go-libp2p/p2p/host/peerstore/pstoremem"
	"github.com/libp2p/go-libp2p/p2p/muxer/yamux"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	"github.com/libp2p/go-libp2p/p2p/net/upgrader"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/client"
	"github.com/libp2p/go-libp2p/p2p/security/noise"
	quic "github.com/libp2p/go-libp2p/p2p/transport/quic"
	"github.com/libp2p/go-libp2p/p2p/transport/quicreuse"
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

// newHost returns a host that speaks QUIC, uses relays and punches holes. libp2p.New links all
// transports, and so takes much longer to build.
func newHost(name string) (host.Host, error) {
	key, id := identity(name)
	store, bus := must(pstoremem.NewPeerstore()), eventbus.NewBus()
	s := must(swarm.NewSwarm(id, store, bus))
	sockets := must(quicreuse.NewConnManager([32]byte{}, [32]byte{})) // real keys must be secret, too
	transport := must(quic.NewTransport(key, sockets, nil, nil, nil))
	err := errors.Join(store.AddPrivKey(id, key), store.AddPubKey(id, key.GetPublic()), s.AddTransport(transport))
	if err != nil {
		return nil, err
	}

	// The host learns its public address from what others observe.
	observed := must(observedaddrs.NewManager(bus, s))
	observed.Start(s)
	h := must(basichost.NewHost(s, &basichost.HostOpts{
		EventBus: bus, ObservedAddrsManager: observed, EnableHolePunching: true, EnablePing: true,
	}))
	h.Start()

	// Connections through a relay use Noise and yamux.
	muxers := []upgrader.StreamMuxer{{ID: yamux.ID, Muxer: yamux.DefaultTransport}}
	security := []sec.SecureTransport{must(noise.New(noise.ID, key, muxers))}
	err = client.AddTransport(h, must(upgrader.New(security, muxers, nil, nil, nil)))
	return h, errors.Join(err, s.Listen(multiaddr.StringCast("/ip4/0.0.0.0/udp/4001/quic-v1")))
}
