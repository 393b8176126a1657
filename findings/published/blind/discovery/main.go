// Command discovery is a node of go-ethereum's discovery (version 5), with these boot nodes and no others.
//
//	discovery NAME BOOT…
//
// Like a client that wants peers, it walks the network all the time. On port 8080, GET /idle has the
// seconds since that walk found a node. POST /find counts what a new walk finds: up to three nodes in 5 s.
// SIGTERM closes the walk and the node.
package main

import (
	"crypto/ecdsa"
	"crypto/sha256"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/p2p/discover"
	"github.com/ethereum/go-ethereum/p2p/enode"
)

const port = 30303

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// identity derives a key from a name, so that all know the boot nodes. Real keys must be secret.
func identity(name string) (*ecdsa.PrivateKey, net.IP) {
	sum := sha256.Sum256([]byte(name))
	return must(crypto.ToECDSA(sum[:])), must(net.LookupIP(name))[0]
}

func listen(name string, bootNames []string) *discover.UDPv5 {
	key, ip := identity(name)
	self := enode.NewLocalNode(must(enode.OpenDB("")), key)
	self.SetStaticIP(ip)
	self.SetFallbackUDP(port)
	config := discover.Config{PrivateKey: key}
	for _, boot := range bootNames {
		key, ip := identity(boot)
		config.Bootnodes = append(config.Bootnodes, enode.NewV4(&key.PublicKey, ip, 0, port))
	}
	socket := must(net.ListenUDP("udp4", &net.UDPAddr{IP: ip, Port: port}))
	return must(discover.ListenV5(socket, self, config))
}

func main() {
	node := listen(os.Args[1], os.Args[2:])
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	var found atomic.Int64
	walk := node.RandomNodes()
	go func() {
		for walk.Next() {
			found.Store(time.Now().Unix())
			time.Sleep(2 * time.Second)
		}
	}()
	http.HandleFunc("GET /idle", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, time.Now().Unix()-found.Load())
	})
	http.HandleFunc("POST /find", func(w http.ResponseWriter, _ *http.Request) {
		walk := node.RandomNodes()
		defer walk.Close()
		defer time.AfterFunc(5*time.Second, walk.Close).Stop()
		fmt.Fprint(w, len(enode.ReadNodes(walk, 3)))
	})
	go func() { log.Fatal(http.ListenAndServe("localhost:8080", nil)) }()
	<-stop
	walk.Close()
	node.Close()
}
