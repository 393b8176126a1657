package prompt

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file tests a suite that "save" has generated from the lines typed at a prompt. The suite
// checks the answers that the user saw, but some answers depend on timing or chance. So the suite
// is run several times; each run is a trial. A line that fails in a trial is weakened by one step:
// its command is retried until it gives the answer, or its answer is no longer checked, or the line
// is left out.

// trialKind selects a variant of the suite for a trial run.
type trialKind int

const (
	// slowTrial adds network latency. It finds answers that depend on a message arriving quickly,
	// as it does on loopback, but may not in a simulation.
	slowTrial trialKind = iota
	// repeatTrial runs each retried command once more. If that changes its answer, retries could hide a
	// bug: a counter would count up to the expected value.
	repeatTrial
	// finalTrial runs the file as it is saved.
	finalTrial
	// noAnswers is the suite without checks of answers. It is saved before the trials begin, and is
	// the only trial of "save --once".
	noAnswers
)

// retryState says whether a command is repeated until it has its answer.
type retryState int

const (
	mayRetry retryState = iota // not retried so far
	retried
	neverRetry
)

const (
	maxTrials   = 8
	slowNetwork = "lab latency 20ms as trial"
)

// These are the timeouts of "retry" lines. A repeatTrial uses the shorter one, so that the saved
// suite has a margin.
const (
	trialRetryTimeout = "5s"
	savedRetryTimeout = "10s"
)

var errInterrupted = errors.New("interrupted")

// suiteDraft is a suite that is being saved.
type suiteDraft struct {
	prompt       *Prompt
	file, header string
	lines        []savedLine
	flaky        string // the output of a trial that has failed, although no line could be weakened
}

// lineOrigin maps a line of a trial back to the history.
type lineOrigin struct {
	line   *savedLine
	repeat bool // whether this is the extra execution that a repeatTrial adds
}

// render returns the text of the suite, and the origin of each line after the header, by its number.
func (d *suiteDraft) render(kind trialKind) ([]byte, map[int]lineOrigin) {
	text, origins := strings.Split(d.header, "\n"), map[int]lineOrigin{}
	add := func(origin lineOrigin, lines ...string) {
		for _, block := range lines {
			for line := range strings.Lines(block) {
				text = append(text, strings.TrimSuffix(line, "\n"))
				origins[len(text)] = origin
			}
		}
	}
	slow := kind == slowTrial && d.prompt.suite.Accepts(slowNetwork)
	for i := range d.lines {
		l := &d.lines[i]
		// "lab heal" also removes the added latency, so add it again.
		if slow && (i == 0 || strings.HasPrefix(d.lines[i-1].text, "lab heal")) {
			add(lineOrigin{}, slowNetwork)
		}
		switch {
		case kind == noAnswers:
			add(lineOrigin{line: l}, l.text)
		case l.retry != retried:
			add(lineOrigin{line: l}, l.withExpectations()...)
		case kind == repeatTrial:
			add(lineOrigin{line: l}, d.retries(l, trialRetryTimeout)...)
			if len(l.answers) > 0 {
				add(lineOrigin{line: l, repeat: true}, l.withExpectations()...)
			}
		default:
			add(lineOrigin{line: l}, d.retries(l, savedRetryTimeout)...)
		}
	}
	return suite.Format([]byte(strings.Join(text, "\n") + "\n")), origins
}

// withExpectations returns the line, and an expectation for each answer.
func (l *savedLine) withExpectations() []string {
	return append([]string{l.text}, phrase.Each(l.answers, func(a peerAnswer) string {
		if l.variable != "" {
			return "expect $" + l.variable + " " + a.comparison
		}
		return "expect " + a.peers + " output " + a.comparison
	})...)
}

// retries returns lines that wait for the answers of a command, or nil if it cannot be retried.
func (d *suiteDraft) retries(l *savedLine, timeout string) []string {
	if l.command == "" || l.variable != "" {
		return nil
	}
	s, forms := d.prompt.suite, []string{l.command}
	if _, start, found := s.Syntax().CodeAtEnd(l.who + " " + l.command); found {
		// Code takes the rest of a line, so it may need parentheses before "until" can follow.
		start -= len(l.who) + 1
		forms = append(forms, l.command[:start]+"("+l.command[start:]+")")
	}
	for _, form := range forms {
		rest := " within " + timeout + " " + form
		lines := phrase.Each(l.answers, func(a peerAnswer) string {
			return "retry " + a.peers + rest + " until output " + a.comparison
		})
		if len(lines) == 0 {
			lines = []string{"retry " + l.who + rest}
		}
		if s.Accepts(lines[0]) {
			return lines
		}
	}
	return nil
}

// runTrials runs the suite, and weakens the lines that fail. It begins with a slowTrial, and runs a
// repeatTrial after each change. It ends when a finalTrial needs no change, or after maxTrials. The
// file then has the text of the last trial.
func (d *suiteDraft) runTrials(ctx context.Context) (last trialResult, err error) {
	kind := slowTrial
	for n := 1; ; n++ {
		if last, err = d.runTrial(ctx, kind); err != nil {
			return last, err
		}
		changed := n < maxTrials && d.adjust(last, kind)
		if !changed && !last.passed && kind == repeatTrial {
			d.flaky = strings.TrimSpace(last.output)
		}
		switch {
		case !changed && kind == finalTrial:
			return last, nil
		case !changed || n == maxTrials-1: // the last trial must be a finalTrial
			kind = finalTrial
		default:
			kind = repeatTrial
		}
	}
}

// trialResult is the outcome of one run.
type trialResult struct {
	passed  bool
	output  string
	run     *record.Run // nil if the suite did not start
	origins map[int]lineOrigin
}

// runTrial runs one version of the suite with the latest build.
func (d *suiteDraft) runTrial(ctx context.Context, kind trialKind) (result trialResult, err error) {
	dir, err := os.MkdirTemp("", "peerlab-save-")
	if err != nil {
		return result, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	p, file := d.prompt, d.file
	args := []string{"coordinator", "run", "--runner", p.job.Suites.Runner}
	if kind == slowTrial || kind == repeatTrial {
		file = filepath.Join(filepath.Dir(file), "."+filepath.Base(dir)) // beside the suite, for its relative paths
		defer func() { _ = os.Remove(file) }()
		args = append(args, "--keep-going")
	}
	text, origins := d.render(kind)
	if err := p.cfg.WriteFile(file, text); err != nil {
		return result, err
	}
	cmd, err := p.job.Itself(append(args, "--report", dir, phrase.Operand(file))...)
	if err != nil {
		return result, err
	}
	out, failure := cmd.CombinedOutput() // Ctrl-C also reaches this process
	result = trialResult{passed: failure == nil, origins: origins}
	for line := range strings.Lines(string(out)) {
		if !strings.Contains(line, dir) { // the report is temporary
			result.output += strings.ReplaceAll(line, file, d.file)
		}
	}
	result.run, _ = report.Read(dir) // the output says why there is none
	if ctx.Err() != nil || result.run != nil && result.run.Interrupted {
		return result, errInterrupted
	}
	return result, nil
}

// adjust changes the lines that have failed in a trial, and reports whether there were any to change.
func (d *suiteDraft) adjust(result trialResult, kind trialKind) (changed bool) {
	// The suite did not start. A line in a typed block may use a command that "reload" has removed,
	// so omit the lines from before the reload.
	if result.run == nil {
		for i := range d.lines {
			if l := &d.lines[i]; l.oldBuild && l.text != "" && !l.declares {
				l.omit(fromOldBuild)
				changed = true
			}
		}
		return changed
	}
	var previous *savedLine
	disturbed := false // whether retries or a repeat may have changed later answers
	for _, step := range result.run.Steps {
		origin := result.origins[step.Line]
		l := origin.line
		// Weaken each failed line of the history at most once. After a retried line has failed, the
		// failures of later lines may be mere consequences, so skip those that are not retried.
		isHistoryLine := step.File == "" && l != nil
		if step.Status != record.Failed || !isHistoryLine || l == previous {
			continue
		}
		if l.retry == retried {
			disturbed = true
		} else if disturbed {
			continue
		}
		previous = l
		changed = d.weaken(origin, kind) || changed
	}
	return changed
}

const fromOldBuild = `left out: it fails since "reload"`

// weaken relaxes a line that failed in a trial by one step: it retries the command, drops the check
// of its answer, or omits the line. It reports whether another trial could do better.
func (d *suiteDraft) weaken(origin lineOrigin, kind trialKind) bool {
	switch l := origin.line; {
	case l.kind == cutCodeLine:
		if l.text = d.prompt.withoutLastStatement(l.text); l.text == "" {
			l.note = "" // nothing is left, so no statement had an effect, and no note is needed
		}
	case l.kind == passedLine && l.retry == mayRetry && d.retries(l, trialRetryTimeout) != nil:
		l.retry = retried
	case kind == slowTrial:
		return true // change nothing: the added latency may be to blame, so try again without it
	// The command answers differently when repeated, so retrying it is not safe.
	case origin.repeat:
		l.retry = neverRetry
	// Turn "must fail" (!) into "may fail" (?).
	case l.kind == failedLine && strings.HasPrefix(l.text, "!") && d.prompt.suite.Accepts("?"+l.text[1:]):
		l.text, l.note = "?"+l.text[1:], "may fail or pass: it did not fail in each run"
	case l.kind == failedLine:
		l.omit("left out: it did not fail in the same way in each run")
	case len(l.answers) > 0:
		l.answers, l.retry, l.note = nil, neverRetry, "not checked: the answer varies"
	case l.oldBuild:
		l.omit(fromOldBuild)
	case l.retry == retried:
		l.retry = neverRetry
	default:
		return false
	}
	return true
}

// withoutNote makes omit leave out a line silently.
const withoutNote = ""

// omit leaves the line out of the suite. why is shown to the user, unless it is withoutNote.
func (l *savedLine) omit(why string) { *l = savedLine{typed: l.typed, note: why} }
