package record

import (
	"fmt"
	"maps"
	"slices"
)

// EverTrue says, for each of some lines of a suite, whether a field of its steps was ever true.
type EverTrue map[string]bool

// With adds the results of other steps or runs. Like append, it may change e, which may be nil.
func (e EverTrue) With(other EverTrue) EverTrue {
	if e == nil {
		return maps.Clone(other)
	}
	for line, was := range other {
		e[line] = e[line] || was
	}
	return e
}

// never returns the lines for which the field was never true, in sorted order.
func (e EverTrue) never() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(e)), func(line string) bool { return e[line] })
}

// KillsMet returns Step.MetKill by the text of the command.
func (r *Run) KillsMet() (e EverTrue) {
	for _, s := range r.Steps {
		if s.MetKill != nil {
			e = e.With(EverTrue{s.Text: *s.MetKill})
		}
	}
	return e
}

// Succeeded returns Step.Succeeded by the text and the number of the line.
func (r *Run) Succeeded() (e EverTrue) {
	for _, s := range r.Steps {
		if s.Succeeded != nil {
			e = e.With(EverTrue{fmt.Sprintf("%q in line %d", s.Text, s.Line): *s.Succeeded})
		}
	}
	return e
}
