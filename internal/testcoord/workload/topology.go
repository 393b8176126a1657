package workload

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/maelstrom"
)

// begin tells each node of Maelstrom's broadcast workload who its neighbours are. As in Maelstrom,
// a wrong answer ends the workload, unless the run tolerates deviations from the protocol
// (wire.Lenient). A missing answer does not end it, because a fault may have hit the node.
func (w *set) begin(ctx context.Context) *record.Verdict {
	if w.Name != "broadcast" {
		return nil
	}
	w.neighbours = topology(w.Topology, w.wire.Nodes)
	errs := make([]error, len(w.wire.Nodes))
	var all sync.WaitGroup
	for i, id := range w.wire.Nodes {
		conn := w.wire.Client()
		all.Go(func() {
			defer conn.Close()
			errs[i] = w.sendTopology(ctx, conn, id)
		})
	}
	all.Wait()
	if ctx.Err() != nil { // the nodes are not to blame for missing answers
		return nil
	}
	for i, id := range w.wire.Nodes {
		switch err := errs[i]; {
		case timedOut(err):
			w.silent = append(w.silent, id)
			w.wire.WarnOnce("%s did not accept its topology: %v", id, err)
		case err != nil && !w.wire.Tolerates(id, fmt.Errorf("it did not accept its topology: %w", err)):
			return wrongTopology(id, err)
		}
	}
	return nil
}

// resendTopology repeats the topology for nodes that did not answer it, but answered a final read.
// It returns a verdict if one of them still does not accept it.
func (w *set) resendTopology(final []*operation) *record.Verdict {
	if w.wire.Lenient {
		return nil
	}
	conn := w.wire.Client()
	defer conn.Close()
	for _, read := range final {
		id := read.Peer
		if !slices.Contains(w.silent, id) {
			continue
		}
		started := w.wire.Started(id)
		err := w.sendTopology(context.Background(), conn, id)
		if err == nil {
			continue
		}
		// The node may have been killed or paused since its final read. Blame it only if it still
		// answers a read, and has not restarted.
		ctx, stop := context.WithTimeout(context.Background(), clientTimeout)
		_, readErr := conn.Call(ctx, id, w.read().request)
		stop()
		if readErr != nil {
			continue
		}
		if notRestarted := started == w.wire.Started(id) && started <= read.Start; notRestarted {
			return wrongTopology(id, err)
		}
	}
	return nil
}

func (w *set) sendTopology(ctx context.Context, conn *maelstrom.Client, node string) (err error) {
	limited, stop := context.WithTimeout(ctx, clientTimeout)
	defer stop()
	o := newRequest("topology", fields{"topology": w.neighbours})
	if o.answer, err = conn.Call(limited, node, o.request); err != nil {
		return err
	}
	return o.checkFields()
}

// wrongTopology returns the verdict for a missing or malformed answer. noAnswer covers both.
func wrongTopology(node string, err error) *record.Verdict {
	const help = `reply to "topology" with only the fields "type": "topology_ok" and "in_reply_to"`
	found := failedVerdict(noAnswer, help, nil, "%s did not accept its topology: %v", node, err)
	return &found
}

// topologies are the names of the ways in which the workload broadcast connects nodes.
var topologies = []string{"grid", "line", "total", "tree", "tree2", "tree3", "tree4"}

// topology returns the neighbours of each node.
func topology(name string, ids []string) map[string][]string {
	side := int(math.Ceil(math.Sqrt(float64(len(ids)))))
	branches, _ := strconv.Atoi(strings.TrimPrefix(name, "tree")) // 0 for "tree", which is binary
	linked := func(a, b int) bool {                               // a < b
		switch {
		case name == "total":
			return true
		case name == "line":
			return b == a+1
		case strings.HasPrefix(name, "tree"):
			return a == (b-1)/max(branches, 2)
		}
		return b == a+side || b == a+1 && b%side > 0 // a grid
	}
	out := map[string][]string{}
	for i, id := range ids {
		out[id] = []string{} // a single node has no neighbours
		for j, other := range ids {
			if i != j && linked(min(i, j), max(i, j)) {
				out[id] = append(out[id], other)
			}
		}
	}
	return out
}
