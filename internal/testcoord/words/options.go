package words

import (
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// This file finds the options in a line of a suite. The difficulty is that a peer may have the same
// name as the first word of an option, so the parser must decide which of the two a word is.

// Option is a phrase that may appear anywhere after a line's keyword, such as "at most N down". In
// Form, a word in capitals is a placeholder for a value, and a|b means either word. D stands for a
// duration. WHO stands for a selection of peers, and may match several words.
type Option struct{ Form, Meaning string }

// Options lists the options of a keyword. If several match, the first one wins.
type Options []Option

// GivenOptions maps each option that appears in a line to its words.
type GivenOptions map[Option]Line

// Cut separates the options of a line from its other words. isName reports whether a word names a
// peer; such a word usually counts as a peer and not as the start of an option. isName may be nil.
func (all Options) Cut(l Line, isName func(string) bool) (rest Line, given GivenOptions, err error) {
	rest, given = l, GivenOptions{}
	rest.Words = nil
	for len(l.Words) > 0 {
		o, n := all.First(l)
		word := l.First()
		if _, err := l.Duration(0); err != nil && n > 0 {
			// Unless the match begins with a duration, its keyword may be the name of a peer. The
			// keyword need not be the first word: in "D into start", it is the second.
			word = o.keyword()
		}
		isPeer := isName != nil && slices.Contains(all.Keywords(), word) && isName(word)
		// If the last word of the match begins another option, then this option lacks its value. In
		// "recovery for 1s", "for" is not the value of "recovery".
		if last, m := all.First(l.After(n - min(n, 1))); n > 1 && last.endsInDuration(l.After(n-1), m) {
			n = 0
		}
		switch {
		// The word is a peer's name, or no option starts with it, so it belongs to the rest.
		case isPeer && !o.winsOverPeerName(l, n), n == 0 && len(all.startingWith(l)) == 0:
			rest.Words, n = append(rest.Words, l.Words[0]), 1
		case n == 0:
			return rest, nil, ErrorAt(l.Col(0), "", "invalid %q option; expected: %s", l.First(), all.startingWith(l))
		case given.Has(o):
			return rest, nil, ErrorAt(l.Col(0), "", "this option is already set by %q; remove one", given.Spelled(o))
		default:
			given[o] = l.Part(0, n)
		}
		l = l.After(n)
	}
	return rest, given, nil
}

// Parse is like Cut, for a line that has only options.
func (all Options) Parse(l Line) (GivenOptions, error) {
	rest, given, err := all.Cut(l, nil)
	if len(rest.Words) > 0 {
		hint := phrase.Nearest(rest.First(), all.Keywords())
		return nil, ErrorAt(rest.Col(0), hint, "unexpected %q; valid options: %s", rest.Words[0].Raw, all)
	}
	return given, err
}

// First returns the option with which a line begins, and its number of words. That is 0 if there is none.
func (all Options) First(l Line) (Option, int) {
	for _, o := range all {
		if n := o.length(l); n > 0 {
			return o, n
		}
	}
	return Option{}, 0
}

// length returns how many words at the start of l match the option's form, or 0 if they do not.
func (o Option) length(l Line) (n int) {
	for part := range strings.FieldsSeq(o.Form) {
		switch {
		case n == len(l.Words):
			return 0
		case part == "WHO":
			who, _ := CutPeers(l.After(n))
			n += len(who.Words)
		case isValue(part), canBeKeyword(l.Words[n], n) && slices.Contains(strings.Split(part, "|"), l.Words[n].Text):
			n++
		default:
			return 0
		}
	}
	return n
}

// winsOverPeerName reports whether the first n words count as this option, although its keyword is
// also the name of a peer. They do if the option ends in a valid duration, or if it ends in another
// value and the line ends there too.
func (o Option) winsOverPeerName(l Line, n int) bool {
	if strings.HasSuffix(o.Form, " D") {
		return o.endsInDuration(l, n)
	}
	return n > 1 && isValue(o.Form[len(o.Form)-1:]) && n == len(l.Words)
}

// endsInDuration reports whether the option ends in a duration, and the first n words do too.
func (o Option) endsInDuration(l Line, n int) bool {
	if n == 0 || !strings.HasSuffix(o.Form, " D") {
		return false
	}
	_, err := l.DurationFrom(n-1, 0)
	return err == nil
}

// canBeKeyword reports whether a word may match a fixed word of an option's form, at the given
// position in the option. A word in quotes never does. A variable does, except at the start.
func canBeKeyword(w command.Word, at int) bool { return !w.Quoted || at > 0 && w.Raw[0] == '$' }

// isValue reports whether a part of a form is a placeholder, such as N.
func isValue(part string) bool { return part == strings.ToUpper(part) }

// keyword returns the first word of the form that is no value.
func (o Option) keyword() string { return slices.DeleteFunc(strings.Fields(o.Form), isValue)[0] }

// Keywords returns the words by which the options are known.
func (all Options) Keywords() []string { return phrase.Each(all, Option.keyword) }

func (all Options) startingWith(l Line) Options {
	return slices.DeleteFunc(slices.Clone(all), func(o Option) bool { return !l.Is(0, o.keyword()) })
}

// String lists the forms.
func (all Options) String() string {
	return strings.Join(phrase.Each(all, func(o Option) string { return o.Form }), ", ")
}

// Has reports whether the line has an option.
func (g GivenOptions) Has(o Option) bool { return len(g[o].Words) > 0 }

// Spelled returns the text of the given options as the line spells them. It skips absent ones.
func (g GivenOptions) Spelled(options ...Option) string {
	var typed []command.Word
	for _, o := range options {
		typed = append(typed, g[o].Words...)
	}
	return strings.Join(phrase.Each(typed, func(w command.Word) string { return w.Raw }), " ")
}

// Duration parses the duration in option o, and stores it in *to. It does nothing if the line lacks
// the option.
func (g GivenOptions) Duration(o Option, least time.Duration, to *Value[time.Duration]) (err error) {
	if g.Has(o) {
		*to, err = g[o].DurationFrom(slices.Index(strings.Fields(o.Form), "D"), least)
	}
	return err
}
