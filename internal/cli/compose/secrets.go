package compose

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"unicode"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// The value of a variable or an argument is public only if the Compose file itself spells it out
// in that place. All others are secrets, whatever their names are. So a mistake in this file tends
// to hide a public value, and not to show a secret.

// secretsFile is in the private directory.
const secretsFile = "secrets.json"

// maxWord is the longest value that goes into a line, because the parser limits their length.
const maxWord = 4 << 10

// writtenProject is the project before Compose has filled in variables and env_file. With the zero
// value, everything is a secret.
type writtenProject struct {
	Services map[string]object
	source   string // the text of the files that the user has named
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

// variable returns what the file says about a variable in the environment of a service, or nil.
func (w *writtenProject) variable(s *service, name string) any {
	list, _ := w.setting(s, "environment").([]any)
	for _, item := range list {
		entry := fmt.Sprint(item)
		// In an included file, Compose completes a bare NAME from .env even with --no-interpolate.
		// So trust only the entries that the source has too.
		if value, ok := strings.CutPrefix(entry, name+"="); ok && strings.Contains(w.source, entry) {
			return value
		}
	}
	return w.setting(s, "environment", name)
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
	literal, _ := literalText(b.written.variable(b.service, name))
	return b.word(value, value == literal, name)
}

// arguments returns the words for a command, which the service has at a path of keys.
func (b *block) arguments(args []string, path ...string) []string {
	literal, isConstant := literalText(b.written.setting(b.service, path...))
	resolved := strings.Join(args, " ")
	return phrase.Each(args, func(arg string) string {
		// Count, because a password can equal another argument, such as the user's name.
		isPublic := isConstant || strings.Count(resolved, arg) <= strings.Count(literal, arg)
		return b.word(arg, isPublic, path[0])
	})
}

// word returns a public value with quotes, or else the variable of a new secret, which it names after
// the service and the label. A value that no line can hold also becomes a secret.
func (b *block) word(value string, isPublic bool, label string) string {
	isUnquotable := func(r rune) bool { return unicode.IsControl(r) && r != '\n' && r != '\t' }
	if value == "" || isPublic && len(value) <= maxWord && !strings.ContainsFunc(value, isUnquotable) {
		return quote(value)
	}
	first := regexp.MustCompile(`\W`).ReplaceAllString(b.service.peers[0]+"_"+label, "_")
	name := first
	for n := 2; b.secrets[name] != ""; n++ {
		name = fmt.Sprintf("%s_%d", first, n)
	}
	b.secrets[name] = value
	return "$" + name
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
