package suite

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// This file exports the syntax of suite lines, for help and completion. Its source is the table of
// keywords.

// Form is one form of a line, as the manual describes it.
type Form struct {
	Line, Meaning string
	// Options are what a last word OPTIONS stands for.
	Options words.Options
}

// Forms returns the forms of all lines that can follow the header of a suite.
func Forms() []Form {
	var out []Form
	for _, of := range []map[string]*lineKind{kinds, labKinds} {
		for _, word := range slices.Sorted(maps.Keys(of)) {
			kind := of[word]
			if kind.header {
				continue
			}
			for _, r := range kind.rows {
				meaning := markdownLink().ReplaceAllString(strings.ReplaceAll(r.meaning, "`", ""), "$1")
				out = append(out, Form{r.line, meaning, kind.options})
			}
		}
	}
	return out
}

// markdownLink matches a link of the manual, and its text.
var markdownLink = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\[([^\[\]]+)\]\([^()]+\)`) })

// RuleForms returns the forms of the placeholder RULE.
func RuleForms() []string {
	return phrase.Each(ruleRows, func(r docRow) string { return r.line })
}

// Keywords returns the words that can begin a line, each with its forms in the manual.
func Keywords() map[string][]string {
	forms := map[string][]string{}
	for _, word := range firstWords() {
		forms[word] = phrase.Each(kinds[word].rows, func(r docRow) string { return r.line })
	}
	for word, k := range forKinds {
		forms[word] = phrase.Each(k.rows, func(r docRow) string { return r.line })
	}
	return forms
}
