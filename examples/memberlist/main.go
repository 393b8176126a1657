// Command memberlist is a lab for calling hashicorp/memberlist at the prompt: see docs/library.md.
// Each peer runs a memberlist on its own sockets, separately from peerlab's membership.
package main

import (
	"context"
	"net"

	"github.com/hashicorp/memberlist"

	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/app/eval"
)

var newApp = app.New("ml", start,
	eval.Command(func(n *Node) map[string]any { return map[string]any{"list": n.list} }),
)

func main() { peerlab.Main(newApp) }

// Node is one member. It is also the memberlist.Delegate of its list.
type Node struct {
	peer app.Peer
	list *memberlist.Memberlist
}

func start(_ context.Context, p app.Peer) (*Node, error) {
	host, _, err := net.SplitHostPort(p.Self().RPCAddr)
	if err != nil {
		return nil, err
	}
	n, cfg := &Node{peer: p}, memberlist.DefaultLANConfig()
	cfg.Name, cfg.BindAddr, cfg.BindPort = p.Self().Name, host, 0
	cfg.Delegate, cfg.LogOutput = n, p.Logger()
	n.list, err = memberlist.Create(cfg)
	return n, err
}

// Close is called when the application stops.
func (n *Node) Close() error { return n.list.Shutdown() }

// NotifyMsg turns a message into an event, which the prompt shows and suites can check.
func (n *Node) NotifyMsg(message []byte) { app.Emit(n.peer, "heard", "text", string(message)) }

// The other methods of a delegate gossip state, and a Node has none.

func (*Node) NodeMeta(int) []byte             { return nil }
func (*Node) GetBroadcasts(_, _ int) [][]byte { return nil }
func (*Node) LocalState(bool) []byte          { return nil }
func (*Node) MergeRemoteState([]byte, bool)   {}
