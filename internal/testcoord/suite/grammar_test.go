package suite

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/words"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// TestGrammarIsUpToDate fills the keywords into the TextMate grammar. integration/grammar tests the result.
func TestGrammarIsUpToDate(t *testing.T) {
	t.Parallel()
	grammar := strings.NewReplacer(
		"FIRST_WORDS", strings.Join(append(firstWords(), forWords()...), "|"),
		"LAB_VERBS", strings.Join(labVerbs(), "|"),
		"RESERVED_WORDS", strings.Join(slices.DeleteFunc(slices.Clone(words.Reserved), isLineKeyword), "|"),
		"INNER_WORDS", strings.Join(innerWords(), "|"),
	).Replace(testfile.Read(t, "testdata/grammar.json"))
	testfile.Golden(t, "../../../editor/syntaxes/lab.tmLanguage.json", grammar, *update)
}

// innerWords returns the keywords of expectations, predicates, rules and options.
func innerWords() []string {
	forms := slices.Concat(Keywords()["expect"], expect.Names(), RuleForms())
	for _, of := range []map[string]*lineKind{kinds, labKinds} {
		for k := range maps.Values(of) {
			forms = append(forms, k.options.Keywords()...)
		}
	}
	found := regexp.MustCompile(`\b[a-z][a-z-]+\b`).FindAllString(strings.Join(forms, " "), -1)
	slices.Sort(found)
	return slices.Compact(found)
}
