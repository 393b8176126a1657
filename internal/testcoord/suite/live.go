package suite

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// Live runs lines that people type while a suite runs, as if the suite continued with them. Only one
// goroutine may use it.
type Live struct {
	// Visiting refuses invariants and cleanup blocks, because the user leaves before the run ends.
	Visiting bool

	flow *flow
}

// Live returns a Live. tell receives the steps, which are not part of the record.
func (c *Coordinator) Live(tell func(record.Change)) Live {
	f := c.newFlow(false)
	f.tell = tell
	return Live{flow: f}
}

// Run runs a line or a whole block, and reports whether all steps passed. If the text has mistakes,
// nothing runs, and the error is of type Errors. Steps in the background continue when Run returns.
// Invariants and cleanup blocks have their turn at the end of the run, after RunOptions.Keep.
func (l Live) Run(ctx context.Context, text string) (passed bool, err error) {
	c := l.flow.coord
	before, now := *c.suite.Current(), c.suite.Current()
	forget, err := c.suite.parse(text)
	if err == nil && l.Visiting && forTheEnd(now) > forTheEnd(&before) {
		err = errors.New("this line needs the end of a run; write it into the suite, or use expect")
	}
	if err == nil && l.Visiting && !c.opt.Trace && c.suite.mentions.Extras().Traced {
		err = errors.New("this run is too large to trace messages for the prompt; write the line into the suite")
	}
	if err == nil {
		err = c.prepareAdded()
	}
	if err != nil {
		forget()
		return false, err
	}
	c.reveal()
	c.expectEnd(context.WithoutCancel(ctx), &before, now, func() {})
	c.ran.Store(0)
	running, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, func() { cancel(context.Cause(ctx)) })()
	return l.flow.steps(running, now.Steps), nil
}

// Close waits for the steps in the background, and reports whether all passed. If cut is set, it
// interrupts them.
func (l Live) Close(cut bool) bool { return len(l.flow.endJobs(cut)) == 0 }

// Record returns the run so far.
func (l Live) Record() *record.Run { return l.flow.coord.Record() }

// Waiting returns what the run is waiting for.
func (l Live) Waiting() []string { return l.flow.coord.Waiting() }

// Lacks reports whether a word is missing at the end of a line.
func (s *Suite) Lacks(line string) bool {
	forget, err := s.parse(line)
	forget()
	mistakes, _ := errors.AsType[Errors](err)
	return slices.ContainsFunc(mistakes, func(m *Error) bool { return m.Col > len(line) })
}

// Current returns the suite with the lines that ParseMore has added. Its steps are those of the latest text.
func (s *Suite) Current() *Suite { return s.parser.suite }

// StepAt returns a line of the suite's files. One that is no step has no action.
func (s *Suite) StepAt(source expect.Source) (*Step, bool) {
	step, found := s.parser.written[source]
	return step, found
}

// typed reports whether the parser reads lines of Live, and not the file of the suite.
func (p *parser) typed() bool { return p.suite.parser != nil }

// parse parses more lines. forget undoes what they have set.
func (s *Suite) parse(text string) (forget func(), err error) {
	p := s.parser
	before, names, vars := *p.suite, p.Names.Clone(), maps.Clone(p.vars)
	forgetMentions := p.Mentions.Mark()
	p.errs, p.finally, p.stopped, p.hasSteps, p.suite.Steps = nil, nil, false, true, nil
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

// Unfinished reports whether a block in the text has no end.
func (s *Suite) Unfinished(text string) bool {
	open := 0
	for line := range strings.Lines(text) {
		typed := slices.DeleteFunc(strings.Fields(line), func(word string) bool { return strings.HasPrefix(word, "[") }) // conditions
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
