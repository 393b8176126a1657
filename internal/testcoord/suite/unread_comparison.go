package suite

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// UnreadComparisons returns a warning for each step such as "alice eval n == 1" whose result nothing
// reads. It looks like an assertion, but also passes if it is false.
func (s *Suite) UnreadComparisons() (warnings []string) {
	steps := flatSteps(slices.Concat(s.Steps, s.Cleanup))
	texts := phrase.Each(steps, func(step *Step) string { return step.Text })
	for i, step := range steps {
		c, ok := step.Action.(*Command)
		if !ok || c.Mode != crew.MustPass {
			continue
		}
		typed, _ := s.Syntax().SplitScript(step.Text, nil)
		typed = slices.DeleteFunc(typed, func(w command.Word) bool { return !w.Code && strings.HasPrefix(w.Raw, "[") })
		// at is the index of the Go code, and name the index of the command's name before it.
		at := slices.IndexFunc(typed, func(w command.Word) bool { return w.Code })
		name := at - len(strings.Fields(c.Name))
		if name < 1 {
			continue
		}
		before := strings.Join(phrase.Each(typed[:name], func(w command.Word) string { return w.Raw }), " ")
		who, _, _ := strings.Cut(before, " within ")
		// alone is set if the comparison is all of the code, so that it can move into an "expect"
		// line.
		compares, alone := command.EndsInComparison(typed[at].Raw)
		if !compares || ReadsAnswer(texts[i+1:], who) || i+1 < len(steps) && steps[i+1].Filter != "" {
			continue
		}
		fix := fmt.Sprintf("add the line: expect %s output = true", who)
		if alone {
			fix = fmt.Sprintf("write: expect %s answer %s (%s) = true", before, c.Name, strings.TrimRight(typed[at].Raw, "; "))
		}
		warnings = append(warnings, fmt.Sprintf("%s:%d: nothing reads this comparison, so the step also passes if it is false; %s",
			cmp.Or(step.File, s.File), step.Line, fix))
	}
	return warnings
}

func flatSteps(steps []*Step) (flat []*Step) {
	for _, step := range steps {
		flat = append(append(flat, step), flatSteps(step.Body)...)
	}
	return flat
}

// ReadsAnswer reports whether one of the following lines may check the last result of the peers
// who, with "output" or "json", before their next command replaces it.
func ReadsAnswer(lines []string, who string) bool {
	for _, line := range lines {
		switch typed := strings.Fields(line); {
		case strings.HasPrefix(strings.Join(typed, " "), who+" "):
			return false
		case slices.Contains(typed, "output") || slices.Contains(typed, "json"):
			return true
		}
	}
	return false
}
