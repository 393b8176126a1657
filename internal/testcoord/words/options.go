package words

import (
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// Option is a phrase that may appear anywhere after a line's keyword, such as "at most N down". In
// Form, a word in capitals is a placeholder for a value, and a|b means either word. WHO may match
// several words.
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
			word = o.keyword() // it follows the time in "D into start"
		}
		name := isName != nil && slices.Contains(all.Keywords(), word) && isName(word)
		if last, m := all.First(l.After(n - min(n, 1))); n > 1 && last.endsInDuration(l.After(n-1), m) {
			n = 0 // its value is missing, as in "recovery for 1s"
		}
		switch {
		case name && !o.winsOverPeerName(l, n), n == 0 && len(all.startingWith(l)) == 0:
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

// winsOverPeerName reports whether the first n words are this option, although a peer has the name of the first.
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

// canBeKeyword is false for a word in quotes, and for a param that would begin an option.
func canBeKeyword(w command.Word, at int) bool { return !w.Quoted || at > 0 && w.Raw[0] == '$' }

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

// Duration parses the D of an option into to, if the line has the option.
func (g GivenOptions) Duration(o Option, least time.Duration, to *Value[time.Duration]) (err error) {
	if g.Has(o) {
		*to, err = g[o].DurationFrom(slices.Index(strings.Fields(o.Form), "D"), least)
	}
	return err
}
