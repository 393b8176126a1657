package explore

import (
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Target says where faults can be added to a suite, and which peers they can affect.
type Target struct {
	// Peers are all peers of the suite.
	Peers []string
	// Places are steps of the suite's own file, outside of blocks and after the first init. If the
	// suite has several sections, the last one has no places, because it checks the peers after all
	// faults. Steps that judge earlier output are not places either.
	Places []Place
	// Disks is set if the simulation can break disks.
	Disks bool

	nodes     bool          // the peers are other programs, which need no init
	bootstrap bool          // faults may stop the bootstrap service, which the suite itself leaves alone
	spared    []string      // peers that the suite itself ends or breaks
	limit     time.Duration // the suite's own time limit, or 0
	last      int           // the line of the last section, or 0 if there are fewer than two
	lines     []string      // the text of the suite, without a byte order mark
}

// Place is a step before which faults can be added.
type Place struct {
	Line int

	begun []string // the peers that have run init
	kept
}

// NewTarget returns the target for a suite. src is the text of its main file.
func NewTarget(s *suite.Suite, src []byte) *Target {
	text := strings.TrimSuffix(strings.TrimPrefix(string(src), "\ufeff"), "\n")
	t := &Target{Peers: s.Peers, limit: s.Timeout, lines: strings.Split(text, "\n")}
	var sections []int
	for _, step := range s.Steps {
		if step.Kind == "section" && step.File == "" {
			sections = append(sections, step.Line)
		}
	}
	if len(sections) > 1 {
		t.last = sections[len(sections)-1]
	}
	var begun []string
	if t.nodes = !s.NeedsInit(); t.nodes {
		begun = s.Peers
	}
	t.bootstrap = s.Can(suite.CanBootstrap) && !slices.Contains(s.Needs, suite.CanBootstrap)
	keeps := keeps(s)
	for i, step := range s.Steps {
		// A test filter runs at the end, and not at its line.
		if step.File == "" && step.Filter == "" && len(begun) > 0 && (t.last == 0 || step.Line < t.last) && step.Traits().Judges != expect.Answer {
			t.Places = append(t.Places, Place{step.Line, begun, keeps[i]})
		}
		each(step, func(inner *suite.Step) {
			if inner.Traits().Command == "init" {
				begun = append(begun, peersOf(s, inner)...)
			}
			if inner.Traits().Spares {
				t.spared = append(t.spared, peersOf(s, inner)...)
			}
		})
	}
	return t
}

// mayHit reports whether a fault of a single peer may hit this one at a place. Only peers that have
// run init may be killed.
func (t *Target) mayHit(name string, place int, kind Kind) bool {
	at := t.Places[place]
	switch {
	case at.named || slices.Contains(t.spared, name):
		return false
	case kind == Clock:
		return true
	case kind == Disk:
		return t.Disks
	case slices.Contains(at.busy, name):
		return false
	}
	return kind == Freeze || slices.Contains(at.begun, name) && !slices.Contains(at.output, name) && !slices.Contains(at.events, name)
}

// With returns head, and then the suite with faults between its lines. All faults end before the
// last section. The suite's own time limit grows by the time that they may take. numbers says where
// each line of src comes from: a positive number is a line of the suite, -1 is the first fault, -2 is
// the second fault, and so on. Other added lines have 0.
func (t *Target) With(faults []Fault, head []string) (src []byte, numbers []int) {
	add := func(number int, lines ...string) {
		for _, line := range lines {
			src = append(append(src, line...), '\n')
			numbers = append(numbers, number)
		}
	}
	add(0, head...)
	var longest, total time.Duration
	for _, f := range faults {
		longest, total = max(longest, f.Length), total+f.Length
	}
	for i, line := range t.lines {
		for k, f := range faults {
			if t.Places[f.Place].Line == i+1 {
				lines := f.linesAfter(faults[:k])
				if t.nodes {
					lines = slices.DeleteFunc(lines, func(l string) bool { return strings.HasSuffix(l, " init") })
				}
				add(-1-k, lines...)
			}
		}
		if i+1 == t.last && longest > 0 {
			add(0, "lab sleep "+command.Duration(longest))
		}
		if strings.HasPrefix(strings.TrimSpace(line), "timeout") && total > 0 {
			line = "timeout " + command.Duration(t.limit+total+longest)
		}
		add(i+1, line)
	}
	return src, numbers
}
