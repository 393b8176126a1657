package command

import (
	"strings"

	"peerlab.example/peerlab/app"
)

// This file matches the words of a command line to the flags and positional parameters that the
// command declares. It does not check the values. The parser uses the result, and so does
// completion, which also needs to know what may come next.

// argument is a flag with its value, or a value of a parameter.
type argument struct {
	// words are the flag and its value, or the words of the value.
	words []Word
	flag  bool
	// param describes the value. It is nil for an unknown flag, and for words beyond the last
	// parameter.
	param *app.Param
	// value is nil if the value of a flag is missing.
	value *Word
}

// nextArgument describes what can follow the arguments that a line has so far.
type nextArgument struct {
	param  *app.Param // describes the next value; nil if only flags are possible
	before []string   // the values of the earlier parameters, one for each
	// wordsSoFar has the words that param has got so far, if it takes several.
	wordsSoFar []Word
	flags      bool // whether a flag is possible
}

// assignArguments assigns the words after the name of a command to its flags and parameters. It
// also returns what can follow them.
func assignArguments(spec *app.Spec, words []Word) (out []argument, next nextArgument) {
	for {
		next.param, next.flags = nil, true
		if n := len(next.before); n < len(spec.Params) {
			next.param = &spec.Params[n]
			// Once the rest of the line is text, a word such as --x is text too.
			flagMayPrecede := len(next.wordsSoFar) == 0 && len(spec.Flags) > 0
			next.flags = !isRest(*next.param) || flagMayPrecede
		}
		if len(words) == 0 {
			return out, next
		}
		a := argument{words: words[:1], param: next.param, value: &words[0]}
		switch {
		case next.flags && isFlag(spec, words[0]):
			a = flagArgument(spec, words)
			if a.param != nil && a.value == nil {
				return append(out, a), nextArgument{param: a.param}
			}
		case a.param == nil: // a word beyond the last parameter
		case takesLine(*a.param):
			a.words, a.value = words, &Word{Text: source(words), Col: words[0].Col}
			next.wordsSoFar = words
		case a.param.Repeated:
			next.wordsSoFar = append(next.wordsSoFar, words[0])
		default:
			next.before = append(next.before, words[0].Text)
		}
		out = append(out, a)
		words = words[len(a.words):]
	}
}

// flagArgument returns the flag at the start of words: --NAME VALUE, --NAME=VALUE, -N VALUE, or
// --NAME for a Bool.
func flagArgument(spec *app.Spec, words []Word) argument {
	a := argument{words: words[:1], flag: true}
	name, value, inline := strings.Cut(words[0].Text, "=")
	f := findFlag(spec, name)
	if f == nil {
		return a
	}
	a.param = flagParam(f)
	switch {
	case inline:
		a.value = &Word{Text: value, Col: words[0].Col, Open: words[0].Open}
	case f.Kind == app.Bool:
		a.value = &Word{Text: "true"}
	case len(words) > 1:
		a.words, a.value = words[:2], &words[1]
	}
	return a
}

// flagParam returns a parameter that accepts the values of a flag.
func flagParam(f *app.Flag) *app.Param {
	return &app.Param{Name: f.Name, Kind: f.Kind, Values: f.Values, Complete: f.Complete}
}

// isFlag reports whether a word looks like a flag, even if the command does not have it.
func isFlag(spec *app.Spec, w Word) bool {
	if w.Quoted {
		return false
	}
	isLongFlag := strings.HasPrefix(w.Text, "--") && w.Text != "--"
	return isLongFlag || findFlag(spec, w.Text) != nil
}

// findFlag finds a flag by its written form, --NAME or -N. It returns nil if the command does not
// have the flag.
func findFlag(spec *app.Spec, text string) *app.Flag {
	for i := range spec.Flags {
		if f := &spec.Flags[i]; text == "--"+f.Name || f.Short != "" && text == "-"+f.Short {
			return f
		}
	}
	return nil
}

// isRest reports whether a parameter takes the rest of the line, as several words of text or as one
// value.
func isRest(p app.Param) bool { return p.Repeated && p.Kind == app.Text || takesLine(p) }

// takesLine reports whether a parameter takes the rest of the line as one value: another command
// (Line), text for a shell (Raw), or Go code (Code).
func takesLine(p app.Param) bool {
	return p.Kind == app.Line || p.Kind == app.Raw || p.Kind == app.Code
}

// FreeText returns the kind of the argument that takes the rest of the line as text: app.Text,
// app.Raw or app.Code. It returns "" if the command has none. An app.Line is no free text, because
// it is parsed as a command.
func FreeText(s *app.Spec) app.Kind {
	for _, p := range s.Params {
		if p.Kind == app.Raw || p.Kind == app.Code || p.Kind == app.Text && p.Repeated {
			return p.Kind
		}
	}
	return ""
}

// FindFreeText finds the free text of a command, in which | and > have no special meaning. It
// returns the index of the first word of the text, and the kind of the text. If there is no free
// text, it returns len(words) and "". known is false if the table does not have the command.
func (t *Table) FindFreeText(words []Word) (from int, text app.Kind, known bool) {
	spec, from := t.Find(words)
	if spec == nil {
		return len(words), "", false
	}
	args, _ := assignArguments(spec, words[from:])
	for _, a := range args {
		switch {
		case a.param == nil:
		case a.param.Kind == app.Line: // a nested command, which may have free text itself
			inner, text, _ := t.FindFreeText(a.words)
			return from + inner, text, true
		case isRest(*a.param):
			return from, a.param.Kind, true
		}
		from += len(a.words)
	}
	return len(words), "", true
}
