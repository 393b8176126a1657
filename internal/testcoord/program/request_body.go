package program

import (
	"encoding/json"
	"fmt"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/maelstrom"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// bindBody fills in the variables of an HTTP request's body template l, such as {"key":"$key"}. It
// appends rest, the arguments for which the template has no placeholder.
func bindBody(l Line, vars escapedVars, rest []string) (string, error) {
	text, more := strings.Join(l, " "), strings.Join(rest, " ")
	sample := strings.TrimSpace(withSampleValues(text))
	valid := json.Valid([]byte(sample)) && strings.ContainsAny(sample[:1], `{["`)
	if valid && more != "" && !isJSON(more) {
		return "", fmt.Errorf("extra argument %q after the JSON body; declare a parameter, and use it inside the JSON, "+
			"without single quotes", more)
	}
	var err error
	// A body that is not one valid JSON value may still be a sequence of JSON objects.
	if valid || strings.HasPrefix(strings.Join(strings.Fields(sample), ""), `{"`) {
		text, err = bindJSON(text, vars)
	} else {
		text, err = words.Expand(text, vars(verbatim))
	}
	if len(l) > 0 && len(rest) > 0 {
		text += " "
	}
	return text + more, err
}

// withSampleValues replaces each variable with 1, which is valid in both URLs and JSON. That lets
// the caller check the syntax of a template.
func withSampleValues(text string) string {
	text, _ = words.Expand(text, func(string) (command.Variable, error) { return command.Variable{Text: "1"}, nil })
	return text
}

// IsJSONTemplate reports whether a text is a JSON object or list once its variables have values.
func IsJSONTemplate(text string) bool { return isJSON(withSampleValues(text)) }

// bindJSON substitutes the variables in a JSON template. It escapes each argument, so that it
// cannot break out of its string or value.
func bindJSON(text string, vars escapedVars) (string, error) {
	var at jsonPosition
	rest := text
	return words.Expand(text, func(name string) (command.Variable, error) {
		var before string
		before, rest, _ = strings.Cut(rest, words.Variable(name))
		at.advance(before)
		value, err := vars(at.escape)(name)
		at.last = 0
		return value, err
	})
}

// jsonPosition tracks the position of a scanner in a JSON template.
type jsonPosition struct {
	inString bool
	last     byte // the last non-blank character, or 0 at the start and after a variable
}

// advance moves the position past a text.
func (p *jsonPosition) advance(text string) {
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c > ' ':
			p.inString, p.last = p.inString != (c == '"'), c
		}
	}
}

// escape returns an argument as it must be written at this position. Inside a string, it is
// escaped. Outside, valid JSON stays as it is, and other text becomes a string.
func (p *jsonPosition) escape(arg string) string {
	quoted := maelstrom.JSON(arg)
	isList := json.Valid([]byte("["+arg+"]")) || json.Valid([]byte("{"+arg+"}"))
	switch {
	case p.inString:
		return quoted[1 : len(quoted)-1]
	case p.last == ':' && !json.Valid([]byte(arg)), (p.last == '[' || p.last == ',') && !isList:
		return quoted
	}
	return arg
}
