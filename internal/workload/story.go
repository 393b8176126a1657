package workload

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/testcoord/record"
)

// value is what happened to one value of a set.
type value struct {
	number int
	add    *Operation
	known  *Operation // after it, all reads should have the value; nil if nobody knows it
	// The latest reads with and without it, by their start.
	present, absent *Operation
}

// follow returns what happened to each value that was added to a set. field is the field of the
// requests that has the value.
func (h *history) follow(field string) []value {
	var values []value
	places := map[int]int{} // in values, by number
	for _, o := range h.ops {
		if n, ok := o.Request[field].(int); ok {
			v := value{number: n, add: o}
			if o.Outcome == OK {
				v.known = o
			}
			places[n], values = len(values), append(values, v)
		}
	}
	for _, o := range h.ops {
		list, ok := got[[]int](o)
		if !ok {
			continue
		}
		for _, n := range list {
			if i, ok := places[n]; ok {
				values[i].present = o
			}
		}
		for i := range values {
			switch v := &values[i]; {
			case v.present != o && v.add.from < o.to:
				v.absent = o
			case v.present == o && (v.known == nil || o.to < v.known.to):
				v.known = o
			}
		}
	}
	return values
}

// story tells what happened to a lost value.
type story struct {
	value
	have, lack []string // the peers whose latest read had the value, and those whose did not
	forgot     string   // a peer that lacks the value and had it before, or ""
	lines      []storyLine
	evidence   record.Evidence
}

type storyLine struct {
	at   time.Duration
	text string
}

// storyOf begins the story of a lost value. reads say which peers have it in the end.
func (h *history) storyOf(v value, reads []*Operation) *story {
	s := &story{value: v}
	s.show(v.add)
	holds, latest := map[string]bool{}, map[string]*Operation{} // by peer
	for _, o := range reads {
		if list, ok := got[[]int](o); ok {
			holds[o.Node], latest[o.Node] = slices.Contains(list, v.number), o
		}
	}
	for _, id := range h.peers {
		if has, asked := holds[id]; has {
			s.have = append(s.have, id)
		} else if asked {
			s.lack = append(s.lack, id)
			s.show(latest[id])
		}
	}
	if v.add.Outcome == OK {
		s.tell(v.known.End, "%s acknowledged %s", v.add.Node, v.add.name())
	} else {
		s.tell(v.add.Start, "%s did not acknowledge %s", v.add.Node, v.add.name())
		s.tell(v.known.End, "%s returned it", v.known.Node)
		s.show(v.known)
	}
	for _, o := range slices.Backward(h.ops) {
		if list, _ := got[[]int](o); slices.Contains(s.lack, o.Node) && slices.Contains(list, v.number) {
			s.tell(o.Start, "%s still had it, and forgot it later", o.Node)
			s.forgot = o.Node
			s.show(o)
			break
		}
	}
	return s
}

// name returns how a story calls an operation.
func (o *Operation) name() string {
	if o.line == "" {
		return "it"
	}
	return fmt.Sprintf("%q", o.line)
}

func (s *story) tell(at time.Duration, format string, args ...any) {
	s.lines = append(s.lines, storyLine{at, fmt.Sprintf(format, args...)})
}

// show adds an operation to the evidence.
func (s *story) show(o *Operation) {
	if !slices.Contains(s.evidence.Operations, o.recorded) {
		s.evidence.Operations = append(s.evidence.Operations, o.recorded)
	}
}

// verdict ends the story, which is about the first of the lost values.
func (s *story) verdict(help string, lost []value, all int) Result {
	have, lack := cmp.Or(strings.Join(s.have, " "), "nobody"), strings.Join(s.lack, " ")
	s.tell(s.absent.Start, "%s had it; %s did not", have, lack)
	s.show(s.absent)
	const shown = 10 * time.Millisecond // lines that show the same time keep their order
	slices.SortStableFunc(s.lines, func(a, b storyLine) int { return cmp.Compare(a.at.Round(shown), b.at.Round(shown)) })
	details := []string{fmt.Sprintf("value %d", s.number)}
	for _, l := range s.lines {
		details = append(details, fmt.Sprintf("%7.2fs  %s", l.at.Seconds(), l.text))
	}
	if len(lost) > 1 {
		others := "also lost:"
		for _, v := range lost[1:min(len(lost), 6)] {
			others += fmt.Sprint(" ", v.number)
		}
		details = append(details, others)
	}
	found := bad(help, details, "%d of %d values were lost", len(lost), all)
	found.Evidence = &s.evidence
	return found
}
