package prompt

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// This file matches typed words against forms, for completion. A form is a syntax line as in the
// manual, such as "[!] WHO [within D] COMMAND". Words in capitals are placeholders, and parts in
// brackets are optional.

// optionalPattern matches the innermost optional part of a form.
var optionalPattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(^| )\[([^\[\]]+)\]`) })

// placeholderForms returns the forms that a placeholder stands for, or nil.
func placeholderForms(placeholder string) (forms []string) {
	switch placeholder {
	case "RULE":
		// Only in a rule does VALUE stand for further forms. Rename it to AGREED, which is below.
		forms = phrase.Each(suite.RuleForms(), func(form string) string { return strings.Replace(form, "VALUE", "AGREED", 1) })
	case "CONDITION":
		forms = []string{"PREDICATE", "answer COMMAND"}
	case "AGREED":
		forms = []string{"COMMAND", "metric METRIC", "event KIND"}
	case "PREDICATE":
		forms = expect.Forms()
	}
	return forms
}

// expandForm returns all variants of a form: with and without each optional part, and with each
// placeholder replaced by its placeholderForms.
func expandForm(form string) (out []string) {
	if at := optionalPattern().FindStringSubmatchIndex(form); at != nil {
		before, after := form[:at[0]], form[at[1]:]
		space, optional := form[at[2]:at[3]], form[at[4]:at[5]]
		return append(expandForm(before+after), expandForm(before+space+optional+after)...)
	}
	for part := range strings.FieldsSeq(form) {
		for _, choice := range placeholderForms(part) {
			out = append(out, expandForm(strings.Replace(form, part, choice, 1))...)
		}
		if out != nil {
			return out
		}
	}
	return []string{form}
}

// literalPattern matches the parts of a form that are typed as they are, such as "partition" and
// "full|ok", or punctuation.
var literalPattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^((--)?[a-z]+(\|[a-z]+)*|[^\w$"/…]+)$`) })

// nextPart returns the part of a form that the next word must match, or "" if the typed words do
// not match the form. before is the number of typed words that precede that part. The placeholders
// COMMAND and LINKS take all remaining words.
func (c completer) nextPart(form, typed []string) (part string, before int) {
	for i, part := range form {
		if part == "COMMAND" || part == "LINKS" || i == len(typed) {
			return part, i
		}
		if !c.fitsPart(typed[i], part) {
			return "", 0
		}
		// A line that begins with a peer matches only the forms that begin with one.
		if i == 0 && part != "WHO" && c.declares(typed[i]) {
			return "", 0
		}
	}
	return "", 0
}

// fitsPart reports whether a typed word can stand for one part of a form.
func (c completer) fitsPart(word, part string) bool {
	switch {
	case literalPattern().MatchString(part):
		return slices.Contains(strings.Split(part, "|"), word)
	case part == "WHO":
		reserved := slices.Contains(c.Keywords, word) || beginsCount(word)
		return !reserved || c.declares(word)
	case part == "$NAME":
		return word[0] == '$'
	case part == "N":
		return isDigit(word[0]) || word[0] == '$'
	}
	return true
}

// declares reports whether the suite has a peer or a group with this name.
func (c completer) declares(name string) bool { return c.Names.Peer(name) || c.Names.Group(name) }

// beginsCount reports whether a word begins a count of peers, as in "2 of" or "at least 2 of".
func beginsCount(word string) bool { return word == "at" || isDigit(word[0]) }

func isDigit(b byte) bool { return '0' <= b && b <= '9' }

// withOptions expands the placeholder OPTIONS, which stands for named options in any order. A form
// that ends with it becomes one form for each option that can follow the typed words.
func withOptions(forms []suite.Form, typed []string) (out []suite.Form) {
	line := words.Line{Words: phrase.Each(typed, func(word string) command.Word { return command.Word{Text: word} })}
	for _, f := range forms {
		head, _, found := strings.Cut(f.Line, "OPTIONS")
		head = strings.TrimSuffix(head, "[")
		out = append(out, suite.Form{Line: head, Meaning: f.Meaning})
		if !found {
			continue
		}
		// Append each option that was already typed to head, and offer only the unused ones after
		// it. With the options A and B, and A typed, "X OPTIONS" adds "X A", "X B" and "X A B".
		unused := slices.Clone(f.Options)
		for i := range len(typed) + 1 {
			used, length := f.Options.First(line.After(i))
			beginsOption, atEnd := length != 0, i == len(typed)
			if !beginsOption && !atEnd {
				continue
			}
			for _, o := range unused {
				out = append(out, suite.Form{Line: head + o.Form, Meaning: strings.ReplaceAll(o.Meaning, "`", "")})
			}
			head += used.Form + " "
			unused = slices.DeleteFunc(unused, func(o words.Option) bool { return o == used })
		}
	}
	return out
}
