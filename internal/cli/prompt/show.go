package prompt

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file prints the results of the lines typed at a prompt, as text or as JSON. A line runs as
// one or more steps of a test suite, and the run reports its progress to Follow. A line that ends
// with "&" runs in the background, so its result may arrive during a later line. While Prompt.echo
// is set, each step is also printed before its result.

// lineResult is the result of a line. With Config.JSON, the prompt writes it as one object.
type lineResult struct {
	Line  string        `json:"line,omitempty"`
	OK    bool          `json:"ok"`
	Error string        `json:"error,omitempty"`
	Text  []string      `json:"text,omitempty"`
	Steps []record.Step `json:"steps,omitempty"`

	pipe *pipe // nil if the line has none
	// hasCode is set if the line contains source code, as in "alice eval …".
	hasCode bool

	step       record.Step        // the line's latest top-level step, for "save"
	operations []record.Operation // the commands of that step
}

// printError shows the mistakes of a line. The caller holds mu.
func (p *Prompt) printError(err error) {
	mistakes, _ := errors.AsType[suite.Errors](err)
	texts := phrase.Each(mistakes, func(m *suite.Error) string { return m.Mistake.Error() })
	if len(mistakes) == 0 {
		texts = []string{err.Error()}
	}
	if p.cfg.JSON {
		p.result.Error = strings.Join(texts, "; ")
		return
	}
	for i, text := range texts {
		// Show the place of a mistake, unless it is the only one and at the start of the line.
		if len(mistakes) > 0 && mistakes[i].Source != "" && (mistakes[i].Col > 1 || len(texts) > 1) {
			p.print(strings.Split(mistakes[i].Excerpt(), "\n")...)
		}
		p.print("error: " + text)
	}
}

// print shows lines of output. With Config.JSON, they become part of the line's result. The caller
// holds mu.
func (p *Prompt) print(lines ...string) {
	for _, line := range lines {
		switch line = phrase.Clean(line); {
		case p.cfg.JSON && p.result != nil:
			p.result.Text = append(p.result.Text, line)
		case p.cfg.JSON:
			p.writeJSON(map[string]string{"text": line})
		case p.hasEditor():
			_, _ = fmt.Fprintln(p.out.Command(), line)
		default:
			_, _ = fmt.Fprintln(p.cfg.Out, line)
		}
	}
}

func (p *Prompt) writeJSON(v any) {
	e := json.NewEncoder(p.cfg.Out)
	e.SetEscapeHTML(false)
	_ = e.Encode(v) // package cli reports failed writes
}

// Follow shows a change of the run.
func (p *Prompt) Follow(c record.Change) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case c.Event != nil:
		p.queueNotice(*c.Event)
	case c.Operation != nil && p.result != nil:
		if p.result.step.Status == record.Running && c.Operation.Start >= p.result.step.Start {
			p.result.operations = append(p.result.operations, *c.Operation)
		}
	case c.Step != nil:
		if p.result != nil && c.Step.Depth == 0 && !strings.HasSuffix(c.Step.Text, "&") {
			p.result.step = *c.Step
		}
		p.printStep(*c.Step)
	case c.Invariant != nil:
		s := c.Invariant.Step()
		if p.echo && !p.cfg.JSON {
			p.print("> " + s.Text)
		}
		p.printStep(s)
	case c.Measure != nil && len(p.runner.Record().Running) == 0: // a running step prints its own measure
		p.print(c.Measure.String())
		for _, warning := range record.WarningLines(c.Measure.Warnings) {
			p.print(warning)
		}
	case c.Problem != nil:
		p.anyFailed.Store(true)
		p.failure = new(c.Problem.Step())
		if p.cfg.JSON {
			p.writeJSON(lineResult{Error: c.Problem.Text, Text: p.failure.Explained()})
		} else {
			p.print(append([]string{"FAIL  " + c.Problem.Text}, p.failure.Explained()...)...)
		}
	case c.Noted() != "":
		p.print("note: " + c.Noted())
	}
}

// printStep shows a step. The caller holds mu.
func (p *Prompt) printStep(s record.Step) {
	failed := s.Status == record.Failed
	if failed {
		p.failure = &s
		p.anyFailed.Store(true)
	}
	if s.Status == record.Running && p.echo && !p.cfg.JSON {
		p.print("> " + strings.Repeat("  ", s.Depth) + s.Name())
	}
	// While the prompt is not reading lines, passed steps are shown only if echo is set.
	hasResult := s.Status != record.Running && s.Status != record.Skipped
	shown := failed || p.open || p.echo
	if !hasResult || !shown {
		return
	}
	p.flushNotices(0) // what happened before the result comes first
	// If the line has a shell pipe, that takes the output. captureOutput accepts a nil pipe.
	if p.result != nil && p.result.pipe.captureOutput(s) {
		return
	}
	background := strings.HasSuffix(strings.Join(strings.Fields(s.Text), " "), " &")
	if failed && background && !p.cfg.JSON {
		p.print("> " + s.Name()) // other lines may have run meanwhile
	}
	switch isCheck := s.Kind == record.ExpectStep; {
	case p.cfg.JSON && p.result != nil && !background:
		p.result.Steps = append(p.result.Steps, s)
	case p.cfg.JSON:
		p.writeJSON(lineResult{Line: s.Text, OK: !failed, Steps: []record.Step{s}})
	case failed:
		p.print("FAIL  " + s.Err)
		for _, cause := range s.Causes {
			p.print("      " + cause)
		}
		details := record.Stack(s.Details)
		if p.closedByUser { // the user can no longer type "why"
			details = s.Lines()
		} else if p.result != nil && p.result.hasCode { // the output points to the error in the code
			details = slices.Concat(s.Lines(), details)
		}
		if s.Hint != "" {
			details = slices.Concat(details, []string{"help: " + s.Hint})
		}
		for _, line := range details {
			p.print("      " + line)
		}
		linesPrinted := len(s.Causes) + len(details)
		if !p.closedByUser && len(s.Explained()) > linesPrinted {
			p.print(`      "why" shows more`)
		}
	default:
		p.print(s.Lines()...)
		if isCheck && s.Duration > 100*time.Millisecond {
			p.print("ok    after " + phrase.Duration(s.Duration))
		} else if isCheck {
			p.print("ok")
		}
	}
}
