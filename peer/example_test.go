package peer_test

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/signal"
	"syscall"

	"peerlab.example/peerlab/internal/chat"
	"peerlab.example/peerlab/peer"
)

// The instances of a service find each other by a name in DNS. TLS and a token protect them.
func ExampleConfig() {
	host, err := os.Hostname()
	if err != nil {
		log.Fatal(err)
	}
	cfg := peer.Config{
		Name: host, Group: "orders", Bootstrap: "dns:orders.example:7946",
		Listen: "0.0.0.0:7947", Gossip: "0.0.0.0:7946", Advertise: host,
		TLSCert: "peer.pem", TLSKey: "peer-key.pem", TLSCA: "ca.pem", TokenFile: "token",
		Logger: slog.Default(),
	}
	_, err = peer.Start(context.Background(), cfg)
	log.Print(err)
}

// A peer without Bootstrap begins a group. Applications written for the lab run in it unchanged.
func ExampleStart() {
	p, err := peer.Start(context.Background(), peer.Config{Name: "alice"}, chat.New())
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("alice has joined")
	fmt.Println(p.Close())
	// Output:
	// alice has joined
	// <nil>
}

// A service exits when its peer is no longer in the group.
func ExamplePeer() {
	p, err := peer.Start(context.Background(), peer.Config{Name: "alice"})
	if err != nil {
		log.Fatal(err)
	}
	go func() { _ = p.Close() }() // or another member has the name
	<-p.Done()
	fmt.Println("the peer has ended:", p.Err())
	// Output: the peer has ended: <nil>
}

func ExamplePeer_Members() {
	p, err := peer.Start(context.Background(), peer.Config{Name: "alice"})
	if err != nil {
		log.Fatal(err)
	}
	for _, m := range p.Members() {
		fmt.Println(m.Name, m.State)
	}
	_ = p.Close()
	// Output: alice alive
}

// Other members and "peerlab console" reach the peer at its address.
func ExamplePeer_Addr() {
	p, err := peer.Start(context.Background(), peer.Config{Name: "alice", Listen: "127.0.0.1:0"})
	if err != nil {
		log.Fatal(err)
	}
	log.Printf("peerlab console %s", p.Addr())
	_ = p.Close()
	// Output:
}

// Your HTTP server shows the metrics and the health of the peer.
func ExamplePeer_Handler() {
	p, err := peer.Start(context.Background(), peer.Config{Name: "alice"})
	if err != nil {
		log.Fatal(err)
	}
	mux := http.NewServeMux() // of your service
	mux.Handle("/peer/", http.StripPrefix("/peer", p.Handler()))

	answer := httptest.NewRecorder()
	mux.ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "/peer/healthz", nil))
	fmt.Println(answer.Code)
	_ = p.Close()
	// Output: 200
}

// Done is closed when the peer has left its group, whatever the reason.
func ExamplePeer_Done() {
	p, err := peer.Start(context.Background(), peer.Config{Name: "alice"})
	if err != nil {
		log.Fatal(err)
	}
	go func() { _ = p.Close() }()
	<-p.Done()
	// Output:
}

// Err is nil when the peer left because of Close.
func ExamplePeer_Err() {
	p, err := peer.Start(context.Background(), peer.Config{Name: "alice"})
	if err != nil {
		log.Fatal(err)
	}
	_ = p.Close()
	fmt.Println(p.Err())
	// Output: <nil>
}

// A service calls Reload when its token or certificates have changed: after a signal as here, or
// every minute if Kubernetes updates the files.
func ExamplePeer_Reload() {
	p, err := peer.Start(context.Background(), peer.Config{
		Name: "alice", TokenFile: "token", TLSCert: "certs/alice.crt", TLSKey: "certs/alice.key", TLSCA: "certs/ca.crt",
	})
	if err != nil {
		log.Fatal(err)
	}
	defer func() { _ = p.Close() }()
	hangup := make(chan os.Signal, 1)
	signal.Notify(hangup, syscall.SIGHUP)
	for {
		select {
		case <-hangup:
			if err := p.Reload(); err != nil {
				log.Print(err) // the peer continues with what it had
			}
		case <-p.Done():
			return
		}
	}
}

// Close leaves the group gracefully. A second call does nothing.
func ExamplePeer_Close() {
	p, err := peer.Start(context.Background(), peer.Config{Name: "alice"})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(p.Close(), p.Close())
	// Output: <nil> <nil>
}
