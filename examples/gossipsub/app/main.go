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
	"sync/atomic"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/peer"

	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
)

func main() { peerlab.Main(newGossipsub) }

func newGossipsub() app.App { return new(gossipsub) }

const (
	idSize  = 8         // so many bytes at the start of a message identify it in events
	maxSize = 1_000_000 // gossipsub drops messages of 1 MiB and more
)

type gossipsub struct {
	node atomic.Pointer[node] // nil unless the application runs
}

// node is a host that has joined the topic.
type node struct {
	peer    app.Peer
	host    host.Host
	topic   *pubsub.Topic
	cancel  context.CancelFunc
	reading sync.WaitGroup
}

func (*gossipsub) Name() string { return "gossipsub" }

// LogsMessages keeps packets out of the trace. They are many, and encrypted.
func (*gossipsub) LogsMessages() {}

func (g *gossipsub) Start(_ context.Context, p app.Peer) error {
	h, err := NewHost(p)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	topic, messages, err := subscribe(ctx, h)
	if err != nil {
		cancel()
		return errors.Join(err, h.Close())
	}
	n := &node{peer: p, host: h, topic: topic, cancel: cancel}
	n.reading.Go(func() { n.read(ctx, messages) })
	g.node.Store(n)
	return nil
}

func (g *gossipsub) Stop(context.Context) error {
	n := g.node.Swap(nil)
	n.cancel()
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

func (g *gossipsub) Commands() []app.Spec {
	return []app.Spec{
		{Name: "gossipsub address", Summary: "print the address of this host", Run: g.with((*node).address)},
		{
			Name: "gossipsub dial", Summary: "connect to a host", Run: g.with((*node).dial),
			Params:  []app.Param{{Name: "address", Kind: app.Word}},
			Example: "gossipsub dial /dns/bob/udp/1/quic-v1/p2p/12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA",
		},
		{Name: "gossipsub count", Summary: "count the neighbours in the topic", Run: g.with((*node).count)},
		{
			Name: "gossipsub publish", Summary: "publish a message of so many bytes", Run: g.with((*node).publish),
			Params: []app.Param{{Name: "size", Kind: app.Int}}, Example: "gossipsub publish 1000",
		},
	}
}

// with returns a command that calls run, unless the application has stopped.
func (g *gossipsub) with(run func(*node, context.Context, app.Args) (any, error)) func(context.Context, *app.Env, app.Args) (any, error) {
	return func(ctx context.Context, _ *app.Env, args app.Args) (any, error) {
		n := g.node.Load()
		if n == nil {
			return nil, app.ErrNotStarted
		}
		return run(n, ctx, args)
	}
}

func (n *node) address(context.Context, app.Args) (any, error) {
	return fmt.Sprintf("%s/p2p/%s", n.host.Addrs()[0], n.host.ID()), nil
}

func (n *node) dial(ctx context.Context, args app.Args) (any, error) {
	other, err := peer.AddrInfoFromString(args.String("address"))
	if err != nil {
		return nil, err
	}
	return nil, n.host.Connect(ctx, *other)
}

func (n *node) count(context.Context, app.Args) (any, error) { return len(n.topic.ListPeers()), nil }

func (n *node) publish(ctx context.Context, args app.Args) (any, error) {
	size := args.Int("size")
	if size < idSize || size > maxSize {
		return nil, fmt.Errorf("the size is %d; use %d to %d", size, idSize, maxSize)
	}
	data := make([]byte, size)
	rand.Read(data[:idSize])
	id := hex.EncodeToString(data[:idSize])
	app.Emit(n.peer, "publish", "id", id)
	return id, n.topic.Publish(ctx, data)
}
