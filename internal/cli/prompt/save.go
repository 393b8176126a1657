package prompt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file implements "save", which turns the lines typed at a prompt into a suite (a test
// script). The suite also checks that each command gives the answer that the user saw. Answers can
// vary, so "save" runs the suite several times (the trials), and drops the checks that are not
// stable.

// save writes the session as a suite that checks the stable answers, and runs it.
func (p *Prompt) save(ctx context.Context, typed string) (string, error) {
	before, after, once := strings.Cut(" "+typed+" ", " --once ")
	typed, from, hasFrom := strings.Cut(strings.Replace(before+" "+after, " --from=", " --from ", 1), " --from ")
	file, err := fileName(strings.TrimSpace(typed))
	if err != nil {
		return "", err
	}
	hasFile := filepath.Ext(p.suite.File) != "" // a generated suite is just called "lab"
	overwritesOriginal := hasFile && file == p.suite.File
	if _, err := os.Lstat(file); err == nil && !overwritesOriginal && !slices.Contains(p.saved, file) {
		return "", fmt.Errorf("%s already exists; choose another name", file)
	}
	d := &suiteDraft{
		prompt: p, file: file,
		header: strings.TrimRight(string(p.suite.Sources[0]), "\n"), lines: slices.Clone(p.history),
	}
	if !overwritesOriginal {
		d.header = withSetParams(d.header, p.suite.Params)
	}
	// Make a generated suite strict, but leave the header of a user's file as it is.
	if !hasFile && !p.suite.Strict {
		d.header = "strict\n" + d.header
	}
	if hasFrom {
		if d.lines, err = linesFrom(d.lines, strings.TrimSpace(from)); err != nil {
			return "", err
		}
	}
	for _, line := range p.tracker.expectationsSinceMark(p.runner.Record(), "") {
		d.lines = append(d.lines, savedLine{typed: line, text: line})
	}
	d.dropUnneeded()
	unchecked, _ := d.render(noAnswers) // the file has this until the trials are over
	if err := p.cfg.WriteFile(file, unchecked); err != nil {
		return "", err
	}
	p.saved = append(p.saved, file)
	if p.job.Suites.Runner == "attach" {
		return file + " is saved, but was not run, and checks no answers: a run needs peers that you start", nil
	}
	output, err := d.finish(ctx, once)
	if errors.Is(err, errInterrupted) {
		err = cmp.Or(p.cfg.WriteFile(file, unchecked),
			fmt.Errorf("interrupted: %s is saved, but is untested and checks no answers; save it again", file))
	}
	return output, err
}

// withSetParams returns the text of a suite in which the "param" lines have the values given with
// --set, because the recorded answers may depend on them.
func withSetParams(text string, params []suite.Param) string {
	lines := strings.Split(strings.TrimPrefix(text, "\ufeff"), "\n")
	var included []string
	for _, p := range params {
		switch line := "param " + p.Name + " = " + command.Quote(p.Value); {
		case !p.Set:
		case p.Line > 0:
			lines[p.Line-1] = line
		default:
			// The parameter is declared in an included file, so set it at the top.
			included = append(included, line)
		}
	}
	return strings.Join(append(included, lines...), "\n")
}

// finish runs the suite, and describes what it checks. With once, it runs only one trial and checks
// no answers, for commands that have effects outside the lab.
func (d *suiteDraft) finish(ctx context.Context, once bool) (summary string, err error) {
	var result trialResult
	if once {
		result, err = d.runTrial(ctx, noAnswers)
		summary = d.summary("no answers, because it ran only once")
	} else {
		result, err = d.runTrials(ctx)
		summary = d.summary(d.countChecks())
	}
	if err != nil {
		return "", err
	}
	output := strings.TrimSpace(result.output)
	if result.passed && d.flaky != "" {
		return d.flaky + "\n" + summary, fmt.Errorf("%s is saved, but does not pass in each run", d.file)
	}
	if !result.passed {
		return output + "\n" + summary, fmt.Errorf("%s is saved, but does not pass", d.file)
	}
	return d.file + " is saved, and passes:\n" + output[strings.LastIndexByte(output, '\n')+1:] + "\n" + summary, nil
}

// countChecks describes what the suite checks, such as "3 answers and 1 failure".
func (d *suiteDraft) countChecks() string {
	answers, failures := 0, 0
	for _, l := range d.lines {
		if len(l.answers) > 0 {
			answers++
		} else if l.kind == failedLine && l.note == "" {
			failures++
		}
	}
	if failures == 0 {
		return phrase.Counted(answers, "answer")
	}
	return phrase.Counted(answers, "answer") + " and " + phrase.Counted(failures, "failure")
}

// summary says what the suite checks, and lists what it lacks.
func (d *suiteDraft) summary(checks string) string {
	text := "it checks " + checks
	for _, l := range d.lines {
		if l.note != "" {
			text += fmt.Sprintf("\n  %s  # %s", phrase.Cut(phrase.Clean(l.typed), 60), l.note)
		}
	}
	return text
}

// linesFrom implements --from. It returns the lines from the last one that begins with text,
// preceded by the earlier lines that declare names or variables which they may need.
func linesFrom(lines []savedLine, text string) ([]savedLine, error) {
	if words, err := command.Split(text); err == nil && len(words) == 1 {
		text = words[0].Text
	}
	if text == "" {
		return nil, errors.New("missing text after --from; for example: save my.lab --from reload")
	}
	for i, l := range slices.Backward(lines) {
		if !strings.HasPrefix(l.typed, text) && !strings.HasPrefix(l.typed, "lab "+text) {
			continue
		}
		var names []savedLine
		for _, earlier := range lines[:i] {
			uses := func(l savedLine) bool {
				return strings.Contains(strings.ReplaceAll(l.text, "${", "$"), "$"+earlier.variable)
			}
			if earlier.declares || earlier.variable != "" && slices.ContainsFunc(lines[i:], uses) {
				names = append(names, earlier)
			}
		}
		return append(names, lines[i:]...), nil
	}
	return nil, fmt.Errorf("no line begins with %q; --from takes the first words of a line that has run", text)
}

// dropUnneeded leaves out commands that the latest build rejects. It also drops the lines that only
// ask a peer for help or for its status, unless a later line may check the answer.
func (d *suiteDraft) dropUnneeded() {
	s, texts := d.prompt.suite, phrase.Each(d.lines, func(l savedLine) string { return l.text })
	for i := range d.lines {
		l := &d.lines[i]
		if l.command == "" || l.text == "" {
			continue
		}
		call, _ := s.Vocabulary().Commands.Parse(l.command)
		onlyInspects := call != nil && (call.Spec.Name == "help" || call.Spec.Name == "status")
		if l.oldBuild && !s.Accepts(l.text) {
			l.omit(fromOldBuild)
		} else if onlyInspects && l.variable == "" && l.kind == passedLine && !suite.ReadsAnswer(texts[i+1:], l.who) {
			l.omit("")
		}
	}
}

// fileName returns the file that the text after "save" names. Its quotes are optional.
func fileName(typed string) (string, error) {
	words, err := command.Split(typed)
	switch {
	case err != nil:
		return "", fmt.Errorf("invalid file name: %w", err)
	case len(words) == 1:
		typed = words[0].Text
	case slices.ContainsFunc(words, func(w command.Word) bool { return w.Quoted }):
		return "", errors.New(`save takes one file; for example: save "my test.lab"`)
	}
	if typed == "" {
		return "", errors.New("missing file name; for example: save split.lab")
	}
	return typed, nil
}
