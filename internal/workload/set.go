package workload

import (
	"context"
	"fmt"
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
	neighbours     map[string][]string
	silent         []string // the nodes that did not answer the topology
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

// finalReads returns the latest final read of each node that answered one.
func (w *set) finalReads() map[string]*Operation {
	reads := map[string]*Operation{}
	for _, o := range w.ops[len(w.before):] {
		if o.Outcome == OK {
			reads[o.Node] = o
		}
	}
	return reads
}

func (w *set) check() Result {
	final := w.finalReads()
	if wrong := w.askAgain(final); wrong != nil {
		return *wrong
	}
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
	w.countValues(values, lost, late)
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
	if gaps := w.gaps(values, final); len(gaps) > 0 {
		r.Summary, r.partial = fmt.Sprintf("%d values, but %s", len(values), strings.Join(gaps, "; ")), true
	}
	return r
}

// gaps names the nodes that lack values in the end, or that were not read then. Maelstrom overlooks
// them, because only the last read of all nodes counts there.
func (w *set) gaps(values []value, final map[string]*Operation) (gaps []string) {
	var unread, lacking []string
	most, example := 0, 0
	for _, id := range w.wire.Nodes {
		if final[id] == nil {
			unread = append(unread, id)
		} else if missed := missedBy(final[id], values); len(missed) > 0 {
			lacking, most, example = append(lacking, id), max(most, len(missed)), missed[0]
		}
	}
	if len(lacking) > 0 {
		count := strconv.Itoa(most)
		if len(lacking) > 1 {
			count = "up to " + count
		}
		gaps = append(gaps, fmt.Sprintf("the final read of %s lacks %s of them", strings.Join(lacking, " "), count))
		w.wire.Tell("%s lacks values in the end, such as %d. Maelstrom overlooks this unless that node is read last",
			lacking[len(lacking)-1], example)
	}
	if len(unread) > 0 {
		gaps = append(gaps, "there is no final read of "+strings.Join(unread, " "))
	}
	return gaps
}

// missedBy returns the values that were known before a read began, and that it lacks.
func missedBy(read *Operation, values []value) (missed []int) {
	list, _ := got[[]int](read)
	list = slices.Sorted(slices.Values(list))
	for _, v := range values {
		if _, has := slices.BinarySearch(list, v.number); !has && v.known != nil && v.known.to < read.from {
			missed = append(missed, v.number)
		}
	}
	return missed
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
