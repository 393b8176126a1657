package command

import (
	"strings"
	"unicode"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// SplitCommands splits a text at each ; and line end outside quotes. After a syntax error, the rest
// of the text belongs to the last command.
func (s Syntax) SplitCommands(text string) []string {
	l := lexer{line: text, syntax: s, commands: true}
	_, _ = l.split()
	var out []string
	start := 0
	for _, end := range l.ends {
		out = append(out, text[start:end])
		start = end + 1
	}
	return append(out, text[start:])
}

// Quote returns s with quotes where necessary, so that Split and SplitVars read it as one word. It
// removes control characters except line ends and tabs, because lines must not contain them.
func Quote(s string) string {
	special := func(r rune) bool {
		return isBlank(r) || unicode.IsControl(r) || closing[r] != "" || strings.ContainsRune(";$\ufffd", r)
	}
	likeFlagOrComment := strings.HasPrefix(s, "-") || strings.HasPrefix(s, "#")
	if s != "" && !likeFlagOrComment && !strings.ContainsFunc(s, special) {
		return s
	}
	s = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\n' && r != '\t' {
			return -1
		}
		return r
	}, strings.ToValidUTF8(s, "\ufffd"))
	escaper := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "$", `\$`, "\n", `\n`, "\t", `\t`)
	return `"` + escaper.Replace(s) + `"`
}

// Join returns a line that Split reads as the same words. Their columns may differ.
func Join(words []Word) string { return strings.Join(phrase.Each(words, join), " ") }

// join returns one word with the quotes that it needs. A quoted word is never a flag, so in
// --name=VALUE only the value is quoted.
func join(w Word) string {
	if w.Code {
		return w.Text
	}
	end := strings.IndexAny(w.Text, "=~") + 1 // a quote can begin here
	if end == 0 {
		end = len(w.Text)
	}
	flag, value := w.Text[:end], w.Text[end:]
	looksLikeFlag := !w.Quoted && strings.HasPrefix(flag, "-") && !strings.ContainsFunc(flag, unicode.IsSpace)
	if !looksLikeFlag {
		return Quote(w.Text)
	}
	if value == "" {
		return flag
	}
	return flag + Quote(value)
}

// source returns the words as typed, with the blanks between them.
func source(words []Word) string {
	var b strings.Builder
	for i, w := range words {
		if i > 0 {
			before := words[i-1]
			blanks := w.Col - before.Col - len(before.Raw)
			if blanks < 0 { // the word before comes from the value of a variable, which is longer than its name
				blanks = 1
			}
			b.WriteString(strings.Repeat(" ", blanks))
		}
		b.WriteString(w.Raw)
	}
	return b.String()
}
