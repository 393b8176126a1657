package terminal

import (
	"fmt"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// This file shortens the output of "repeat" blocks, the loops of a test suite. One iteration is a
// round. A step's Round names it, such as "i=2/3", with one such word for each enclosing loop.

// foldedRepeats holds the output of "repeat" blocks that the screen has not printed. If a block
// passes, its output is dropped. If a round fails, that round is printed.
type foldedRepeats struct {
	// heads are the opening lines of the running outermost repeats that were not printed yet.
	heads []record.Step
	// lines are the held-back steps inside them.
	lines []record.Change
	// warned has the warnings that were already printed, by line and kind.
	warned map[string]bool
}

// FoldRepeats makes the screen print one line for a repeat that passes. It still prints a round
// that fails, and the first warning of each line.
func (s *Screen) FoldRepeats() { s.folded = &foldedRepeats{warned: map[string]bool{}} }

// fold holds back a change that belongs to a "repeat" block, and reports whether it did. It prints
// the held lines when their round fails. The caller holds the lock.
func (s *Screen) fold(c record.Change) bool {
	f, step := s.folded, stepOf(c)
	switch {
	case c.Repeated != nil: // a repeat has ended
		s.endRepeat(*c.Repeated)
		return true
	case c.Problem != nil && len(f.heads) > 0 && len(f.lines) > 0:
		// Print the latest round as the context of the problem.
		s.showRound(stepOf(f.lines[len(f.lines)-1]).Round)
		return false
	case step == nil || step.Status == record.Running:
		return false
	case step.Round == "":
		// Outside any repeat, only the opening line of a repeat is held back.
		begins := c.Block != nil && step.Kind == record.RepeatStep && step.Err == ""
		if begins {
			f.heads, f.lines = append(f.heads, *step), nil
		}
		return begins
	case step.Status == record.Failed:
		s.showRound(step.Round)
		return false
	}
	if f.noteWarnings(step) {
		return false
	}
	if c.Block != nil {
		c.Block = new(*c.Block) // the run reuses it
	}
	f.lines = append(f.lines, c)
	return true
}

// noteWarnings remembers the kinds of warnings of a step, and its reason for being skipped (Err).
// It reports whether they were not yet printed for its line.
func (f *foldedRepeats) noteWarnings(step *record.Step) bool {
	kinds := phrase.Each(step.Warnings, func(g record.Warning) string { return string(g.Kind) + g.Topic })
	key := fmt.Sprintln(step.File, step.Line, step.Err, kinds)
	known := f.warned[key]
	f.warned[key] = true
	return !known && (step.Err != "" || len(kinds) > 0)
}

// stepOf returns the opening line of a block (c.Block), or else the step of a change.
func stepOf(c record.Change) *record.Step {
	if c.Block != nil {
		return c.Block
	}
	return c.Step
}

// endRepeat prints the one line of an outermost repeat that has passed. If the repeat was cut
// short, it prints its last round. It does nothing if a failure has already printed the repeat.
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
	// Keep the lines of other rounds, because a step in the background can still make those fail.
	var others []record.Change
	for _, c := range f.lines {
		if lineRound := stepOf(c).Round; encloses(lineRound, round) || encloses(round, lineRound) {
			s.show(c)
		} else {
			others = append(others, c)
		}
	}
	f.heads, f.lines = nil, others
}

// encloses reports whether the round inner is the round outer, or belongs to a loop inside it.
func encloses(outer, inner string) bool { return strings.HasPrefix(inner+" ", outer+" ") }
