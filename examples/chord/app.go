package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"peerlab.example/peerlab/app"
)

const (
	period = 200 * time.Millisecond // the mean time between two steps of a node
	warmUp = time.Second            // the time to hear of peers that have started at the same moment
)

// chord runs one node at a peer. It saves nothing: after a restart, the node joins as a new one.
type chord struct {
	node    *node
	packets *packets
	created chan struct{}
	done    sync.WaitGroup
}

func start(ctx context.Context, peer app.Peer) (*chord, error) {
	name := cmp.Or(app.Getenv(peer, "VARIANT"), "corrected")
	variant, ok := variants[name]
	if !ok {
		return nil, fmt.Errorf("VARIANT is %q; set it to original, checked or corrected", name)
	}
	if _, err := parseID(peer.Self().Name); err != nil {
		return nil, err
	}
	conn, err := peer.ListenPacket(service)
	if err != nil {
		return nil, err
	}
	c := &chord{packets: newPackets(conn), created: make(chan struct{}, 1)}
	c.node = &node{
		transport: c.packets, name: peer.Self().Name, random: rand.New(rand.NewPCG(rand.Uint64(), 0)),
		emit: func(step string, fields ...any) { app.Emit(peer, step, fields...) },
	}
	c.done.Go(func() { c.packets.serve(c.node) })
	c.done.Go(func() { c.run(ctx, peer, variant, c.node) })
	return c, nil
}

func (c *chord) Close() error {
	defer c.done.Wait()
	return c.packets.conn.Close()
}

// run takes the steps of a node, at random times.
func (c *chord) run(ctx context.Context, peer app.Peer, variant protocol, n *node) {
	for due := time.After(warmUp); ; {
		select {
		case <-ctx.Done():
			return
		case <-c.created:
			due = time.After(period) // until then, another founder may still be silent
		case from := <-c.packets.notified:
			if n.pointers().joined() {
				variant.notified(n, from)
			}
		case <-due:
			if n.pointers().joined() {
				variant.maintain(n)
			} else if members := peer.Members(); c.allAnswer(members) {
				variant.join(n, members[n.random.IntN(len(members))].Name)
			}
			due = time.After(time.Duration(n.random.Float64() * float64(2*period)))
		}
	}
}

// allAnswer reports whether all live peers answer. After a restart, a peer's packets reach only those
// that have heard of it by gossip. A node that joined before that would mistake live nodes for dead ones.
func (c *chord) allAnswer(members []app.Member) bool {
	for _, m := range members {
		if !m.Live() {
			continue
		}
		if _, answered := c.packets.call(m.Name); !answered {
			return false
		}
	}
	return true
}

func (c *chord) create(list string) error {
	founders := strings.Split(list, ",")
	for _, name := range founders {
		if _, err := parseID(name); err != nil {
			return err
		}
	}
	slices.SortFunc(founders, compareIDs)
	founders = slices.Compact(founders)
	if !slices.Contains(founders, c.node.name) {
		return errors.New("this peer is not among the founders")
	}
	offer(c.created, struct{}{})
	c.node.create(founders)
	return nil
}
