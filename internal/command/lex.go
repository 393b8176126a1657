package command

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// This file splits a line into words. Some commands, such as eval, take Go code, which has its own
// quoting rules. A Syntax (see code.go) tells the lexer where such code begins.

// Word is one word of a line.
type Word struct {
	// Text is the word without its quotes, and with variables replaced.
	Text string
	// Exact is the word with the unambiguous form of each variable, such as bytes(hex:ff01) where
	// Text has ff01. It is empty if that makes no difference. The lexer does not set Exact, Open
	// and Bound; the code that substitutes variables does.
	Exact string
	// Raw is the word as typed.
	Raw string
	// Col is the column of the word, in bytes from 1.
	Col int
	// Quoted is set when the word begins with a quote or a variable. Such a word is never a flag.
	Quoted bool
	// Open is set if the word has variables without a value yet, as when a suite is checked before
	// it runs. ParseWords then does not check the word.
	Open bool
	// Bound is set if the word was Open, and the values of its variables have since been inserted.
	Bound bool
	// Code is set for Go code. The lexer leaves its variables to ExpandCode.
	Code bool
}

// Lookup returns the value of a variable. Its error is shown to the user.
type Lookup func(name string) (string, error)

// Split splits a line into words at white space. A quote opens only at the start of a word or right
// after = or ~, so that "it's" needs no quotes. Single quotes keep their text unchanged. In double
// quotes, \" \\ \$ \n and \t are escapes. Quoted text may have several lines. Typographic quotes
// such as “ ” and « » work like straight ones.
func Split(line string) ([]Word, error) { return Syntax(nil).Split(line) }

// Split is like the function Split, but returns Go code as one word. s tells where code begins.
func (s Syntax) Split(line string) ([]Word, error) {
	return (&lexer{line: line, syntax: s}).split()
}

// SplitVars is like Split, and replaces $NAME and ${NAME} by the values of variables, except
// between single quotes. A value with spaces stays one word. If lookup fails, SplitVars returns
// its error as a *UsageError.
func SplitVars(line string, lookup Lookup) ([]Word, error) {
	return (&lexer{line: line, lookup: lookup}).split()
}

// SplitScript is like SplitVars, for scripts and suites: a # at the start of a word begins a
// comment. If lookup is nil, $ has no meaning.
func SplitScript(line string, lookup Lookup) ([]Word, error) {
	return Syntax(nil).SplitScript(line, lookup)
}

// SplitScript is like the function SplitScript, for lines that may have code.
func (s Syntax) SplitScript(line string, lookup Lookup) ([]Word, error) {
	return (&lexer{line: line, syntax: s, comments: true, lookup: lookup}).split()
}

// CutComment returns the line without its comment. If the line has a syntax error, it stays
// unchanged.
func CutComment(line string) string { return Syntax(nil).CutComment(line) }

// CutComment is like the function CutComment, for lines that may have code.
func (s Syntax) CutComment(line string) string {
	l := lexer{line: line, syntax: s, comments: true, commands: s.HasCode(line)}
	if _, err := l.split(); err != nil {
		return line
	}
	return line[:l.pos]
}

// Unfinished reports whether the next line continues this one. It does if a quote is open, or if
// the line ends with an unescaped \.
func (s Syntax) Unfinished(line string) bool {
	if backslashes := len(line) - len(strings.TrimRight(line, `\`)); backslashes%2 == 1 {
		return true
	}
	l := lexer{line: line, syntax: s, commands: s.HasCode(line)}
	_, _ = l.split()
	return l.unclosed
}

type lexer struct {
	line   string
	syntax Syntax
	// comments says whether a # at the start of a word begins a comment.
	comments bool
	commands bool   // whether ; and line ends separate commands
	lookup   Lookup // nil if $ has no meaning

	pos      int             // the offset of the next byte
	text     strings.Builder // the text of the current word
	ends     []int           // the offsets where commands end
	unclosed bool            // whether a quote or a block of code is not closed
}

// split returns the words. It stops at a comment.
func (l *lexer) split() (words []Word, err error) {
	for i, r := range l.line {
		if r == utf8.RuneError && !strings.HasPrefix(l.line[i:], string(r)) {
			return nil, usageErrorAt(i, "this is not valid UTF-8 text")
		}
	}
	first := 0 // the first word of the current command
	for l.pos < len(l.line) {
		r, n := utf8.DecodeRuneInString(l.line[l.pos:])
		if l.commands && (r == ';' || r == '\n') {
			l.ends = append(l.ends, l.pos)
			first = len(words)
		}
		if l.separates(r) {
			l.pos += n
			continue
		}
		if l.comments && r == '#' {
			break
		}
		afterPlainWord := len(words) > first && !words[len(words)-1].Code
		if l.syntax != nil && afterPlainWord {
			// "eval --help" asks for help, and is not code.
			if extent := l.syntax(words[first:]); extent != NoCode && strings.TrimSpace(l.line[l.pos:]) != "--help" {
				commandName := words[len(words)-1].Raw
				words = append(words, l.code(extent, commandName))
				continue
			}
		}
		w, err := l.word()
		if err != nil {
			return nil, err
		}
		words = append(words, w)
	}
	return words, nil
}

// separates reports whether a character separates words.
func (l *lexer) separates(r rune) bool { return isBlank(r) || l.commands && r == ';' }

// isBlank reports whether a character is white space, or invisible and without a width.
func isBlank(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune("\u200b\u2060\ufeff", r) }

// closing maps each opening quote to the quotes that can close it.
var closing = map[rune]string{
	'"': `"`, '“': "”", '„': "“”", '”': "”", '«': "»", '»': "«»", '「': "」", '『': "』", '＂': "＂",
	'\'': "'", '‘': "’", '‚': "‘’", '’': "’", '‹': "›", '›': "‹›",
}

func (l *lexer) word() (Word, error) {
	start := l.pos
	w := Word{Col: start + 1}
	l.text.Reset()
	mayQuote := true // whether a quote can begin here
	inJSONString := false
	for l.pos < len(l.line) {
		at := l.pos
		r, n := utf8.DecodeRuneInString(l.line[at:])
		if l.separates(r) {
			break
		}
		var err error
		closesJSONString := inJSONString && r == '"' && jsonStringEnd.MatchString(l.line[at:]) // as in {"a":"aGk="}
		switch {
		case mayQuote && opensQuote(r, l.line[at:]) && !closesJSONString:
			err = l.quoted()
			w.Quoted = w.Quoted || at == start
			mayQuote = false
		case unicode.IsControl(r):
			err = usageErrorAt(at, "control character %U in the line", r)
		case r == '$' && l.lookup != nil:
			err = l.variable()
			hasName := l.pos > at+len("$")
			w.Quoted = w.Quoted || at == start && hasName
			mayQuote = false
		default:
			l.text.WriteRune(r)
			l.pos += n
			mayQuote = r == '=' || r == '~'
			if r == '"' && l.line[at-1] != '\\' { // a quote at the start of the word never gets here
				inJSONString = !inJSONString && strings.ContainsAny(l.line[at-1:at], "{[:,")
			}
		}
		if err != nil {
			return w, err
		}
	}
	w.Text, w.Raw = l.text.String(), l.line[start:l.pos]
	return w, nil
}

// jsonStringEnd matches a quote with what follows a string in JSON.
var jsonStringEnd = regexp.MustCompile(`^"\s*[,:}\]]`)

// opensQuote reports whether r, the first character of rest, opens a quote. Without a second ’, a ’
// is an apostrophe, as in ’tis.
func opensQuote(r rune, rest string) bool {
	return closing[r] != "" && (r != '’' || strings.Count(rest, "’") > 1)
}

// quoted reads quoted text up to the closing quote.
func (l *lexer) quoted() error {
	start, before := l.pos, l.text.Len()
	quote, n := utf8.DecodeRuneInString(l.line[start:])
	double := !strings.ContainsRune("'‘‚’‹›", quote)
	l.pos += n
	for l.pos < len(l.line) {
		c, n := utf8.DecodeRuneInString(l.line[l.pos:])
		if c == '$' && double && l.lookup != nil {
			if err := l.variable(); err != nil {
				return err
			}
			continue
		}
		l.pos += n
		next, _ := utf8.DecodeRuneInString(l.line[l.pos:])
		isApostrophe := c == '’' && unicode.IsLetter(next) // as in don’t
		isControl := c < ' ' || c == '\x7f'
		switch {
		case strings.ContainsRune(closing[quote], c) && !isApostrophe:
			if text := l.text.String(); quote == '«' || quote == '‹' { // French has blanks inside its quotes
				l.text.Reset()
				l.text.WriteString(text[:before] + strings.TrimSpace(text[before:]))
			}
			return nil
		case c == '\\' && double && l.pos < len(l.line):
			if text, ok := escapes[l.line[l.pos]]; ok {
				l.text.WriteString(text)
				l.pos++
			} else {
				l.text.WriteRune(c)
			}
		case isControl && c != '\t' && c != '\n':
			return usageErrorAt(l.pos-1, "control character %U in the line", c)
		default:
			l.text.WriteRune(c)
		}
	}
	l.unclosed = true
	return usageErrorAt(start, "this %c is never closed", quote)
}

// variable reads $NAME or ${NAME} and appends its value. A $ without a name stays as it is.
func (l *lexer) variable() error {
	start := l.pos
	rest := l.line[start+1:]
	name := variableName.FindString(rest)
	l.pos += len("$") + len(name)
	if braced, ok := strings.CutPrefix(rest, "{"); ok {
		if name, _, ok = strings.Cut(braced, "}"); !ok {
			return usageErrorAt(start, "this ${ is never closed")
		}
		if !IsName(name) {
			return usageErrorAt(start, "%q is not the name of a variable: letters, digits and _", name)
		}
		l.pos += len("{}") + len(name)
	}
	if name == "" {
		l.text.WriteByte('$')
		return nil
	}
	value, err := l.lookup(name)
	if err != nil {
		return &UsageError{Col: start + 1, Msg: err.Error()}
	}
	l.text.WriteString(value)
	return nil
}

func usageErrorAt(at int, format string, args ...any) error {
	return &UsageError{Col: at + 1, Msg: fmt.Sprintf(format, args...)}
}

// variableName matches the name of a variable at the start of a text.
var variableName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*`)

// IsName reports whether s is a valid name of a variable: ASCII letters, digits and _, not
// beginning with a digit.
func IsName(s string) bool { return s != "" && variableName.FindString(s) == s }

// escapes maps the characters that can follow a \ in double quotes to their meaning.
var escapes = map[byte]string{'n': "\n", 't': "\t", '"': `"`, '\\': `\`, '$': "$"}
