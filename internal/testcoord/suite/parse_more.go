package suite

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/testcoord/expect"
)

// This file parses further lines after Parse has returned, such as those typed at a prompt.

// IsIncomplete reports whether a word is missing at the end of a line.
func (s *Suite) IsIncomplete(line string) bool {
	forget, err := s.ParseMore(line)
	forget()
	mistakes, _ := errors.AsType[Errors](err)
	return slices.ContainsFunc(mistakes, func(m *Error) bool { return m.Col > len(line) })
}

// Current returns the suite with the lines that ParseMore has added. Its steps are those of the latest text.
func (s *Suite) Current() *Suite { return s.parser.suite }

// StepAt returns the step for a line in the suite's files. If the line is not a step, its Action is
// nil.
func (s *Suite) StepAt(source expect.Source) (*Step, bool) {
	step, found := s.parser.stepsBySource[source]
	return step, found
}

// atPrompt reports whether the parser is reading lines for ParseMore, and not the suite's file.
func (p *parser) atPrompt() bool { return p.suite.parser != nil }

// ParseMore parses more lines as if the suite continued with them. Calling forget undoes their
// declarations.
func (s *Suite) ParseMore(text string) (forget func(), err error) {
	p := s.parser
	before, names, vars := *p.suite, p.Names.Clone(), maps.Clone(p.vars)
	forgetMentions := p.Mentions.Mark()
	p.errs, p.endChecks, p.stopped, p.hasSteps, p.suite.Steps = nil, nil, false, true, nil
	p.bytes, p.suite.Lines = 0, 0 // the limits apply to each text
	clear(p.scripts)              // their files may have changed
	p.readText([]byte(text))
	p.runChecks()
	if len(p.errs) > 0 {
		err = p.errs
	}
	return func() {
		*p.suite, *p.Names, p.vars = before, *names, vars
		forgetMentions()
	}, err
}

// Unfinished reports whether a block in the text still lacks its "end".
func (s *Suite) Unfinished(text string) bool {
	open := 0
	for line := range strings.Lines(text) {
		typed := fieldsWithoutConditions(line)
		switch {
		case len(typed) == 0:
		case typed[0] == "end":
			open--
		case s.parser.opensBlock(typed):
			open++
		}
	}
	return open > 0
}

func fieldsWithoutConditions(line string) []string {
	return slices.DeleteFunc(strings.Fields(line), func(word string) bool { return strings.HasPrefix(word, "[") })
}
