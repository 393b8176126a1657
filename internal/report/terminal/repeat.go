package terminal

import (
	"fmt"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// foldedRepeats holds the output of "repeat" blocks that the screen has not printed. If a block
// passes, its output is dropped. If a round fails, that round is printed.
type foldedRepeats struct {
	heads  []record.Step // the outermost repeats that run, and have not been shown
	lines  []record.Change
	warned map[string]bool // see hasNewWarning
}

// FoldRepeats makes the screen print one line for a repeat that passes. It still prints a round
// that fails, and the first warning of each line.
func (s *Screen) FoldRepeats() { s.folded = &foldedRepeats{warned: map[string]bool{}} }

// fold holds back a change that belongs to a "repeat" block, and reports whether it did. It prints
// the held lines when their round fails. The caller holds the lock.
func (s *Screen) fold(c record.Change) bool {
	f, step := s.folded, stepOf(c)
	switch {
	case c.Repeated != nil:
		s.endRepeat(*c.Repeated)
		return true
	case c.Problem != nil && len(f.heads) > 0 && len(f.lines) > 0:
		s.showRound(stepOf(f.lines[len(f.lines)-1]).Round)
		return false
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
	if f.hasNewWarning(step) {
		return false
	}
	if c.Block != nil {
		c.Block = new(*c.Block) // the run reuses it
	}
	f.lines = append(f.lines, c)
	return true
}

// hasNewWarning reports whether a step has a kind of warning, or a reason for being skipped, that
// was not yet printed for its line.
func (f *foldedRepeats) hasNewWarning(step *record.Step) bool {
	kinds := phrase.Each(step.Warnings, func(g record.Warning) string { return string(g.Kind) + g.Topic })
	key := fmt.Sprintln(step.File, step.Line, step.Err, kinds)
	known := f.warned[key]
	f.warned[key] = true
	return !known && (step.Err != "" || len(kinds) > 0)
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
		s.printStep(end, phrase.Duration(end.Duration))
	case len(f.lines) > 0: // an invariant or a signal has ended it
		s.showRound(stepOf(f.lines[len(f.lines)-1]).Round)
	}
}

// showRound prints the lines of a round, and of the rounds around and inside it.
func (s *Screen) showRound(round string) {
	f := s.folded
	for _, head := range f.heads {
		s.show(record.Change{Block: &head})
	}
	var others []record.Change // a step in the background can still fail their rounds
	for _, c := range f.lines {
		if own := stepOf(c).Round + " "; strings.HasPrefix(round+" ", own) || strings.HasPrefix(own, round+" ") {
			s.show(c)
		} else {
			others = append(others, c)
		}
	}
	f.heads, f.lines = nil, others
}
