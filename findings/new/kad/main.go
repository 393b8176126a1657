// Command kad is a server of a private DHT of go-libp2p-kad-dht. It calls only the named boot peers.
//
//	kad NAME BOOT…
//
// On port 8080, GET /table counts the peers in its routing table.
package main

import (
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"

	"github.com/libp2p/go-libp2p"
	dht "github.com/libp2p/go-libp2p-kad-dht"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// keyOf derives a key from a name, so that all know the boot peers. Real keys must be secret.
func keyOf(name string) crypto.PrivKey {
	seed := sha256.Sum256([]byte(name))
	return must(crypto.UnmarshalEd25519PrivateKey(ed25519.NewKeyFromSeed(seed[:])))
}

func main() {
	var boot []peer.AddrInfo
	for _, name := range os.Args[2:] {
		ip, id := must(net.LookupIP(name))[0], must(peer.IDFromPrivateKey(keyOf(name)))
		boot = append(boot, *must(peer.AddrInfoFromString(fmt.Sprintf("/ip4/%s/tcp/4001/p2p/%s", ip, id))))
	}
	host := must(libp2p.New(
		libp2p.Identity(keyOf(os.Args[1])), libp2p.DisableRelay(),
		libp2p.Transport(tcp.NewTCPTransport), libp2p.ListenAddrStrings("/ip4/0.0.0.0/tcp/4001"),
	))
	node := must(dht.New(host, dht.Mode(dht.ModeServer), dht.ProtocolPrefix("/private"), dht.BootstrapPeers(boot...)))
	http.HandleFunc("GET /table", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, node.RoutingTable().Size())
	})
	log.Fatal(http.ListenAndServe("localhost:8080", nil))
}
