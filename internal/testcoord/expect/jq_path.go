package expect

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/itchyny/gojq"
)

// JQPath is a plain path: a chain of field names from the input of a jq expression, such as
// .api.balance. It is not empty, and should begin with a peer's name.
type JQPath []string

func (p JQPath) String() string { return "." + strings.Join(p, ".") }

// In reports whether the answer in a sample has the path. An explicit null counts, because it shows
// that the path is spelled correctly.
func (p JQPath) In(s Sample) bool {
	return p[0] == s.Peer && len(p.below(json.RawMessage(s.State))) > 0
}

// below follows the rest of the path from the value of its first name. It returns nil if a field is missing.
func (p JQPath) below(value json.RawMessage) json.RawMessage {
	for _, name := range p[1:] {
		var fields map[string]json.RawMessage
		_ = json.Unmarshal(value, &fields) // other values have no fields
		value = fields[name]
	}
	return value
}

// plainPaths returns the plain paths that an expression reads. It does not look into functions and
// loops, whose input is known only at run time.
func plainPaths(q *gojq.Query) []JQPath {
	var f pathFinder
	f.read(nil, q)
	slices.SortFunc(f.paths, slices.Compare)
	return slices.CompactFunc(f.paths, slices.Equal)
}

// pathFinder collects plain paths. In its methods, input is the path that "." stands for.
type pathFinder struct{ paths []JQPath }

func (f *pathFinder) add(p JQPath) {
	if len(p) > 0 {
		f.paths = append(f.paths, p)
	}
}

// read adds the paths in some queries, which may be nil.
func (f *pathFinder) read(input JQPath, queries ...*gojq.Query) {
	for _, q := range queries {
		if p, plain := f.query(input, q); plain {
			f.add(p)
		}
	}
}

// query returns the path that a query selects, which the caller may extend. If the query is no plain
// path, it adds those inside it instead.
func (f *pathFinder) query(input JQPath, q *gojq.Query) (_ JQPath, plain bool) {
	switch {
	case q == nil, slices.Contains(assignments, q.Op):
	case q.Term != nil:
		return f.term(input, q.Term)
	case q.Op != gojq.OpPipe || len(q.Patterns) > 0: // both sides get the same input
		f.read(input, q.Left, q.Right)
	default:
		if left, ok := f.query(input, q.Left); ok {
			before := len(f.paths)
			right, ok := f.query(left, q.Right)
			if !ok && len(f.paths) == before { // nothing has extended it
				f.add(left)
			}
			return right, ok
		}
	}
	return nil, false
}

// term is like query.
func (f *pathFinder) term(input JQPath, t *gojq.Term) (_ JQPath, plain bool) {
	switch {
	case t.Type == gojq.TermTypeIdentity:
		return f.extend(input, t.SuffixList)
	case t.Index != nil:
		return f.extend(input, append([]*gojq.Suffix{{Index: t.Index}}, t.SuffixList...))
	case t.Query != nil:
		if inner, ok := f.query(input, t.Query); ok {
			return f.extend(inner, t.SuffixList)
		}
	case t.Array != nil:
		f.read(input, t.Array.Query)
	case t.If != nil:
		f.read(input, t.If.Cond, t.If.Then, t.If.Else)
		for _, branch := range t.If.Elif {
			f.read(input, branch.Cond, branch.Then)
		}
	}
	return nil, false
}

// extend appends field names to a path. At any other suffix, such as [], it adds the path so far.
func (f *pathFinder) extend(p JQPath, suffixes []*gojq.Suffix) (_ JQPath, plain bool) {
	for _, s := range suffixes {
		switch {
		case s.Index != nil && fieldOf(s.Index) != "":
			p = append(slices.Clip(p), fieldOf(s.Index))
		case !s.Optional:
			f.add(p)
			return nil, false
		}
	}
	return p, true
}
