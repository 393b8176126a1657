package main

import (
	"context"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/transport/quicreuse"
	"github.com/marcopolo/simnet"
	"github.com/quic-go/quic-go"
)

// The scenario of spread.lab.
const (
	dials    = 8
	messages = 5
	size     = 100_000
	gap      = 3 * time.Second
	latency  = 50 * time.Millisecond
	up, down = 10e6, 50e6 // bits per second
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// onSimnet runs the scenario of spread.lab with the same hosts on simnet, the simulated network of
// go-libp2p's own tests.
func onSimnet(tb testing.TB, peers int) (mean spread) {
	tb.Helper()
	var delays [messages][]time.Duration
	synctest.Test(new(testing.T), func(*testing.T) { // a benchmark has no testing.T
		network := &simnet.Simnet{LatencyFunc: simnet.StaticLatency(latency)}
		hosts := make([]host.Host, peers)
		for i := range hosts {
			hosts[i] = simnetHost(network, i)
		}
		network.Start()
		delays = publishAll(hosts)
		for _, h := range hosts {
			_ = h.Close()
		}
		network.Close()
		time.Sleep(time.Minute) // lets all goroutines end
	})
	for id, d := range delays {
		if len(d) != peers-1 {
			tb.Fatalf("on simnet, message %d reached %d of %d peers", id, len(d), peers-1)
		}
		slices.Sort(d)
		mean.half += d[(len(d)-1)/2].Seconds() / messages
		mean.last += d[len(d)-1].Seconds() / messages
	}
	return mean
}

func simnetHost(network *simnet.Simnet, i int) host.Host {
	addr := &net.UDPAddr{IP: simnet.IntToPublicIPv4(i), Port: 1}
	conn := network.NewEndpoint(addr, simnet.NodeBiDiLinkSettings{
		Uplink:   simnet.LinkSettings{BitsPerSecond: up},
		Downlink: simnet.LinkSettings{BitsPerSecond: down},
	})
	return must(newQUICHost(conn, must(quicreuse.ToQuicMultiaddr(addr, quic.Version1))))
}

// publishAll connects the hosts, and returns the delays of each message.
func publishAll(hosts []host.Host) (delays [messages][]time.Duration) {
	ctx, cancel := context.WithCancel(context.Background())
	var (
		reading sync.WaitGroup
		mu      sync.Mutex // guards sent and delays
		sent    [messages]time.Time
		topics  []*pubsub.Topic
	)
	for _, h := range hosts {
		topic, subscription, err := subscribe(ctx, h)
		topics = append(topics, must(topic, err))
		reading.Go(func() {
			for m, err := subscription.Next(ctx); err == nil; m, err = subscription.Next(ctx) {
				mu.Lock()
				if id := m.Data[0]; m.ReceivedFrom != h.ID() {
					delays[id] = append(delays[id], time.Since(sent[id]))
				}
				mu.Unlock()
			}
		})
	}
	connect(ctx, hosts)
	time.Sleep(5 * time.Second)
	for id := range messages {
		data := make([]byte, size)
		data[0] = byte(id)
		mu.Lock()
		sent[id] = time.Now()
		mu.Unlock()
		_ = topics[rand.IntN(len(topics))].Publish(ctx, data) // onSimnet counts the deliveries
		time.Sleep(gap)
	}
	time.Sleep(2 * time.Second)
	cancel()
	reading.Wait()
	return delays
}

// connect lets some random others dial each host.
func connect(ctx context.Context, hosts []host.Host) {
	var dialing sync.WaitGroup
	for i, h := range hosts {
		for _, offset := range rand.Perm(len(hosts) - 1)[:dials] {
			other := hosts[(i+1+offset)%len(hosts)]
			dialing.Go(func() { _ = other.Connect(ctx, peer.AddrInfo{ID: h.ID(), Addrs: h.Addrs()}) })
		}
	}
	dialing.Wait()
}
