package suite

import (
	"slices"
	"strings"
	"unicode"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// Some commands take Go code, as in "alice eval len(queue)". The lexer must not split such code as
// it splits other words, so this file tells it where in a line the code is.

// Syntax says where the lines of the suite have Go code.
func (s *Suite) Syntax() command.Syntax {
	if s.parser == nil { // it does not come from Parse
		return nil
	}
	return s.parser.syntax()
}

func (p *parser) syntax() command.Syntax {
	if p.Table.Syntax() == nil {
		return nil
	}
	return p.codeAfter
}

// codeAfter reports whether Go code follows the words before, and how far it extends. In a command
// step, code takes the rest of the line. In a check, it is one word, because a comparison may
// follow.
func (p *parser) codeAfter(before []command.Word) command.CodeExtent {
	l := words.Line{Words: before}
	for len(l.Words) > 0 && strings.HasPrefix(l.Words[0].Raw, "[") {
		l = l.After(1)
	}
	// name is the index at which the command's name begins. The name has one or two words.
	name := len(l.Words) - 1
	if name > 1 && p.Table.CodeFollows(l.Words[name-1:]) {
		name--
	}
	if name < 1 || !p.Table.CodeFollows(l.Words[name:]) {
		return command.NoCode
	}
	l = l.Part(0, name)
	switch k := p.kindOf(l.First()); {
	case l.Is(1, "=") && l.Is(2, "retry"):
		return command.CodeWord
	case l.Is(1, "="):
		l = l.After(2)
	case l.Is(0, "!"), l.Is(0, "?"):
		l = l.After(1)
	case k == nil || p.declares(l.First()):
	case k.program, l.Is(0, "section"), l.Is(0, "expect") && slices.ContainsFunc(l.Words, isComparing):
		return command.NoCode
	default:
		return command.CodeWord
	}
	// In a command step, only the peers and a timeout precede the name.
	_, rest := words.CutPeers(l)
	if len(rest.Words) == 0 || (rest.Is(0, "within") || p.beginsWithFor(rest)) && p.commandName(rest.After(2)) == "" {
		return command.CodeRest
	}
	return command.NoCode
}

// checkValueAfterCode rejects a check such as "answer eval err != nil". It reads as Go, but compares
// the result with the text "nil", and so would always pass.
func checkValueAfterCode(l words.Line) error {
	for i, w := range l.Words {
		if !w.Code || i+2 >= len(l.Words) {
			continue
		}
		op, value := l.Words[i+1].Raw, l.Words[i+2].Raw
		isName := strings.IndexFunc(value, unicode.IsLetter) == 0 && !slices.Contains([]string{"true", "false", "null"}, value)
		switch {
		case op == "==":
			return words.ErrorAt(l.Col(i+1), "", "== is outside the Go expression; write =, or: (%s == %s) = true", w.Raw, value)
		case op == "!=" && isName:
			return words.ErrorAt(l.Col(i+2), "", "%s is outside the Go expression; put it in quotes if it is text, or write: (%s != %s) = true",
				value, w.Raw, value)
		}
	}
	return nil
}
