package terminal

import (
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// folded has the lines of repeats that a screen has held back.
type folded struct {
	heads  []record.Step // the outermost repeats that run, and have not been shown
	lines  []record.Change
	warned map[record.Place]bool // the lines that have shown a warning, or why they are skipped
}

// FoldRepeats makes the screen print one line for a repeat that passes. It still prints a round that fails,
// and the first warning of each line.
func (s *Screen) FoldRepeats() { s.folded = &folded{warned: map[record.Place]bool{}} }

// fold reports whether it has dealt with a change. The caller holds the lock.
func (s *Screen) fold(c record.Change) bool {
	f, step := s.folded, stepOf(c)
	switch {
	case c.Repeated != nil:
		s.endRepeat(*c.Repeated)
		return true
	case step == nil || step.Status == record.Running:
		return false
	case step.Round == "":
		begins := c.Block != nil && step.Kind == record.RepeatStep && step.Err == ""
		if begins {
			f.heads, f.lines = append(f.heads, *step), nil
		}
		return begins
	case step.Status == record.Failed:
		s.showRound(step.Round)
		return false
	}
	if at := (record.Place{File: step.File, Line: step.Line}); (step.Err != "" || len(step.Gaps) > 0) && !f.warned[at] {
		f.warned[at] = true
		return false
	}
	if c.Block != nil {
		c.Block = new(*c.Block) // the run reuses it
	}
	f.lines = append(f.lines, c)
	return true
}

func stepOf(c record.Change) *record.Step {
	if c.Block != nil {
		return c.Block
	}
	return c.Step
}

// endRepeat prints the line of an outermost repeat, unless a failure has shown it.
func (s *Screen) endRepeat(end record.Step) {
	f := s.folded
	i := slices.IndexFunc(f.heads, func(head record.Step) bool { return head.File == end.File && head.Line == end.Line })
	switch {
	case i < 0:
	case end.Status == record.Passed:
		f.heads = slices.Delete(f.heads, i, i+1)
		s.step(end, phrase.Duration(end.Duration))
	case len(f.lines) > 0: // an invariant or a dead peer has ended it
		s.showRound(stepOf(f.lines[len(f.lines)-1]).Round)
	}
}

// showRound prints the lines of a round, and of the rounds around it.
func (s *Screen) showRound(round string) {
	f := s.folded
	for _, head := range f.heads {
		s.show(record.Change{Block: &head})
	}
	for _, c := range f.lines {
		if strings.HasPrefix(round+" ", stepOf(c).Round+" ") {
			s.show(c)
		}
	}
	f.heads, f.lines = nil, nil
}
