// Libp2p is a peer of go-libp2p that punches holes. It knows nothing of peerlab.
//
//	libp2p NAME RELAY
//
// The peer whose NAME is RELAY is the relay. On port 8080, the others take these requests:
//
//	POST /reserve        ask the relay to accept connections for this peer
//	GET  /punches        succeed if this peer is ready to punch holes
//	POST /connect/NAME   connect to a peer through the relay
//	POST /ping/NAME      ping it over a direct connection, and return its address
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"slices"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/client"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"
	"github.com/libp2p/go-libp2p/p2p/protocol/holepunch"
	"github.com/libp2p/go-libp2p/p2p/protocol/ping"
	"github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: libp2p NAME RELAY")
	}
	// libp2p punches holes only between public addresses. In a lab, those of routers count as such.
	manet.Private4 = slices.DeleteFunc(manet.Private4, func(n *net.IPNet) bool { return n.String() == "100.64.0.0/10" })

	name, relayName := os.Args[1], os.Args[2]
	_, relayID := identity(relayName)
	relayIP := must(net.ResolveIPAddr("ip4", relayName))
	p := &puncher{must(newHost(name)), fmt.Sprintf("/ip4/%s/udp/4001/quic-v1/p2p/%s", relayIP, relayID)}
	if name == relayName {
		must(relay.New(p.host))
	}
	http.HandleFunc("GET /ready", func(http.ResponseWriter, *http.Request) {})
	http.HandleFunc("POST /reserve", handle(p.reserve))
	http.HandleFunc("GET /punches", handle(p.punches))
	http.HandleFunc("POST /connect/{name}", handle(p.connect))
	http.HandleFunc("POST /ping/{name}", handle(p.ping))
	log.Fatal(http.ListenAndServe("localhost:8080", nil))
}

// handle returns a handler for requests about another peer.
func handle(do func(context.Context, peer.ID) (string, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		_, other := identity(r.PathValue("name"))
		answer, err := do(r.Context(), other)
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		fmt.Fprint(w, answer)
	}
}

// puncher is a host, with the address of its relay.
type puncher struct {
	host  host.Host
	relay string
}

func (p *puncher) reserve(ctx context.Context, _ peer.ID) (string, error) {
	_, err := client.Reserve(ctx, p.host, *must(peer.AddrInfoFromString(p.relay)))
	return "", err
}

// punches fails until the host has learned its public address. The host punches no hole for a
// connection that was opened before that.
func (p *puncher) punches(context.Context, peer.ID) (string, error) {
	if !slices.Contains(p.host.Mux().Protocols(), holepunch.Protocol) {
		return "", errors.New("knows no public address")
	}
	return "", nil
}

func (p *puncher) connect(ctx context.Context, other peer.ID) (string, error) {
	circuit := multiaddr.StringCast(p.relay + "/p2p-circuit")
	return "", p.host.Connect(ctx, peer.AddrInfo{ID: other, Addrs: []multiaddr.Multiaddr{circuit}})
}

func (p *puncher) ping(ctx context.Context, other peer.ID) (string, error) {
	for _, c := range p.host.Network().ConnsToPeer(other) {
		if !c.Stat().Limited { // a relay limits its connections
			ctx, cancel := context.WithCancel(network.WithNoDial(ctx, "is connected"))
			defer cancel()
			return c.RemoteMultiaddr().String(), (<-ping.Ping(ctx, p.host, other)).Error
		}
	}
	return "", errors.New("no direct connection")
}
