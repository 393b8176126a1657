package suite

import (
	"cmp"
	"errors"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// Capture is "NAME = WHO COMMAND … [json PATH]". It sets a variable to the result of a command.
type Capture struct {
	Assignment
	Command
}

// Assignment says which variable gets which part of a command's result.
type Assignment struct {
	Variable string
	// Path is zero for the whole result.
	Path words.Value[expect.Path]
}

// capture parses "[retry] WHO COMMAND … [json PATH]", which sets the named variable.
func (p *parser) capture(name string, l words.Line) (any, error) {
	to, sent := Assignment{Variable: name}, commandOf(l)
	if l.Is(0, "retry") {
		sent = commandOf(l.After(1))
	}
	rest, path, err := expect.CutJSONPath(sent)
	hasPath, pathAt := len(rest.Words) < len(sent.Words), len(l.Words)-2
	switch {
	case hasPath && p.readsJSON(l):
		to.Path = path
		a, errCommand := p.captureFrom(to, l.Part(0, pathAt))
		return a, cmp.Or(errCommand, err)
	case hasPath && err == nil:
		const text = `%q is passed to the command; to select that field, begin the suite with %q; otherwise, quote "json"`
		warning := words.ErrorAt(l.Col(pathAt), "", text, l.After(pathAt).Unquoted(), Edition)
		p.note(l, text, l.After(pathAt).Unquoted(), Edition)
		a, err := p.captureFrom(to, l)
		if m, ok := errors.AsType[*words.Mistake](err); ok && m.Col == l.Col(pathAt) { // the command rejects the words
			err = warning
		}
		return a, err
	}
	return p.captureFrom(to, l)
}

// captureFrom parses "[retry] WHO COMMAND …".
func (p *parser) captureFrom(to Assignment, l words.Line) (any, error) {
	if l.Is(0, "retry") {
		p.step.Kind = record.RetryStep
		for i := range l.Words {
			if l.Is(i, "json") && l.Is(i+2, "until") {
				return nil, words.ErrorAt(l.Col(i), "", `"json PATH" must end the line; move it after the predicate`)
			}
		}
		a, err := p.parseAs(kinds["retry"], p.joinUnits(l, "retry"))
		if r, ok := a.(*Retry); ok {
			r.Assignment = to
		}
		return a, err
	}
	a, err := p.command(l)
	if c, ok := a.(*Command); ok && err == nil {
		return &Capture{Assignment: to, Command: *c}, nil
	}
	return nil, cmp.Or(err, words.ErrorAt(l.Col(0), "", "cannot assign the result of a script or a filter; use a single command"))
}
