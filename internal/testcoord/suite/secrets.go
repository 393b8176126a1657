package suite

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// A secret is a variable such as $PORT: it stays a placeholder until a process starts. So whatever
// shows a line of the suite has only its name. No error may quote the file with the values.

func init() {
	kinds["secrets"] = &lineKind{
		header: true, args: 1, example: "secrets ./secrets.json", parse: (*parser).secrets, table: "programs",
		rows: []docRow{{"secrets FILE", "reads [secret variables](compose.md#secrets) from a JSON object, " +
			"for `env` and for the arguments of programs; an inner object `\"mask\"` can list the values to mask"}},
	}
}

func (p *parser) secrets(l words.Line) (any, error) {
	if err := l.MustEndAt(2); err != nil {
		return nil, err
	}
	if p.atPrompt() { // in a file that the prompt includes
		return nil, words.ErrorAt(l.Col(0), "", "secrets are read before the run; put this line in a suite, and start with that file")
	}
	values, masked, err := p.readSecrets(l)
	if err != nil {
		p.stopped = true // otherwise, each use of a secret would be another error
		return nil, err
	}
	s := p.suite.Program
	if s.Secrets == nil {
		s.Secrets, s.Masked = map[string]string{}, map[string]string{}
	}
	for _, name := range slices.Sorted(maps.Keys(masked)) {
		s.Masked[masked[name]] = cmp.Or(s.Masked[masked[name]], name)
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		switch {
		case !command.IsName(name):
			return nil, words.ErrorAt(l.Col(1), "", "a secret has an invalid name: use letters, digits and _, and no digit first")
		case p.vars[name] != nil || program.IsVariable(name) || p.isSecret(name):
			return nil, words.ErrorAt(l.Col(1), "", "$%s is already a variable; give the secret another name", name)
		}
		s.Secrets[name] = values[name]
	}
	return nil, nil
}

// readSecrets returns the variables of a file, and the values to mask. Those are the same, unless the
// file has an object "mask", for example with only the password of a URL.
func (p *parser) readSecrets(l words.Line) (values, masked map[string]string, err error) {
	var text []byte
	if err := p.readOther(l, p.relativeToFile(l.Words[1].Text), func(src []byte) { text = src }); err != nil {
		return nil, nil, err
	}
	var fields map[string]json.RawMessage
	hasMask := json.Unmarshal(text, &fields) == nil && json.Unmarshal(fields["mask"], &masked) == nil && masked != nil
	if hasMask {
		delete(fields, "mask")
		text, _ = json.Marshal(fields) // they were valid before
	}
	if json.Unmarshal(text, &values) != nil {
		return nil, nil, words.ErrorAt(l.Col(1), "", `invalid file of secrets; write a JSON object of strings, such as {"token": "abc"}`)
	}
	if !hasMask {
		masked = values
	}
	return values, masked, nil
}

func (p *parser) isSecret(name string) bool {
	_, ok := p.suite.Program.Secrets[name]
	return ok
}

// checkNoSecretInURL rejects a secret in the URL of a request, because errors quote the URL.
func (p *parser) checkNoSecretInURL(request words.Line) error {
	for name := range p.suite.Program.Secrets {
		if strings.Contains(request.After(1).First(), words.Variable(name)) {
			return words.ErrorAt(request.Col(1), "", "a URL cannot have a secret, because errors show it; use a header or the body")
		}
	}
	return nil
}
