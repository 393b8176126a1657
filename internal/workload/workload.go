package workload

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/maelstrom"
	"peerlab.example/peerlab/internal/sleep"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// Run sends requests to the nodes of a wire for the time in the settings, and judges the answers. It
// returns an error if ctx ends before that. done is called after each request.
func Run(ctx context.Context, wire *maelstrom.Wire, s Settings, done func(record.Operation)) (*Result, error) {
	if err := s.Check(len(wire.Nodes)); err != nil {
		return nil, err
	}
	r := &run{
		history: &history{Settings: s, peers: wire.Nodes, now: wire.Now, chance: rand.New(rand.NewPCG(wire.Seed, 1))},
		wire:    wire, done: done, clients: make([]*client, s.clients(len(wire.Nodes))),
	}
	wire.SetLatency(s.Latency, s.Distribution)
	r.load = loads[s.Name](r)
	for i := range r.clients {
		r.clients[i] = &client{run: r, thread: i, process: i, node: wire.Nodes[i%len(wire.Nodes)], conn: wire.Client(), offsets: offsets{}}
	}
	r.processes = len(r.clients)
	defer r.each(func(c *client) { c.conn.Close() })
	if wrong := r.load.begin(ctx); wrong != nil {
		return wrong, nil
	}
	if s.Prepared != nil {
		s.Prepared()
	}
	before, _ := wire.Stats()
	r.turn = time.Now()
	limited, stop := context.WithTimeout(ctx, s.Length)
	defer stop()
	if s.Rate == 0 {
		<-limited.Done()
	}
	r.each(func(c *client) {
		for s.Rate > 0 && wait(limited, r.nextTurn()) {
			r.mu.Lock()
			o := r.load.next(c)
			r.mu.Unlock()
			c.do(o)
		}
	})
	if f, ok := r.load.(interface {
		final(ctx context.Context, c *client)
	}); ok && sleep.For(ctx, s.Recovery) == nil {
		r.before = slices.Clone(r.ops)
		r.each(func(c *client) { f.final(ctx, c) })
	}
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	return r.report(r.load.check(), before), nil
}

// load is a workload. If it has a final phase, it also has the method final, which is called for each
// client.
type load interface {
	// begin prepares the nodes. It returns a verdict if the workload cannot go on.
	begin(ctx context.Context) *Result
	// next returns the next request of a client, while the lock is held. perform sends it.
	next(c *client) *Operation
	perform(c *client, o *Operation)
	// check judges all operations.
	check() Result
}

// run is one run of a workload for nodes.
type run struct {
	*history
	load      load
	wire      *maelstrom.Wire
	done      func(record.Operation)
	clients   []*client
	figures   record.Figures
	before    []*Operation // those before the final phase
	processes int          // guarded by mu; the number of clients so far
}

func (r *run) begin(context.Context) *Result { return nil }

func (r *run) perform(c *client, o *Operation) { c.call(o) }

// each calls a function for all clients at the same time.
func (r *run) each(do func(c *client)) {
	var all sync.WaitGroup
	for _, c := range r.clients {
		all.Go(func() { do(c) })
	}
	all.Wait()
}
