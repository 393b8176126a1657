package workload

import (
	"context"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/maelstrom"
)

// set sends values to some nodes, and checks that all nodes get to know them. It is the workload
// broadcast or g-set.
type set struct {
	*run
	request, field string // for a new value
	list           string // the field with all values in the answer to a read
	sent           int
}

// begin tells the nodes of the workload broadcast who their neighbours are.
func (w *set) begin(ctx context.Context) {
	if w.Name != "broadcast" {
		return
	}
	neighbours := topology(w.Topology, w.wire.Nodes)
	w.each(func(c *client) {
		if c.thread >= len(neighbours) {
			return
		}
		limited, stop := context.WithTimeout(ctx, patience)
		defer stop()
		if _, err := c.conn.Call(limited, c.node, fields{"type": "topology", "topology": neighbours}); err != nil {
			c.wire.Tell("%s did not accept its topology: %v", c.node, err)
		}
	})
}

func (w *set) next(*client) *Operation {
	if w.chance.IntN(2) == 0 {
		return w.read()
	}
	w.sent++
	return ask(w.request, fields{w.field: maelstrom.FirstValue + w.sent - 1})
}

func (w *set) read() *Operation { return askFor[[]int](w.list, "read", nil) }

func (w *set) final(_ context.Context, c *client) { c.do(w.read()) }

func (w *set) check() Result {
	for _, o := range w.ops {
		if list, ok := got[[]int](o); ok {
			w.warn(o.Node, list)
		}
	}
	values := w.follow(w.field)
	var late []time.Duration
	var lost []value
	for _, v := range values {
		switch {
		case v.present != nil && v.absent == nil:
			late = append(late, 0)
		case v.present != nil && v.absent.from < v.present.from:
			late = append(late, max(0, v.absent.Start-v.known.End))
		case v.absent != nil && v.known != nil && v.known.to < v.absent.from:
			lost = append(lost, v)
		}
	}
	if len(lost) > 0 {
		s := w.storyOf(lost[0], w.ops)
		help := w.advise(s)
		return s.verdict(help, lost, len(values))
	}
	if len(late) == 0 {
		return nothing(nil, "no value was read")
	}
	slices.Sort(late)
	r := result(Valid, "%d values, none lost", len(values))
	r.late = late
	return r
}

// warn tells about values that a node should not have returned.
func (w *set) warn(node string, list []int) {
	has := make([]bool, w.sent)
	for _, n := range list {
		switch i := n - maelstrom.FirstValue; {
		case i < 0: // the suite may have sent it
		case i >= len(has):
			w.wire.Tell("%s returns values that nobody has sent, such as %d; Maelstrom overlooks this", node, n)
		case has[i]:
			w.wire.Tell("%s returns values twice, such as %d; Maelstrom overlooks this", node, n)
		default:
			has[i] = true
		}
	}
}

// advise adds the messages with a lost value to its story, and returns what to change.
func (w *set) advise(s *story) (help string) {
	help = s.add.Node + " never sent it to another node. Send each new value to your neighbours"
	repeated := true
	for _, hop := range w.wire.Way(s.number) {
		s.evidence.Messages = append(s.evidence.Messages, strconv.Itoa(hop.ID))
		missed := slices.Contains(s.lack, hop.Dest)
		switch {
		case hop.Lost != "":
			s.tell(hop.At, "%s → %s was dropped by %s", hop.Src, hop.Dest, hop.Lost)
			if missed {
				repeated = false
				help = hop.Src + " did not repeat it. Send a value again until the neighbour confirms it"
			}
			continue
		case missed:
			help = hop.Dest + " got it, but did not keep it, or was too slow to read it"
		case repeated:
			help = hop.Dest + " did not pass it on. Send each new value to your neighbours"
		}
		s.tell(hop.At, "%s → %s was the last message with it", hop.Src, hop.Dest)
	}
	if s.forgot != "" {
		help = s.forgot + " removed it. Add new values to those that the node has, and never replace them"
	}
	for _, id := range s.lack {
		if again := w.wire.Started(id); again > s.known.End {
			s.tell(again, "%s was restarted", id)
			return id + " lost its memory. After a restart, ask the neighbours for all values, or keep them in a file"
		}
	}
	return help
}

// topologies are the names of the ways in which the workload broadcast connects nodes.
var topologies = []string{"grid", "line", "total", "tree", "tree2", "tree3", "tree4"}

// topology returns the neighbours of each node.
func topology(name string, ids []string) map[string][]string {
	side := int(math.Ceil(math.Sqrt(float64(len(ids)))))
	branches, _ := strconv.Atoi(strings.TrimPrefix(name, "tree")) // 0 for tree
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
