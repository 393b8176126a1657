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

// Cut separates the options of a line from its other words, which it returns as rest. isName
// reports whether a word names a peer; such a word usually counts as a peer and not as the start of
// an option. isName may be nil.
func (all Options) Cut(l Line, isName func(string) bool) (rest Line, given GivenOptions, err error) {
	rest, given = l, GivenOptions{}
	rest.Words = nil
	for len(l.Words) > 0 {
		o, length := all.First(l)
		keyword := o.possiblePeerName(l, length)
		namesPeer := isName != nil && slices.Contains(all.Keywords(), keyword) && isName(keyword)
		if all.valueBeginsOption(l, length) {
			length = 0 // o lacks its value, so it does not match after all
		}
		matched := length > 0
		meansPeer := namesPeer && !o.winsOverPeerName(l, length)
		ordinaryWord := !matched && len(all.startingWith(l)) == 0
		switch {
		case meansPeer, ordinaryWord:
			rest.Words, l = append(rest.Words, l.Words[0]), l.After(1)
			continue
		case !matched:
			return rest, nil, ErrorAt(l.Col(0), "", "invalid %q option; expected: %s", l.First(), all.startingWith(l))
		case given.Has(o):
			return rest, nil, ErrorAt(l.Col(0), "", "this option is already set by %q; remove one", given.Spelled(o))
		}
		given[o] = l.Part(0, length)
		l = l.After(length)
	}
	return rest, given, nil
}

// possiblePeerName returns the word that may be a peer's name instead of a keyword, if the first
// length words of l match o. For the form "D into start":
//
//   - In "a into start", it is the keyword "into".
//   - In "1s into start", it is "1s", which is no keyword. After a duration, no peer is meant.
func (o Option) possiblePeerName(l Line, length int) string {
	if _, err := l.Duration(0); err != nil && length > 0 { // the first word is no duration
		return o.keyword()
	}
	return l.First()
}

// valueBeginsOption reports whether the last of the first length words, which match an option,
// begins another option that ends in a duration. The first option then lacks its value: in
// "recovery for 1s", "for" is not the value of "recovery".
func (all Options) valueBeginsOption(l Line, length int) bool {
	if length <= 1 {
		return false
	}
	fromValue := l.After(length - 1)
	next, nextLength := all.First(fromValue)
	return next.endsInDuration(fromValue, nextLength)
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

// First returns the option with which a line begins, and its number of words. That is 0 if there is
// none.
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
		case isValue(part), matchesFixedWord(part, l.Words[n], n):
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
	if n <= 1 { // the option does not match, or it is only its keyword
		return false
	}
	lastLetter := o.Form[len(o.Form)-1:] // it is a capital if the form ends in a placeholder
	return isValue(lastLetter) && n == len(l.Words)
}

// endsInDuration reports whether the option ends in a duration, and the first n words do too.
func (o Option) endsInDuration(l Line, n int) bool {
	if n == 0 || !strings.HasSuffix(o.Form, " D") {
		return false
	}
	const minDuration = 0
	_, err := l.DurationFrom(n-1, minDuration)
	return err == nil
}

// matchesFixedWord reports whether w matches a fixed part of a form, such as "origin|others", at
// the given position in the option. A word in quotes never does. A variable may, except at the
// start.
func matchesFixedWord(part string, w command.Word, position int) bool {
	canBeKeyword := !w.Quoted || position > 0 && w.Raw[0] == '$'
	return canBeKeyword && slices.Contains(strings.Split(part, "|"), w.Text)
}

// isValue reports whether a part of a form is a placeholder, such as N.
func isValue(part string) bool { return part == strings.ToUpper(part) }

// keyword returns the first word of the form that is no value.
func (o Option) keyword() string { return slices.DeleteFunc(strings.Fields(o.Form), isValue)[0] }

// Keywords returns the words by which the options are known.
func (all Options) Keywords() []string { return phrase.Each(all, Option.keyword) }

// startingWith returns the options whose keyword is the first word of l.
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
