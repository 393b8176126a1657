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

// saveArgs are the arguments of "save FILE [--once] [--from TEXT]".
type saveArgs struct {
	file, from    string // as typed, with any quotes
	once, hasFrom bool
}

// parseSaveArgs splits the text after "save". --once may appear anywhere. All other text after
// --from is the value of that flag.
func parseSaveArgs(typed string) saveArgs {
	padded := " " + typed + " " // so that a flag at either end is between spaces, too
	beforeOnce, afterOnce, once := strings.Cut(padded, " --once ")
	withoutOnce := beforeOnce + " " + afterOnce
	normalized := strings.Replace(withoutOnce, " --from=", " --from ", 1)
	file, from, hasFrom := strings.Cut(normalized, " --from ")
	return saveArgs{file: strings.TrimSpace(file), from: strings.TrimSpace(from), once: once, hasFrom: hasFrom}
}

// save writes the session as a suite that checks the stable answers, and runs it. The new suite
// begins with the text of the suite that started the lab, which is called its header.
func (p *Prompt) save(ctx context.Context, typed string) (string, error) {
	args := parseSaveArgs(typed)
	file, err := fileName(args.file)
	if err != nil {
		return "", err
	}
	// If the user started the lab without a file, its suite is generated, and is just called "lab".
	generated := filepath.Ext(p.suite.File) == ""
	overwritesOriginal := !generated && file == p.suite.File
	mayReplace := overwritesOriginal || slices.Contains(p.saved, file)
	if _, err := os.Lstat(file); err == nil && !mayReplace {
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
	if generated && !p.suite.Strict {
		d.header = "strict\n" + d.header
	}
	if args.hasFrom {
		if d.lines, err = linesFrom(d.lines, args.from); err != nil {
			return "", err
		}
	}
	// End the suite by waiting for what the peers have observed since the last typed line.
	for _, line := range p.tracker.expectationsSinceMark(p.runner.Record(), noNextLine) {
		d.lines = append(d.lines, savedLine{typed: line, text: line})
	}
	d.dropUnneeded()
	// Save a version that checks no answers first, in case the trials do not finish.
	unchecked, _ := d.render(noAnswers)
	if err := p.cfg.WriteFile(file, unchecked); err != nil {
		return "", err
	}
	p.saved = append(p.saved, file)
	if p.job.Suites.Runner == "attach" {
		return file + " is saved, but was not run, and checks no answers: a run needs peers that you start", nil
	}
	output, err := d.finish(ctx, args.once)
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
		if !p.Set {
			continue
		}
		line := "param " + p.Name + " = " + command.Quote(p.Value)
		if p.Line > 0 {
			lines[p.Line-1] = line
		} else {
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
	lastLine := output[strings.LastIndexByte(output, '\n')+1:]
	return d.file + " is saved, and passes:\n" + lastLine + "\n" + summary, nil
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
		if strings.HasPrefix(l.typed, text) || strings.HasPrefix(l.typed, "lab "+text) {
			skipped, kept := lines[:i], lines[i:]
			return append(declarationsFor(kept, skipped), kept...), nil
		}
	}
	return nil, fmt.Errorf("no line begins with %q; --from takes the first words of a line that has run", text)
}

// declarationsFor returns the skipped lines that the kept ones may need: those that declare a name,
// and those that set a variable that a kept line uses.
func declarationsFor(kept, skipped []savedLine) (declarations []savedLine) {
	for _, earlier := range skipped {
		usesVariable := func(l savedLine) bool {
			text := strings.ReplaceAll(l.text, "${", "$") // ${x} means the same as $x
			return strings.Contains(text, "$"+earlier.variable)
		}
		if earlier.declares || earlier.variable != "" && slices.ContainsFunc(kept, usesVariable) {
			declarations = append(declarations, earlier)
		}
	}
	return declarations
}

// dropUnneeded leaves out commands that the latest build rejects. It also drops the lines that only
// ask a peer for help or for its status, unless a later line may check the answer.
func (d *suiteDraft) dropUnneeded() {
	s := d.prompt.suite
	texts := phrase.Each(d.lines, func(l savedLine) string { return l.text })
	for i := range d.lines {
		l := &d.lines[i]
		if l.command == "" || l.text == "" {
			continue
		}
		call, _ := s.Vocabulary().Commands.Parse(l.command)
		onlyInspects := call != nil && (call.Spec.Name == "help" || call.Spec.Name == "status")
		dispensable := onlyInspects && l.variable == "" && l.kind == passedLine
		laterLines := texts[i+1:]
		if l.oldBuild && !s.Accepts(l.text) {
			l.omit(fromOldBuild)
		} else if dispensable && !suite.ReadsAnswer(laterLines, l.who) {
			l.omit(withoutNote)
		}
	}
}

// fileName returns the file that the text after "save" or "dump" names. Its quotes are optional.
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
