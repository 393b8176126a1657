package suite

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/words"
	"peerlab.example/peerlab/internal/testcoord/workload"
)

// Mix is the block "workload mix … end". It runs as one step. Its lines are:
//
//	NAME = COMMAND [json PATH]
//	COMMAND
//	expect COMMAND [output|json PATH] [OP VALUE]
//	expect COMMAND jq EXPRESSION
type Mix struct {
	Settings words.Value[workload.Settings]
	At       words.Value[words.Peers]
	Block    workload.MixBlock

	variables []string // those that its lines so far assign, even wrong lines
}

// opensMix reports whether a line with these fields is "workload mix …".
func opensMix(typed []string) bool {
	return len(typed) > 1 && typed[0] == "workload" && typed[1] == workload.Mix
}

func (p *parser) mix(l words.Line) (any, error) {
	p.step.traits |= HasBody | ListsRequests
	m := &Mix{At: words.Known(words.Peers{All: true})}
	l, who := p.cutAt(l)
	err := p.readAt(who, &m.At)
	if err != nil {
		return nil, err
	}
	if m.Settings, err = words.Check(l, readSettings); err != nil {
		return nil, err
	}
	if m.Settings.Known() && m.At.Known() && !p.skipped() {
		p.checkWorkloadPeers(l, who, &m.At, m.Settings.V)
	}
	p.atEnd(l, func() error {
		if len(m.Block.Load()) == 0 && len(p.errs) == 0 {
			return words.ErrorAt(l.Col(0), "", "this block sends no load; add a line such as: id = create json id")
		}
		return nil
	})
	return m, p.checkDuplicateSettings(l)
}

// openMix returns the innermost block, which must be a mix.
func (p *parser) openMix() *Mix {
	return p.blocks[len(p.blocks)-1].Action.(*Mix) //nolint:forcetypeassert // only a Mix has ListsRequests
}

// isCaseVariable reports whether each case of the open block has its own value for a variable.
func (p *parser) isCaseVariable(name string) bool {
	return name == workload.CaseKey || name == workload.CaseValue || slices.Contains(p.openMix().variables, name)
}

// mixLookup resolves the variables in a line of the block.
func (p *parser) mixLookup(name string) (string, error) {
	switch {
	case !p.isCaseVariable(name):
		return p.lookup(name)
	case p.vars[name] != nil:
		return "", fmt.Errorf("both the suite and each case have a variable $%s; rename one", name)
	}
	return words.Variable(name), nil
}

// mixLine parses a line of the block, and adds it.
func (p *parser) mixLine(l words.Line) error {
	m, line := p.openMix(), &workload.MixLine{Text: p.step.Text}
	p.selected = &m.At
	switch {
	case l.Is(len(l.Words)-1, "&"):
		return words.ErrorAt(l.Col(len(l.Words)-1), "", `unexpected "&": the requests of a mix already overlap`)
	case l.Is(0, "expect"):
		m.Block.Checks = append(m.Block.Checks, line)
		return p.mixCheck(l.After(1), line)
	case l.Is(1, "="):
		m.Block.Assignments = append(m.Block.Assignments, line)
		return p.mixAssignment(l, line)
	}
	m.Block.Actions = append(m.Block.Actions, line)
	rest, err := p.mixCommand(l, line)
	if err == nil && len(rest.Words) > 0 {
		const text = `%q needs "expect" or "NAME =" before the command; to send it as text, quote it`
		return words.ErrorAt(rest.Col(0), "", text, rest.First())
	}
	return err
}

// mixCommand parses the command of a line, and returns the words that are about its answer.
func (p *parser) mixCommand(l words.Line, line *workload.MixLine) (rest words.Line, err error) {
	if len(l.Words) == 0 || l.Words[0].Open {
		return rest, words.ErrorAt(l.Col(0), "", "missing command; example: expect show $id json state = paid")
	}
	if p.commandName(l) == "" && (p.declares(l.First()) || isLineKeyword(l.First())) && !p.isUnchecked(l) {
		const text = `unexpected %q: until "end", the lines of a mix are commands, without peers or other steps`
		return rest, words.ErrorAt(l.Col(0), "", text, l.First())
	}
	end := 1
	for end < len(l.Words) && !isAboutAnswer(l.Words[end]) {
		end++
	}
	l, rest = l.Cut(end)
	for i, w := range l.Words {
		if w.Open && words.BeforeVariables(w.Text) == "" {
			l.Words[i].Quoted = true // an ID that begins with "-" is no flag
		}
	}
	line.Name, line.Command = cmp.Or(p.commandName(l), l.First()), l
	return rest, p.checkCommand(l)
}

func isAboutAnswer(w command.Word) bool {
	return isComparing(w) || slices.Contains([]string{"json", "jq", "output", "==", "within"}, w.Raw)
}

func usesCaseValue(w command.Word) bool {
	return w.Open && strings.Contains(w.Text, words.Variable(workload.CaseValue))
}

// mixAssignment parses "NAME = COMMAND [json PATH]".
func (p *parser) mixAssignment(l words.Line, line *workload.MixLine) error {
	m, name := p.openMix(), l.First()
	if err := p.checkAssignable(l, 0); err != nil {
		return err
	}
	if p.isCaseVariable(name) || p.vars[name] != nil {
		return words.ErrorAt(l.Col(0), "", "$%s is already set; choose another name", name)
	}
	if len(m.Block.Actions) > 0 {
		p.note(l, "a case runs its assignments first, so move this line above %q", m.Block.Actions[0].Text)
	}
	line.Variable, m.variables = name, append(m.variables, name)
	rest, err := p.mixCommand(l.After(2), line)
	if err == nil && rest.Is(0, "json") {
		line.Path, err = expect.ReadFixedPath(rest)
		rest = rest.After(2)
	}
	if err == nil && len(rest.Words) > 0 {
		return words.ErrorAt(rest.Col(0), "", `unexpected %q: an assignment can end only with "json PATH"`, rest.First())
	}
	return err
}

// mixCheck parses what follows "expect".
func (p *parser) mixCheck(l words.Line, line *workload.MixLine) error {
	rest, err := p.mixCommand(l, line)
	switch {
	case err != nil:
		return err
	case slices.ContainsFunc(rest.Words, usesCaseValue):
		return words.ErrorAt(rest.Col(0), "", "$VALUE is new in each request, so no answer has it; send and compare $KEY")
	case !rest.Is(0, "jq"):
		line.Check, err = p.ReadCaseCheck(rest)
		return err
	case len(rest.Words) != 2 || rest.HasVariables(): // a value must not become code
		return words.ErrorAt(rest.Col(1), "", "jq takes one expression in single quotes; example: jq '.answer.id == $id'")
	}
	m := p.openMix()
	jq, err := p.readJQ(rest, append([]string{workload.CaseKey}, m.variables...)...)
	if err != nil {
		return err
	}
	p.atEnd(l, func() (err error) { // it may count the commands of later lines
		commands := phrase.Each(m.Block.Load(), func(l *workload.MixLine) string { return l.Name })
		slices.Sort(commands)
		commands = phrase.Without(slices.Compact(commands), []string{""}) // a wrong line has no name
		if line.Check, err = jq.CaseCheck(commands); err != nil {
			return words.ErrorAt(rest.Col(1), "", "jq: %s", err)
		}
		return nil
	})
	return nil
}
