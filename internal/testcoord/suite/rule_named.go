package suite

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// A named rule checks the answers of all peers to one command together. A suite declares one with a
// jq expression, or an application defines one in Go. Other lines refer to it by name, as in
// "expect all satisfy NAME".

const ruleExample = `rule one-term = status jq 'map(.term) | unique | length == 1'`

func init() {
	kinds["rule"] = &lineKind{
		header: true, args: 1, example: ruleExample, parse: (*parser).declareRule,
		table: "header", rows: []docRow{
			{"rule NAME = COMMAND jq EXPRESSION", "names a [rule over all peers](#rules-over-all-peers); EXPRESSION can also be the name of a `.jq` file"},
		},
	}
}

// declaredRule is a line "rule NAME = COMMAND jq EXPRESSION".
type declaredRule struct {
	sourcePos
	command words.Line
	jq      *expect.JQ
}

func (p *parser) declareRule(l words.Line) (any, error) {
	name, last := l.Words[1].Text, len(l.Words)-1
	jqAt := 2 + slices.IndexFunc(l.Words[2:], func(w command.Word) bool { return w.Raw == "jq" })
	_, ofApp := p.builtIn.Rules[name]
	switch before := p.rules[name]; {
	case !words.ValidName(name):
		return nil, words.ErrorAt(l.Col(1), "", "invalid rule name %q", name)
	case before != nil:
		return nil, words.ErrorAt(l.Col(1), "", "rule %s is already declared in %s", name, before.sourcePos)
	case ofApp:
		return nil, words.ErrorAt(l.Col(1), "", "an application already defines rule %s; choose another name", name)
	}
	r := &declaredRule{sourcePos: sourcePos{p.file, l.No}}
	p.rules[name] = r        // also after a mistake, so that later lines find the name
	lacksCommand := jqAt < 4 // that is also true if there is no "jq"
	switch {
	case !l.Is(2, "=") || lacksCommand || jqAt == last:
		return nil, words.ErrorAt(l.Col(0), "", "invalid rule declaration; for example: %s", ruleExample)
	case l.Is(jqAt-1, "|"):
		return nil, words.ErrorAt(l.Col(jqAt-1), "", "unexpected | before \"jq\"; the expression receives the answers of all peers together")
	case jqAt+1 < last:
		return nil, words.ErrorAt(l.Col(jqAt+1), "", "jq takes one argument and no flags; put the expression in single quotes")
	}
	expression, err := p.readJQ(l.After(jqAt))
	if err != nil {
		return nil, err
	}
	r.command, r.jq = l.Part(3, jqAt), expression
	p.atEnd(l, func() error { // a later line may define the command
		_, err := p.probes().SuiteRule(name, r.command, r.jq)
		return err
	})
	return nil, nil
}

// readJQ compiles the expression in "jq EXPRESSION" or "jq FILE".
func (p *parser) readJQ(l words.Line, variables ...string) (jq *expect.JQ, err error) {
	src, name := l.Words[1].Text, "jq"
	if strings.EqualFold(filepath.Ext(src), ".jq") {
		name = p.relativeToFile(src)
		if err := p.readOther(l, name, func(content []byte) { src = string(content) }); err != nil {
			return nil, err
		}
	}
	if jq, err = expect.ParseJQ(src, variables...); err != nil {
		return nil, words.ErrorAt(l.Col(1), "", "%s: %s", name, err)
	}
	return jq, nil
}

// namedRule parses the name of a rule that the suite or an application has.
func (p *parser) namedRule(l words.Line) (words.Value[expect.Probe], error) {
	probe, err := p.findRule(l)
	return words.Known(probe), cmp.Or(err, l.MustEndAt(1))
}

func (p *parser) findRule(l words.Line) (expect.Probe, error) {
	name := l.First()
	declared := p.rules[name]
	ofApp, found := p.Commands.Rules[name]
	all := slices.Concat(slices.Sorted(maps.Keys(p.rules)), slices.Sorted(maps.Keys(p.Commands.Rules)))
	switch {
	case declared != nil && declared.jq == nil: // the declaration had an error, which is already reported
		return expect.Probe{}, nil
	case declared != nil:
		p.checkHasCommand(l, p.commandName(declared.command))
		p.checkVariablesSet(l, p.commandName(declared.command))
		probe, _ := p.probes().SuiteRule(name, declared.command, declared.jq)
		return probe, nil
	case found:
		return expect.AppRule(name, ofApp), p.checkRuleCommand(l, ofApp.Command)
	case l.HasVariables():
		return expect.Probe{}, words.ErrorAt(l.Col(0), "", "the rule name is resolved before the run, so the only variables allowed are params")
	case len(all) == 0:
		return expect.Probe{}, words.ErrorAt(l.Col(0), "",
			"no rule is defined; implement app.Ruler, or declare one in the header: %s", ruleExample)
	}
	return expect.Probe{}, l.OneOf("a rule", all)
}

// checkRuleCommand returns an error if the peers cannot run the command of an application's rule, which l names.
func (p *parser) checkRuleCommand(l words.Line, text string) error {
	line := words.Line{Src: text}
	err := line.SplitWith(p.Table.Syntax(), nil)
	if err == nil && len(line.Words) > 0 {
		err = p.checkCommand(line)
	}
	if err != nil {
		return words.ErrorAt(l.Col(0), "", "rule %s has an invalid command %q: %s", l.First(), text, err)
	}
	return nil
}
