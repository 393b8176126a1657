package console

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// This file parses one statement of a console: "COMMAND", "COMMAND > FILE", "COMMAND | PROGRAM",
// "NAME = COMMAND" or "NAME = VALUE". It removes the assignment and the redirection, and replaces
// variables. The engine, which runs commands here or at a remote peer, gets only the plain command.

// statement is a parsed line: a command or a value, and where its result goes.
type statement struct {
	line   string // for the engine; empty if the statement only sets a value
	target resultTarget
	value  command.Variable // what to set the variable to
	// meantCommand is the command that the value of an assignment may be a misspelling of, or "".
	meantCommand string
	// columns maps the columns of line to columns of the typed line, for errors. It is empty if
	// they are equal.
	columns []columnMapping
}

// columnMapping says that the word at column now, after expansion, was typed at column typed.
type columnMapping struct{ now, typed int }

// column converts a column of line to a column of the typed line.
func (st *statement) column(now int) int {
	for _, m := range slices.Backward(st.columns) {
		if now >= m.now {
			return m.typed
		}
	}
	return now
}

// parseAliased expands the alias in a line, and parses the result. It returns nil for an empty
// line.
func (s *Session) parseAliased(line string) (*statement, error) {
	aliased, err := s.expandAlias(line)
	if err != nil {
		return nil, err
	}
	st, err := s.parse(aliased)
	if aliased != line && st != nil {
		st.columns = []columnMapping{{}} // maps all columns to 0: after an alias, errors have none
	}
	return st, err
}

func (s *Session) parse(line string) (*statement, error) {
	words, err := s.syntax().Split(line)
	if err != nil || len(words) == 0 {
		return nil, err
	}
	st, p := &statement{}, s.splitStatement(words)
	if p.variable != "" {
		st.target = resultTarget{kind: toVariable, what: p.variable}
		if len(p.words) == 0 {
			return nil, &command.UsageError{Col: len(line) + 1, Msg: "a command or a value is missing after " + p.variable + " ="}
		}
		// A single word that is quoted, or is no command, is a value.
		if len(p.words) == 1 && len(p.redirect) == 0 && (!p.known || p.words[0].Quoted) {
			words, err = s.splitVars(line)
			if err != nil {
				return nil, err
			}
			value := words[2] // after NAME and =
			st.value = command.Variable{Text: value.Text, Exact: value.Exact}
			if !value.Quoted && !strings.Contains(value.Raw, "$") {
				st.meantCommand = s.Engine.Commands().Near(st.value.Text)
			}
			return st, nil
		}
	}
	if len(p.redirect) > 0 {
		if err := s.redirect(st, line, p.redirect); err != nil {
			return nil, err
		}
	}
	return st, s.expand(st, line, p)
}

// statementParts has the parts of a statement: [NAME =] COMMAND [> FILE].
type statementParts struct {
	variable string         // the NAME of an assignment
	words    []command.Word // the command or the value
	redirect []command.Word // the |, > or >> after the command, and the words after it
	// Some commands take the rest of the line as text, in which | and > are not special. textStart
	// is the index in words where that text begins, or len(words). textKind is its kind, or "".
	// known is set if words begin with a command that exists.
	textStart int
	textKind  app.Kind
	known     bool
}

// splitStatement separates the assignment and the redirection from the command. In free text, such
// as a message, | and > are part of the text.
func (s *Session) splitStatement(words []command.Word) statementParts {
	table := s.Engine.Commands()
	p := statementParts{words: words}
	p.textStart, p.textKind, p.known = table.FindFreeText(words)
	textAfterName := p.known && p.textStart == 1 // in "say = x", the = is part of the text
	if len(words) > 1 && words[1].Raw == "=" && command.IsName(words[0].Raw) && !textAfterName {
		p.variable, p.words = words[0].Raw, words[2:]
		p.textStart, p.textKind, p.known = table.FindFreeText(p.words)
	}
	for i := 1; i < p.textStart; i++ {
		if slices.Contains([]string{"|", ">", ">>"}, p.words[i].Raw) {
			p.words, p.redirect = p.words[:i], p.words[i:]
			p.textStart, p.textKind = i, "" // the command ends before any free text
			break
		}
	}
	return p
}

// redirect sets st.target from the words of a redirection, which begin with |, > or >>.
func (s *Session) redirect(st *statement, line string, to []command.Word) error {
	sign, at, after := to[0].Raw, to[0].Col, to[1:]
	switch {
	case st.target.kind == toVariable:
		return &command.UsageError{Col: at, Msg: "the result already goes into a variable; put " + sign + " in quotes if it is text"}
	case len(after) == 0 && sign == "|":
		return &command.UsageError{Col: len(line) + 1, Msg: "a shell command is missing after |"}
	case len(after) == 0:
		return &command.UsageError{Col: len(line) + 1, Msg: "a file name is missing after " + sign}
	case sign == "|":
		st.target = resultTarget{kind: toPipe, what: strings.TrimSpace(line[at:])}
		return nil
	case len(after) > 1:
		return &command.UsageError{Col: after[1].Col, Msg: "unexpected " + after[1].Raw + " after the file name; put names with spaces in quotes"}
	}
	indent := strings.Repeat(" ", after[0].Col-1) // so that an error has its column in the whole line
	file, err := s.splitVars(indent + after[0].Raw)
	if err != nil {
		return err
	}
	st.target = resultTarget{kind: toFile, what: file[0].Text, add: sign == ">>"}
	return nil
}

// expand sets st.line to the command with its variables replaced. Text for a shell stays as typed.
// In Go code, a variable becomes a string literal.
func (s *Session) expand(st *statement, line string, p statementParts) error {
	first, last := p.words[0], p.words[len(p.words)-1]
	end := last.Col - 1 + len(last.Raw)
	st.line = strings.Repeat(" ", first.Col-1) + line[first.Col-1:end] // blanks preserve the columns
	// verbatimFrom is the offset where shell text or code begins.
	verbatimFrom := end
	if p.textKind == app.Raw || p.textKind == app.Code {
		verbatimFrom = p.words[p.textStart].Col - 1
	}
	rest := line[verbatimFrom:end]
	if last.Code && p.textKind == app.Code {
		code, err := command.ExpandCode(last, s.lookup(command.Variable.Literal))
		if err != nil {
			return err
		}
		st.line, rest = st.line[:verbatimFrom]+code, code
	}
	if !strings.Contains(st.line[:verbatimFrom], "$") {
		return nil
	}
	words, err := s.splitVars(st.line[:verbatimFrom])
	if err != nil {
		return err
	}
	st.line = ""
	// Rebuild the line. Parameters that ask for it get the unambiguous form of a variable.
	for _, w := range s.Engine.Commands().WithExactArguments(words) {
		st.columns = append(st.columns, columnMapping{now: len(st.line) + 1, typed: w.Col})
		st.line += command.Join([]command.Word{w}) + " "
	}
	st.columns = append(st.columns, columnMapping{now: len(st.line) + 1, typed: verbatimFrom + 1})
	st.line = strings.TrimSpace(st.line + rest)
	// Data must not run as code. So reject a line that has become a command with code only through
	// its variables.
	if _, _, found := s.syntax().CodeAtEnd(st.line); found && !last.Code {
		return command.IndirectCode(first.Col)
	}
	return nil
}

// splitVars splits a line, and replaces its variables. It does so twice, because a variable has the
// text that users see, and may also have an unambiguous one, such as bytes(hex:ff01).
func (s *Session) splitVars(line string) ([]command.Word, error) {
	words, err := command.SplitVars(line, s.lookup(command.Variable.String))
	exact, _ := command.SplitVars(line, s.lookup(command.Variable.ExactText))
	for i, w := range words[:min(len(words), len(exact))] {
		onlyName := command.IsName(strings.Trim(w.Raw, `"${}`)) // $x, "${x}", or a plain word
		words[i].SetExact(exact[i].Text, onlyName)
	}
	return words, err
}

// lookup returns a function that finds a variable, and formats it with spell.
func (s *Session) lookup(spell func(command.Variable) string) command.Lookup {
	return func(name string) (string, error) {
		v, err := s.variable(name)
		return spell(v), err
	}
}

func (s *Session) variable(name string) (v command.Variable, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if v, ok := s.vars[name]; ok {
		return v, nil
	}
	if near := phrase.Nearest(name, slices.Sorted(maps.Keys(s.vars))); near != "" {
		return v, fmt.Errorf("unknown variable $%s; did you mean $%s?", name, near)
	}
	return v, fmt.Errorf("unknown variable $%s; set %s VALUE creates it, and '$%s' is text", name, name, name)
}

func (s *Session) setVariable(name string, value command.Variable) error {
	if _, option := optionValues[name]; option {
		return fmt.Errorf("%s is an option; to change it: set %s VALUE", name, name)
	}
	if !command.IsName(name) {
		return fmt.Errorf("%q cannot be a variable; use letters, digits and _, and no digit first", name)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.vars[name] = value
	return nil
}

// variableText turns a result into the value of a variable: text without quotes, or else JSON.
func variableText(result string) string {
	var text string
	if json.Unmarshal([]byte(result), &text) == nil {
		return text
	}
	return result
}
