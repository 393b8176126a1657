// Package terminal shows the progress of a run on a terminal.
package terminal

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// Screen prints a run line by line. It removes control characters from the texts of peers and
// files.
type Screen struct {
	out   io.Writer
	color bool
	mu    sync.Mutex // held while several lines are written, to keep them together

	folded *foldedRepeats  // guarded by mu; nil if the screen prints all steps
	warned map[string]bool // guarded by mu; the warnings of this run so far
}

// New returns a screen that writes to out.
func New(out io.Writer, color bool) *Screen {
	return &Screen{out: out, color: color, warned: map[string]bool{}}
}

const (
	green  = "32"
	red    = "31"
	yellow = "33"
	bold   = "1"
	dim    = "2"
)

func (s *Screen) paint(code, text string) string {
	if !s.color {
		return text
	}
	return "\x1b[" + code + "m" + text + "\x1b[0m"
}

func (s *Screen) line(format string, args ...any) { _, _ = fmt.Fprintf(s.out, format+"\n", args...) }

// Follow prints a change of the run.
func (s *Screen) Follow(c record.Change) {
	// These changes are frequent and never printed. Return before locking, because a slow terminal
	// may hold the lock.
	if c.Event != nil || c.Life != nil || c.Operation != nil || c.Truth != nil || c.Reading != nil || c.Watch != nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.folded == nil || !s.fold(c) {
		s.show(c)
	}
}

func (s *Screen) show(c record.Change) {
	switch {
	case c.Say != "":
		s.line("%s", phrase.Clean(c.Say))
	case c.Noted() != "":
		s.line("%s %s", s.paint(yellow, "note"), phrase.Clean(c.Noted()))
	case c.Section != nil:
		s.line("%s", s.paint(bold, "== "+phrase.Clean(c.Section.Title)))
	case c.Block != nil:
		block := *c.Block
		if block.Err == "" {
			block.Status = ""
		}
		s.printStep(block, "")
	// Print a step when it ends. A skipped step is printed only if it has a reason.
	case c.Step != nil && c.Step.Status != record.Running && (c.Step.Status != record.Skipped || c.Step.Err != ""):
		s.printStep(*c.Step, phrase.Duration(c.Step.Duration))
	case c.Invariant != nil:
		s.printStep(c.Invariant.Step(), phrase.Duration(c.Invariant.Duration))
	case c.Problem != nil:
		s.line("%s %s", s.paint(red, "FAIL"), phrase.Clean(c.Problem.Text))
		for _, l := range c.Problem.Lines() {
			s.line("%s%s", indent, phrase.Clean(l))
		}
		for _, l := range c.Problem.Details {
			s.line("     | %s", phrase.Clean(l))
		}
	}
}

const indent = "              "

// statusLabel is how the result of a step is shown.
type statusLabel struct{ text, color string }

var statusLabels = map[record.Status]statusLabel{
	record.Passed: {"ok", green}, record.Failed: {"FAIL", red}, record.Skipped: {"skip", yellow},
}

// printStep prints a step, such as "ok   12ms  3  alice init", and its details below it. The first
// line of a block has no time, and has a result only if the block is skipped.
func (s *Screen) printStep(step record.Step, took string) {
	label := statusLabels[step.Status]
	nesting := strings.Repeat("  ", step.Depth)
	result := s.paint(label.color, fmt.Sprintf("%-4s", label.text))
	s.line("%s %7s %s  %s%s", result, took, stepPosition(step), nesting, s.text(step))
	if step.Err != "" {
		s.line("%s%s%s", indent, nesting, s.paint(label.color, phrase.Clean(step.Err)))
	}
	for _, l := range step.Explained() {
		isWarning := slices.Contains(record.WarningLines(step.Warnings), l)
		repeatedWarning := isWarning && !s.isNewWarning(l)
		if !repeatedWarning || step.Status == record.Failed {
			s.line("%s%s%s", indent, nesting, phrase.Clean(l))
		}
	}
}

// isNewWarning reports whether this is the first time that the run prints a warning.
func (s *Screen) isNewWarning(warning string) bool {
	seen := s.warned[warning]
	s.warned[warning] = true
	return !seen
}

func (s *Screen) text(step record.Step) string {
	if step.Round == "" {
		return phrase.Clean(step.Text)
	}
	return phrase.Clean(step.Text) + "  " + s.paint(dim, "("+step.Round+")")
}

// stepPosition returns the line number, and the file if it was included.
func stepPosition(step record.Step) string {
	if step.File == "" {
		return fmt.Sprintf("%4d", step.Line)
	}
	return fmt.Sprintf("%s:%d", phrase.Clean(step.File), step.Line)
}

// Summary prints the result of a run.
func (s *Screen) Summary(r *record.Run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, section := range r.Sections {
		s.line("%s", s.paint(dim, fmt.Sprintf("     %7s       section %s",
			phrase.Duration(section.Duration), phrase.Clean(section.Title))))
	}
	s.printMeasures(r)
	clear(s.warned)
	s.printFilterSummary(r)
	for _, setting := range r.Settings.OfEngine() {
		s.line("%s", s.paint(dim, setting.Name+": "+phrase.Clean(setting.Value)))
	}
	word, code := "PASS", green
	if !r.OK() {
		word, code = "FAIL", red
	} else if line := r.Untested(); line != "" {
		s.line("%s", s.paint(yellow, line))
	}
	counts := r.Count().String()
	if r.Interrupted {
		counts += ", interrupted"
	}
	s.line("%s %s  %s, %s, %.1fs",
		s.paint(code, word), phrase.Clean(r.Suite), phrase.Counted(len(r.Peers), "peer"), counts, r.Duration.Seconds())
}

// printMeasures prints the measures with their warnings.
func (s *Screen) printMeasures(r *record.Run) {
	for _, m := range r.Measures {
		if m.Role == record.Detail {
			continue
		}
		word, code := "    ", dim
		if len(m.Samples) == 0 {
			word, code = "warn", yellow
		}
		s.line("%s", s.paint(code, word+"               measure "+phrase.Clean(m.String())))
		for _, warning := range record.WarningLines(m.Warnings) {
			if s.isNewWarning(warning) {
				s.line("%s       %s", indent, s.paint(yellow, phrase.Clean(warning)))
			}
		}
	}
}

// printFilterSummary prints the results of a suite that uses test filters, the "testfilter" lines
// that events must match. It lists first the commands, then the filters. It prints nothing for
// other suites.
func (s *Screen) printFilterSummary(r *record.Run) {
	verdicts := map[record.Status]string{
		record.Passed: s.paint(green, "OK"), record.Failed: s.paint(red, "FAILED"), record.Skipped: s.paint(yellow, "SKIPPED"),
	}
	var lines []string
	var filters []record.Step
	for _, step := range r.Steps {
		if step.Filter == "" {
			lines = append(lines, fmt.Sprintf("command  %s  %s", phrase.Clean(step.Text), verdicts[step.Status]))
		} else {
			filters = append(filters, step)
		}
	}
	if len(filters) == 0 {
		return
	}
	slices.SortFunc(filters, func(a, b record.Step) int { // because they end in any order
		return cmp.Or(cmp.Compare(a.Line, b.Line), cmp.Compare(a.Filter, b.Filter))
	})
	for _, step := range filters {
		lines = append(lines, fmt.Sprintf("event  %s  %s", step.Filter, verdicts[step.Status]))
	}
	s.line("%s", strings.Join(lines, "\n"))
}
