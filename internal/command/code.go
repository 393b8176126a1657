package command

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strings"
	"sync"

	"peerlab.example/peerlab/app"
)

// This file handles commands whose argument is Go code, such as: eval db.Get("k").
//
// Go has its own quotes, so the lexer must know where code begins. It returns all the code as one
// word with Word.Code set, and the parser accepts only such a word as code. This prevents
// injection: words that were put together from variables never run as code.

// CodeExtent says how much of a line is Go code.
type CodeExtent int

// The extents of code.
const (
	NoCode   CodeExtent = iota
	CodeWord            // up to the first blank outside brackets
	CodeRest            // the rest of the command
)

// Syntax says whether code follows the first words of a command. A nil Syntax finds no code.
type Syntax func(before []Word) CodeExtent

// TakesCode reports whether the argument of a command is Go code. spec may be nil.
func TakesCode(spec *app.Spec) bool {
	return spec != nil && len(spec.Params) == 1 && spec.Params[0].Kind == app.Code
}

// CodeFollows reports whether the word after these words would begin code. It also looks into a
// command whose last argument is another command.
func (t *Table) CodeFollows(words []Word) bool {
	if !t.hasCode {
		return false
	}
	spec, nameWords := t.Find(words)
	if spec == nil {
		return false
	}
	if TakesCode(spec) {
		return nameWords == len(words)
	}
	if last := len(spec.Params) - 1; last < 0 || spec.Params[last].Kind != app.Line {
		return false
	}
	_, next := assignArguments(spec, words[nameWords:])
	innerCommand := next.wordsSoFar
	return t.CodeFollows(innerCommand)
}

// Syntax returns the Syntax for lines of the form "COMMAND" or "NAME = COMMAND", which stores the
// result in a variable. It is nil if no command takes code.
func (t *Table) Syntax() Syntax {
	if t == nil || !t.hasCode {
		return nil
	}
	return func(before []Word) CodeExtent {
		isAssignment := len(before) > 2 && before[1].Raw == "="
		if t.CodeFollows(before) || isAssignment && t.CodeFollows(before[2:]) {
			return CodeRest
		}
		return NoCode
	}
}

// SplitWord splits a whole command that a suite has written as one quoted word. If values of
// variables were inserted into that word, no part of it counts as code.
func (t *Table) SplitWord(w Word) ([]Word, error) {
	if w.Bound {
		return Split(w.Text)
	}
	return t.Syntax().Split(w.Text)
}

// HasCode reports whether one of the commands in a text has code.
func (s Syntax) HasCode(text string) bool {
	if s == nil {
		return false
	}
	words, _ := (&lexer{line: text, syntax: s, comments: true, commands: true}).split()
	return slices.ContainsFunc(words, func(w Word) bool { return w.Code })
}

// CodeAtEnd returns the offset of the code with which an unfinished line ends, and the words before it.
func (s Syntax) CodeAtEnd(line string) (before []Word, start int, found bool) {
	if s == nil {
		return nil, 0, false
	}
	words, _ := s.Split(line + "x") // the code may be empty so far
	if n := len(words) - 1; n > 0 && words[n].Code {
		return words[:n], words[n].Col - 1, true
	}
	return nil, 0, false
}

// literalOrComment matches a string, a rune or a comment of Go, even if it is not closed.
var literalOrComment = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:"(?:\\.|[^"\n])*"?|'(?:\\.|[^'\n])*'?|//.*|(?s:/\*.*?(?:\*/|$))|` + "`[^`]*`?)")
})

// outsideLiterals yields the offset of each byte outside strings, runes and comments, and how many
// brackets are open after it.
func outsideLiterals(code string) iter.Seq2[int, int] {
	return func(yield func(at, depth int) bool) {
		for at, depth := 0, 0; at < len(code); at++ {
			switch code[at] {
			case '(', '[', '{':
				depth++
			case ')', ']', '}':
				depth--
			case '"', '\'', '`', '/':
				if text := literalOrComment().FindString(code[at:]); text != "" {
					at += len(text) - 1
					continue
				}
			}
			if !yield(at, depth) {
				return
			}
		}
	}
}

// EndsInComparison reports whether the last statement of code is a comparison, such as n == 3.
// alone reports whether the code has only one statement.
func EndsInComparison(code string) (compares, alone bool) {
	code = strings.TrimRight(code, "; ")
	var outer []byte // the code outside brackets and strings
	for at, depth := range outsideLiterals(code) {
		if depth == 0 {
			outer = append(outer, code[at])
		}
	}
	start := strings.LastIndexByte(string(outer), ';') + 1
	// Remove arrows and shifts, and reduce the comparisons with = to <. Any = that remains is an
	// assignment.
	simplifier := strings.NewReplacer(
		"<-", "", "<<", "", ">>", "",
		"==", "<", "!=", "<", "<=", "<", ">=", "<",
	)
	last := simplifier.Replace(string(outer[start:]))
	assigns := strings.Contains(last, "=")
	endsInBlock := strings.HasSuffix(code, "}")
	compares = strings.ContainsAny(last, "<>") && !assigns && !endsInBlock
	return compares, start == 0
}

// code reads the Go code after the name of a command, as one word. It stops at a # comment or a
// trailing &. Outside brackets, it also stops at a blank if the extent is CodeWord, and at the next
// command. That begins after a newline, or after a ; and the same name. Any other ; is Go's own.
func (l *lexer) code(extent CodeExtent, name string) Word {
	code := l.line[l.pos:]
	inBrackets := false
	for at, depth := range outsideLiterals(code) {
		c, after := code[at], code[at+1:]
		blank := c == ' ' || c == '\t'
		separator := c == '\n' || c == ';' && strings.HasPrefix(strings.TrimLeft(after, " "), name+" ")
		inBrackets = depth > 0
		atLineEnd := blank && l.comments && endsStep(after)
		atWordEnd := blank && extent == CodeWord
		atNextCommand := separator && l.commands
		if atLineEnd || !inBrackets && (atWordEnd || atNextCommand) {
			code = code[:at]
			break
		}
	}
	first, _, _ := strings.Cut(code, "\n")
	// The code continues on the next line only if it has opened a block. Other open brackets are
	// mistakes.
	l.unclosed = inBrackets && strings.HasSuffix(strings.TrimSpace(first), "{")
	code = strings.TrimRightFunc(code, isBlank)
	w := Word{Text: code, Raw: code, Col: l.pos + 1, Quoted: true, Code: true}
	l.pos += len(code)
	return w
}

// endsStep reports whether the rest of a line is empty, a # comment, a & (which runs the command in
// the background), or a & and a comment.
func endsStep(rest string) bool {
	if after, background := strings.CutPrefix(rest, "&"); background {
		rest = strings.TrimSpace(after)
	}
	return rest == "" || rest[0] == '#'
}

// ExpandCode replaces $NAME and ${NAME} outside the strings and comments of code. literal must return
// a string literal of Go, so that a value stays data.
func ExpandCode(w Word, literal Lookup) (string, error) {
	indent := strings.Repeat(" ", w.Col-1) // so that an error has its column in the whole line
	l := lexer{line: indent + w.Raw, pos: len(indent), lookup: literal}
	for at := range outsideLiterals(l.line) {
		if l.line[at] != '$' {
			continue
		}
		l.text.WriteString(l.line[l.pos:at])
		l.pos = at
		if err := l.variable(); err != nil {
			return "", err
		}
	}
	return l.text.String() + l.line[l.pos:], nil
}

// IndirectCode returns the error for code that comes from variables.
func IndirectCode(col int) error {
	return &UsageError{Col: col, Msg: "Go code must follow the name of its command, and neither can come from a variable"}
}

// codeError is an error at a position in code.
type codeError interface {
	error
	// Offset is in bytes from the start of the code.
	Offset() int
	// Excerpt returns two lines: the code, and a caret.
	Excerpt() string
}

// codeFailure is an error of running code that says whether the code was wrong or a function
// panicked.
type codeFailure interface {
	error
	// Mistake reports whether the code itself is wrong, as with an unknown name.
	Mistake() bool
	// Recovered returns the panic of a function that the code has called. Without one, stack is nil.
	Recovered() (value any, stack []byte)
}

// panicIn returns the panic that err describes, or nil. An interpreter recovers from the panics of
// the functions that code calls, and returns them as errors.
func panicIn(err error) *PanicError {
	code, ok := err.(codeFailure) //nolint:errorlint // a wrapped one comes from an inner command, and was reported
	if !ok {
		return nil
	}
	if value, stack := code.Recovered(); stack != nil {
		return &PanicError{Value: value, Stack: stack, inCode: code}
	}
	return nil
}

// takeCode checks and stores an argument of the kind app.Code.
func (p *parser) takeCode(a argument) error {
	w := a.words[0]
	switch {
	case !w.Code:
		return IndirectCode(w.Col)
	case len(a.words) > 1:
		return &UsageError{Col: a.words[1].Col, Msg: "the code ends at the first blank here; put it in parentheses"}
	case a.param.Check != nil && !w.Open:
		if err := a.param.Check(w.Text); err != nil {
			if at, ok := errors.AsType[codeError](err); ok && w.Text == w.Raw {
				w.Col += at.Offset()
			}
			return &UsageError{Col: w.Col, Msg: err.Error(), Cause: err}
		}
	}
	p.values[a.param.Name], p.set[a.param.Name] = []string{w.Text}, true
	return nil
}

// completeCode completes the code that begins at the offset from.
func (t *Table) completeCode(spec *app.Spec, line string, from int) ([]app.Suggestion, int) {
	if !TakesCode(spec) || spec.Params[0].CompleteCode == nil {
		return nil, len(line)
	}
	var start int // valid only if there are offers, because runCompleter may give up
	offers := t.runCompleter(spec.Name, func() (offers []app.Suggestion) {
		offers, start = spec.Params[0].CompleteCode(line[from:])
		return offers
	})
	if len(offers) == 0 {
		return nil, len(line)
	}
	return offers, from + start
}

type trustKey struct{}

// WithTrust returns a context whose commands may run code. It is for the coordinator that has started
// the peer, and so can run any program there anyway.
func WithTrust(ctx context.Context) context.Context { return context.WithValue(ctx, trustKey{}, true) }

// guardCode returns an error if a command takes code, and the caller must not run any.
func (x *Executor) guardCode(ctx context.Context, spec *app.Spec, env *app.Env) error {
	if !TakesCode(spec) || !env.Remote || x.AllowCode || ctx.Value(trustKey{}) != nil {
		return nil
	}
	return app.NoEffect(fmt.Errorf("remote callers cannot use %s, because it is as powerful as a shell; "+
		"to allow it, start the peer with --allow-shell", spec.Name))
}
