// Command app runs gossipsub of go-libp2p as an application. Its host uses a socket of the peer, so it
// can be simulated with --fast.
package main

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"sync"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"

	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
)

func main() { peerlab.Main(newGossipsub) }

var newGossipsub = app.New("gossipsub", start,
	app.Func("gossipsub address", "print the address of this host", (*node).address),
	app.Func("gossipsub count", "count the neighbours in the topic", (*node).count),
	app.Func("gossipsub dial ADDRESS", "connect to a host", (*node).dial),
	app.Func("gossipsub publish SIZE", "publish a message of so many bytes", (*node).publish),
)

const (
	idSize  = 8         // the length of the prefix that identifies a message in events
	maxSize = 1_000_000 // gossipsub drops messages of 1 MiB and more
)

// node is a host that has joined the topic.
type node struct {
	peer    app.Peer
	host    host.Host
	topic   *pubsub.Topic
	reading sync.WaitGroup
}

// LogsMessages keeps packets out of the trace. There are many, and they are encrypted.
func (*node) LogsMessages() {}

func start(ctx context.Context, p app.Peer) (*node, error) {
	h, err := NewHost(p)
	if err != nil {
		return nil, err
	}
	topic, messages, err := subscribe(ctx, h)
	if err != nil {
		return nil, errors.Join(err, h.Close())
	}
	n := &node{peer: p, host: h, topic: topic}
	n.reading.Go(func() { n.read(ctx, messages) })
	return n, nil
}

func (n *node) Close() error {
	n.reading.Wait()
	return n.host.Close()
}

func subscribe(ctx context.Context, h host.Host) (*pubsub.Topic, *pubsub.Subscription, error) {
	router, err := pubsub.NewGossipSub(ctx, h)
	if err != nil {
		return nil, nil, err
	}
	topic, err := router.Join("news")
	if err != nil {
		return nil, nil, err
	}
	messages, err := topic.Subscribe()
	return topic, messages, err
}

func (n *node) read(ctx context.Context, messages *pubsub.Subscription) {
	for {
		m, err := messages.Next(ctx)
		if err != nil {
			return
		}
		if m.ReceivedFrom != n.host.ID() && len(m.Data) >= idSize {
			app.Emit(n.peer, "deliver", "id", hex.EncodeToString(m.Data[:idSize]))
		}
	}
}

func (n *node) address() string { return fmt.Sprintf("%s/p2p/%s", n.host.Addrs()[0], n.host.ID()) }

func (n *node) dial(ctx context.Context, address string) error {
	other, err := peer.AddrInfoFromString(address)
	if err != nil {
		return err
	}
	return n.host.Connect(ctx, *other)
}

func (n *node) count() int { return len(n.topic.ListPeers()) }

func (n *node) publish(ctx context.Context, size int) (string, error) {
	if size < idSize || size > maxSize {
		return "", fmt.Errorf("the size is %d; use %d to %d", size, idSize, maxSize)
	}
	data := make([]byte, size)
	rand.Read(data[:idSize])
	id := hex.EncodeToString(data[:idSize])
	app.Emit(n.peer, "publish", "id", id)
	return id, n.topic.Publish(ctx, data)
}
