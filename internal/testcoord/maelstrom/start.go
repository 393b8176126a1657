package maelstrom

import (
	"context"
	"fmt"
	"time"
)

// Init sends the request "init" to a node. A restarted node reads it first, and then gets its last
// request "topology" again. Requests of other clients wait until both are answered. Messages of nodes
// and services do not, because the node may need them for its answers.
func (w *Wire) Init(ctx context.Context, node string) error {
	const patience = 10 * time.Second
	ctx, stop := context.WithTimeout(ctx, patience)
	defer stop()
	c := w.Client()
	defer c.Close()
	c.forInit = true
	w.mu.Lock()
	n := w.nodes[node]
	w.initialized[node] = true
	w.mu.Unlock()
	if n != nil {
		defer n.finishInit()
	}
	if _, err := c.Call(ctx, node, Body{"type": "init", "node_id": node, "node_ids": w.Nodes}); err != nil {
		return fmt.Errorf(`the request "init" failed: %w. Within %s, write a line such as `+
			`{"src": %q, "dest": "c0", "body": {"type": "init_ok", "in_reply_to": 1}} to stdout, and flush it`,
			err, patience, node)
	}
	if n == nil || n.topology == nil {
		return nil
	}
	if _, err := c.Call(ctx, node, n.topology); err != nil {
		w.WarnOnce(`after the restart of %s, the request "topology" failed: %v`, node, err)
	}
	return nil
}

// finishInit passes on the requests that have waited for Init, and all later ones.
func (n *Node) finishInit() {
	n.wire.mu.Lock()
	defer n.wire.mu.Unlock()
	n.starting = false
	n.releaseHeld()
}

// releaseHeld passes on the early messages that need not wait any longer. The wire's lock is held.
func (n *Node) releaseHeld() {
	early := n.heldForInit
	n.heldForInit = nil
	for _, m := range early {
		n.put(m)
	}
}
