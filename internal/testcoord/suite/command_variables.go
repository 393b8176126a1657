package suite

import (
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// A "command" line may use a variable that a step sets, such as $token. The steps come later in the
// file, so the checks here wait until all lines have been read.

// checkStepVariables checks the variables of steps in l, which is the ACTION of a "command" line.
func (p *parser) checkStepVariables(l words.Line) {
	p.atEnd(l, func() error {
		for i, w := range l.Words {
			for _, name := range (program.Line{w.Text}).StepVariables() {
				col := w.Col + max(0, strings.Index(w.Raw, "$"+name))
				switch {
				case p.firstSet[name] == nil:
					return p.neverSet(col, name)
				case i == 0 || isInlineScript(l, i):
					return words.ErrorAt(col, "",
						`the value of $%s would run as code; pass it as an argument, as in: sh -c 'echo "$1"' sh $%[1]s`, name)
				}
			}
		}
		return nil
	})
}

// neverSet returns the error for a variable in a "command" line that no assignment sets.
func (p *parser) neverSet(col int, name string) error {
	near := phrase.Nearest(name, slices.Sorted(maps.Keys(p.vars)))
	if near != "" && near != name && near != words.Index {
		return words.ErrorAt(col, "", "unknown variable $%s; did you mean $%s?", name, near)
	}
	const text = `unknown variable $%s: name it before the "=" and pass it as an argument, ` +
		`or assign it in a step; for literal text, write '$%[1]s'`
	return words.ErrorAt(col, "", text, name)
}

var scriptFlag = regexp.MustCompile(`^-[a-z]*[ce]$`)

// isInlineScript reports whether word i is the script in a line such as "sh -c SCRIPT" or "node -e SCRIPT".
func isInlineScript(l words.Line, i int) bool {
	before, known := textsOf(l.Part(0, i)), slices.Concat(slices.Collect(maps.Values(interpreters))...)
	isInterpreter := func(word string) bool {
		return slices.Contains(known, strings.TrimRight(filepath.Base(word), "0123456789."))
	}
	hasScriptFile := slices.ContainsFunc(before, isCode) // then the flag belongs to that script
	return scriptFlag.MatchString(before[i-1]) && slices.ContainsFunc(before, isInterpreter) && !hasScriptFile
}

// checkVariablesSet reports an error if the current line runs a command before the step that sets
// one of its variables.
func (p *parser) checkVariablesSet(l words.Line, commandName string) {
	// A "rule" line only declares its command, and a cleanup runs after all steps.
	if p.finished || p.step.Kind == "rule" || p.anyBlockIs(RunsLast) || p.skipped() {
		return
	}
	if l.No == 0 { // a workload or a rule has made up the line
		l = p.current
	}
	p.atEnd(l, func() error {
		here, isInvariant := sourcePos{p.file, p.step.Line}, p.step.Kind == "invariant"
		for _, name := range p.stepVariablesOf(commandName) {
			set := p.firstSet[name] // if it is nil, the "command" line has the error
			if set == nil || set.order < p.step.order && !isInvariant || p.reportedMissing[here] {
				continue
			}
			p.reportedMissing[here] = true // the parser may try a command in several forms
			advice := "set it before this line"
			if isInvariant {
				advice = `an invariant begins before the first step, so use "expect … always" after that line`
			}
			return words.ErrorAt(l.Col(0), "", "the command %s uses $%s, which has no value until %q has run; %s",
				commandName, name, set.Text, advice)
		}
		return nil
	})
}

// stepVariablesOf returns the variables of steps that a command uses at the peers of the current line.
func (p *parser) stepVariablesOf(commandName string) (names []string) {
	all := p.suite.Program
	if !all.Any(func(s *program.Spec) bool { return len(s.StepVariables(commandName)) > 0 }) {
		return nil // saves time in large labs
	}
	peers := p.servers()
	if who := p.selected; who != nil && who.Known() && !who.V.Others {
		peers = who.V.Of(peers)
	}
	for _, peer := range peers {
		names = append(names, all.Of(peer).StepVariables(commandName)...)
	}
	return names
}
