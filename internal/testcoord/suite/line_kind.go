package suite

import (
	"cmp"
	"maps"
	"slices"

	"peerlab.example/peerlab/internal/testcoord/words"
)

// lineKind describes the lines that begin with one keyword: how to parse them, where they may
// appear, and their rows in the manual.
type lineKind struct {
	header     bool    // whether the lines must come before the first step
	program    bool    // whether the line describes the program, and so may use $PORT and the like
	step       bool    // whether the line is a step, with conditions and run-time variables
	background bool    // whether the step can run in the background
	needs      Ability // the required ability, or "" if every runner can run it
	traits     Traits  // the traits that each step of this kind gets
	args       int     // the smallest number of words after the keyword
	example    string  // a correct line, for the error if args are missing
	parse      func(p *parser, l words.Line) (any, error)
	// matchesForm settles an ambiguity. A peer may have the same name as a newer keyword, and some
	// programs have commands that the parser does not know. So the line could also be a command for
	// that peer. matchesForm reports whether it clearly has the keyword's syntax. It may be nil.
	matchesForm func(p *parser, l words.Line) bool

	table   string // the table of docs/reference/suites.md that has the rows; "task generate" writes it
	rows    []docRow
	options words.Options // what OPTIONS stands for in the rows
}

// docRow is a row of the reference manual: one form of a line as plain text, and its meaning as
// Markdown.
type docRow struct{ line, meaning string }

// kinds maps the first word of a line to its kind. If that word is "lab", labKinds maps the second
// word, such as "kill".
var kinds, labKinds = map[string]*lineKind{}, map[string]*lineKind{}

// forKinds has the words that are keywords only in a "for" block. Elsewhere they are ordinary names,
// as in "user init".
var forKinds = map[string]*lineKind{}

// kindOf returns the kind of the lines that begin with a word in the current scope, or nil.
func (p *parser) kindOf(word string) *lineKind {
	if p.scope != nil && p.scope.isForBlock() {
		return cmp.Or(kinds[word], forKinds[word])
	}
	return kinds[word]
}

// parseAs parses a line of a kind. For "lab kill alice", l begins with "kill".
func (p *parser) parseAs(k *lineKind, l words.Line) (any, error) {
	cannot := p.need(l.Col(0), k.needs, !k.header)
	if len(l.Words) <= k.args {
		return nil, cmp.Or(cannot, words.ErrorAt(l.Col(len(l.Words)), "", "incomplete line; example: %s", k.example))
	}
	p.step.traits |= k.traits
	// Parse the line even if the runner cannot run it, because later lines may depend on it.
	a, err := k.parse(p, l)
	return a, cmp.Or(cannot, err)
}

func firstWords() []string { return slices.Sorted(maps.Keys(kinds)) }

func forWords() []string { return slices.Sorted(maps.Keys(forKinds)) }

func labVerbs() []string { return slices.Sorted(maps.Keys(labKinds)) }

func isBlock(word string) bool { return isLineKeyword(word) && kinds[word].traits&HasBody != 0 }

// isLineKeyword reports whether word is a keyword that can begin a line.
func isLineKeyword(word string) bool { return kinds[word] != nil }
