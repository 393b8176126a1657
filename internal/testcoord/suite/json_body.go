package suite

import (
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

var typedVariable = regexp.MustCompile(`\$([A-Za-z_]\w*|\{\w+\})`)

// joinJSONBody returns a request in which a body such as {"name": "$name"} is one word, exactly as
// it was typed. As separate words, its strings would lose their quotes.
func (p *parser) joinJSONBody(l words.Line) words.Line {
	start := slices.IndexFunc(l.Words, func(w command.Word) bool { return strings.IndexAny(w.Raw, "{[") == 0 })
	if start < 0 {
		return l
	}
	lookup := p.programLookup(p.current)
	for end := len(l.Words); end > start; end-- { // headers may follow the body
		body, last := l.Part(start, end), l.Words[end-1]
		joined := command.Word{Col: body.Col(0), Open: body.HasVariables()}
		joined.Raw = l.Src[joined.Col-1 : last.Col-1+len(last.Raw)]
		joined.Text = typedVariable.ReplaceAllStringFunc(joined.Raw, func(typed string) string {
			if value, err := lookup(strings.Trim(typed, "${}")); err == nil {
				return value
			}
			return typed
		})
		switch {
		case !program.IsJSONTemplate(joined.Text) || joined.Text == body.Text():
		case p.readsJSON(l):
			l.Words = slices.Concat(l.Words[:start], []command.Word{joined}, l.Words[end:])
			return l
		case !program.IsJSONTemplate(body.Text()):
			p.note(l, "the JSON body loses the quotes that follow a space; remove these spaces, or begin the suite with %q", Edition)
		}
	}
	return l
}
