package compose

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// An argument or a value in the environment is public only if a Compose file spells it out in that
// place. Any other goes into the private directory, and its line gets a variable. So a mistake in
// this file tends to hide a public value, and not to show a secret.
//
// Users' suites rely on the names of these variables, which are numbered. So each value that is not
// an obvious literal takes a name, and that name is a param if the value is a literal after all.

// secretsFile is in the private directory.
const secretsFile = "secrets.json"

// maxWord is the longest value that goes into a line, because the parser limits their length.
const maxWord = 4 << 10

// writtenProject is the project before Compose has filled in variables and env_file. With the zero
// value, everything is a secret.
type writtenProject struct {
	Services, Secrets, Configs map[string]object
	source                     string // the text of the files that the user has named
	mentioned                  string // the same, with the files that they include or extend
}

func (w *writtenProject) decode(text, source []byte) error {
	w.source = string(source)
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber() // keeps the spelling of numbers
	return decoder.Decode(w)
}

// setting returns what the file says at a path of keys in a service, or nil.
func (w *writtenProject) setting(s *service, path ...string) any {
	return field(w.Services[s.name], path...)
}

// variable returns what the files say about a variable in the environment of a service, or nil.
// isMerged is set if the named files do not have it in that form, as after an override.
func (w *writtenProject) variable(s *service, name string) (setting any, isMerged bool) {
	list, _ := w.setting(s, "environment").([]any)
	for _, item := range list {
		entry := fmt.Sprint(item)
		if value, ok := strings.CutPrefix(entry, name+"="); ok && !w.mayBeCompleted(name, value) {
			return value, !strings.Contains(w.source, entry)
		}
	}
	return w.setting(s, "environment", name), false
}

// mayBeCompleted reports whether an entry may be a bare NAME in an included file. Compose completes
// that from .env even with --no-interpolate.
func (w *writtenProject) mayBeCompleted(name, value string) bool {
	text := bareWords(w.source + "\n" + w.mentioned)
	has := func(entry string) bool { return strings.Contains(text, strings.TrimSpace(bareWords(entry))) }
	return regexp.MustCompile(`\binclude *:`).MatchString(text) && !has(name+"="+value) && !has(name+": "+value)
}

// No argument can have a NUL, so these marks match none.
const (
	markUnknown = "\x00?"
	markDollar  = "\x00!"
)

// literalText returns the text of a setting with the defaults of its variables. A variable without
// a default becomes markUnknown. isConstant is set if the setting exists, and has no variables.
func literalText(setting any) (text string, isConstant bool) {
	switch v := setting.(type) {
	case nil:
		return "", false
	case []any:
		text = fmt.Sprintln(v...)
	default:
		text = fmt.Sprint(v)
	}
	text = strings.ReplaceAll(text, "$$", markDollar)
	isConstant = !strings.Contains(text, "$")
	text = regexp.MustCompile(`\$\{\w+:?-([^${}]*)\}`).ReplaceAllString(text, "$1")
	text = regexp.MustCompile(`\$(\w+|\{[^}]*\})`).ReplaceAllString(text, markUnknown)
	return strings.ReplaceAll(text, markDollar, "$"), isConstant
}

// envValue returns the word for the value of a variable in the environment.
func (b *block) envValue(name, value string) string {
	setting, isMerged := b.written.variable(b.service, name)
	literal, _ := literalText(setting)
	if value != literal {
		b.maskVariables(name, value, setting)
	}
	return b.word(name, value, value == literal, !isMerged)
}

// arguments returns the words for a command, which the service has at a path of keys.
func (b *block) arguments(args []string, path ...string) []string {
	setting := b.written.setting(b.service, path...)
	literal, isConstant := literalText(setting)
	resolved := strings.Join(args, " ")
	return phrase.Each(args, func(arg string) string {
		// Count, because a password can equal another argument, such as the user's name.
		isObvious := isConstant || strings.Count(resolved, arg) <= strings.Count(literal, arg)
		count := func(text string) int { return strings.Count(bareWords(text), bareWords(arg)) }
		isLiteral := isObvious || count(resolved) <= count(literal)
		if !isLiteral {
			b.maskVariables(path[0], arg, setting)
		}
		return b.word(path[0], arg, isLiteral, isObvious)
	})
}

// word returns an obvious literal with quotes, or else a variable named after the service and the
// label. A literal that no line can hold is private too, but is not masked.
func (b *block) word(label, value string, isLiteral, isObvious bool) string {
	isUnquotable := func(r rune) bool { return unicode.IsControl(r) && r != '\n' && r != '\t' }
	isPublic := isLiteral && len(value) <= maxWord && !strings.ContainsFunc(value, isUnquotable)
	if value == "" || isPublic && isObvious {
		return quote(value)
	}
	name := freeName(b.service.peers[0]+"_"+label, b.secrets, b.params)
	if isPublic {
		b.params[name] = value
	} else {
		b.secrets[name] = value
	}
	return "$" + name
}

// freeName returns a name for a variable, with a number if it is taken.
func freeName(wanted string, taken ...map[string]string) string {
	first := regexp.MustCompile(`\W`).ReplaceAllString(wanted, "_")
	name := first
	for n := 2; slices.ContainsFunc(taken, func(m map[string]string) bool { return m[name] != "" }); n++ {
		name = fmt.Sprintf("%s_%d", first, n)
	}
	return name
}

// addSecretsFile adds the file for the "secrets" line, if it is needed.
func (c *converter) addSecretsFile() {
	if len(c.secrets)+len(c.masked) == 0 {
		return
	}
	file := object{"mask": c.masked}
	for name, value := range c.secrets {
		file[name] = value
	}
	text, _ := json.MarshalIndent(file, "", "  ") // cannot fail for strings
	c.private[secretsFile] = privateFile{0o600, append(text, '\n')}
}

// noteShown tells the user if a name or a path comes from a variable. These cannot be secrets,
// because peerlab needs them before the run, and names them in its results.
func (b *block) noteShown(what, value string, setting any) {
	literal, isConstant := literalText(setting)
	if setting != nil && !isConstant && !strings.Contains(literal, value) {
		b.note("%s comes from a variable, and is not kept secret", what)
	}
}

// quote returns a word that a suite reads as this text, and never as a keyword or an operator.
func quote(text string) string {
	if regexp.MustCompile(`^[\w/.:,@+-][\w/.:,@+=-]*$`).MatchString(text) && text != "within" && text != "every" {
		return text
	}
	return `"` + strings.TrimPrefix(command.Quote(" "+text), `" `) // the space forces quotes
}
