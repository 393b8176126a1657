package maelstrom

import (
	"context"
	"fmt"
	"time"
)

// Init sends Maelstrom's request "init", which tells a node its name and those of all nodes. A
// restarted node reads it before any other message, and then gets its last "topology" request
// again. Requests of other clients are held back until both are answered. Messages from nodes and
// services are not, because the node may need them for these answers.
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
		if unfinished := w.UnfinishedLine(node); unfinished != "" {
			return fmt.Errorf(`the request "init" failed: %w. %s`, err, unfinished)
		}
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

// releaseHeld offers the held messages to the node again. put holds back those that must still
// wait. The wire's lock is held.
func (n *Node) releaseHeld() {
	early := n.heldForInit
	n.heldForInit = nil
	for _, m := range early {
		n.put(m)
	}
}
