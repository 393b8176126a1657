package program

import (
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// StepVariable returns the name that a Command has for a variable that a step sets. No other
// variable can have it.
func StepVariable(name string) string { return "@" + name }

// StepVariables returns the variables of steps in the line, as the suite names them.
func (l Line) StepVariables() (names []string) {
	_, _ = words.Expand(strings.Join(l, " "), func(variable string) (command.Variable, error) {
		if name, ok := strings.CutPrefix(variable, StepVariable("")); ok {
			names = append(names, name)
		}
		return command.Variable{}, nil
	})
	return names
}

// StepVariables returns the variables of steps in the named command.
func (s *Spec) StepVariables(commandName string) []string {
	for _, c := range s.Commands {
		if c.Name == commandName {
			return slices.Concat(c.Line, c.Headers).StepVariables()
		}
	}
	return nil
}
