package expect

import (
	"fmt"
	"slices"

	"github.com/itchyny/gojq"
)

// gojq has no memory limit, and a single step can allocate gigabytes. So this file rewrites the
// syntax tree of an expression, and inserts calls to guard functions wherever values can grow. A
// guard returns its input unchanged, and cancels the jqBudget if the value is too large. The
// guards differ in what they measure:
//
//	_guard_size    the value itself, without the values nested in it
//	_guard_whole   the value with all that is nested in it
//	_guard_keep    the total of all values that were collected in arrays so far
//	_guard_level   like _guard_size, and also the total over the levels of a recursive function
//	_guard_enter   nothing; it resets the total of _guard_level
//	_guard_index   the array that an assignment to this index would create
//	_guard_repeat  the string that "text * n" would create
//
// A total may be totalSizeFactor times as large as a single value.

// guardedDefinitions are guarded versions of *, *=, += and map. They precede each expression.
const guardedDefinitions = `
	def _guarded_times($b; $a): _guard_repeat($a; $b) | $a * $b | _guard_size;
	def _guarded_times_to(p; $x): p |= _guarded_times($x; .);
	def _guarded_plus_to(p; $x): p |= (. + $x | _guard_size);
	def map(f): [.[] | f | _guard_keep];
`

// timesSteps is how many more steps _guarded_times needs than the operator.
const timesSteps = 62

// expanders are the functions whose result can be many times larger than the memory of their input.
var expanders = []string{
	"add/0", "flatten/0", "flatten/1", "join/1", "tojson/0", "tostring/0", "sub/2", "sub/3", "gsub/2", "gsub/3",
}

// guarded returns an expression with guards. It changes its argument.
func guarded(q *gojq.Query) *gojq.Query {
	eachAssignedIndex(q, func(i *gojq.Index) {
		if i.Start != nil && !i.IsSlice {
			i.Start = pipe(i.Start, call("_guard_index"))
		}
	})
	eachNode(q, guardTerm)
	eachNode(q, guardOperator)
	var defs []*gojq.FuncDef
	eachNode(q, func(def *gojq.FuncDef) { defs = append(defs, def) })
	for _, def := range defs {
		guardRecursion(def)
	}
	out, _ := gojq.Parse(guardedDefinitions + ". | _guard_whole") // the tests show that it parses
	out.Left = q
	return out
}

// guardRecursion guards a function if it is recursive. Each level of recursion holds on to its own
// values, so their sizes must be added up. The function moves into a wrapper of the same name,
// which resets that sum at each call from outside.
func guardRecursion(def *gojq.FuncDef) {
	recursive := false
	eachNode(def.Body, func(f *gojq.Func) { recursive = recursive || f.Name == def.Name && len(f.Args) == len(def.Args) })
	if !recursive {
		return
	}
	name := &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeString, Str: &gojq.String{Str: def.Name}}}
	eachNode(def.Body, func(f *gojq.Func) {
		if f.Name == "_guard_size" {
			f.Name, f.Args = "_guard_level", []*gojq.Query{name}
		}
	})
	inner := *def
	def.Args = nil
	var args []*gojq.Query
	for i := range inner.Args {
		arg := fmt.Sprint("_guarded_arg", i)
		def.Args, args = append(def.Args, arg), append(args, call(arg))
	}
	def.Body = pipe(call("_guard_enter", name), call(def.Name, args...))
	def.Body.FuncDefs = []*gojq.FuncDef{&inner}
}

// guardOperator replaces the operators + and *, which can build large values, with guarded
// versions.
func guardOperator(q *gojq.Query) {
	var safe *gojq.Query
	switch q.Op { //nolint:exhaustive // other operators make nothing larger
	case gojq.OpAdd:
		safe = pipe(&gojq.Query{Left: q.Left, Op: q.Op, Right: q.Right}, call("_guard_size"))
	case gojq.OpMul:
		safe = call("_guarded_times", q.Right, q.Left) // jq evaluates the right side first
	case gojq.OpUpdateAdd:
		safe = call("_guarded_plus_to", q.Left, q.Right)
	case gojq.OpUpdateMul:
		safe = call("_guarded_times_to", q.Left, q.Right)
	default:
		return
	}
	safe.FuncDefs = q.FuncDefs
	*q = *safe
}

// guardTerm adds guards to array constructors, string interpolation, setpath and the expanders.
func guardTerm(t *gojq.Term) {
	name := ""
	if t.Func != nil {
		name = fmt.Sprintf("%s/%d", t.Func.Name, len(t.Func.Args))
	}
	switch {
	// Count the elements that an array collects. A literal list such as [a, b] is exempt, because a
	// loop may rebuild it in each iteration without using more memory.
	case t.Array != nil && t.Array.Query != nil && t.Array.Query.Op != gojq.OpComma:
		t.Array.Query = pipe(t.Array.Query, call("_guard_keep"))
	case name == "setpath/2":
		t.Func.Args[0] = pipe(t.Func.Args[0], call("_guard_index"))
	case t.Str != nil && t.Str.Queries != nil:
		for _, part := range t.Str.Queries {
			if part.Term.Query != nil {
				part.Term.Query = pipe(part.Term.Query, call("_guard_whole"))
			}
		}
	case t.Type == gojq.TermTypeFormat || slices.Contains(expanders, name):
		inner := *t
		inner.SuffixList = nil
		safe := pipe(call("_guard_whole"), pipe(&gojq.Query{Term: &inner}, call("_guard_size")))
		*t = gojq.Term{Type: gojq.TermTypeQuery, Query: safe, SuffixList: t.SuffixList}
	}
}

func pipe(left, right *gojq.Query) *gojq.Query {
	return &gojq.Query{Left: left, Op: gojq.OpPipe, Right: right}
}

func call(name string, args ...*gojq.Query) *gojq.Query {
	return &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeFunc, Func: &gojq.Func{Name: name, Args: args}}}
}

// guards returns the functions that a guarded expression calls. Each is defined by need, which
// returns the bytes to compare with the limit for one value.
func (b *jqBudget) guards() []gojq.CompilerOption {
	guard := func(name string, arity int, need func(input any, args []any) float64) gojq.CompilerOption {
		return gojq.WithFunction(name, arity, arity, func(input any, args []any) any {
			b.steps-- // the call of a guard does not count as a step
			b.tooLarge = b.tooLarge || need(input, args) > float64(b.maxBytes)
			return input
		})
	}
	levels := map[any]int{} // the bytes of each recursive function
	return []gojq.CompilerOption{
		guard("_guard_size", 0, func(v any, _ []any) float64 { return float64(ownSize(v)) }),
		guard("_guard_whole", 0, func(v any, _ []any) float64 { return float64(wholeSize(v, b.maxBytes, nil)) }),
		guard("_guard_keep", 0, func(v any, _ []any) float64 { return float64(b.keep(v)) / totalSizeFactor }),
		guard("_guard_enter", 1, func(_ any, name []any) float64 {
			delete(levels, name[0])
			return 0
		}),
		guard("_guard_level", 1, func(v any, name []any) float64 {
			levels[name[0]] += ownSize(v)
			return float64(max(ownSize(v), levels[name[0]]/totalSizeFactor))
		}),
		guard("_guard_index", 0, func(v any, _ []any) float64 { return largestIndex(v) * elementSize }),
		guard("_guard_repeat", 2, func(_ any, args []any) float64 {
			// The extra steps of _guarded_times must not count against the user's expression. If a
			// factor is a generator, this guard runs for each of its values, and refunds more steps
			// than were spent. Without a cap, such an expression might never reach the step limit.
			b.refunded = min(b.refunded+timesSteps, 4*maxJQSteps)
			return max(repeatedSize(args[0], args[1]), repeatedSize(args[1], args[0]))
		}),
	}
}

// largestIndex returns the largest number in an index or a path.
func largestIndex(v any) (largest float64) {
	path, isPath := v.([]any)
	if !isPath {
		path = []any{v}
	}
	for _, step := range path {
		n, _ := gojq.ToFloat64(step)
		largest = max(largest, n)
	}
	return largest
}

// repeatedSize returns the size of text * times, or 0 for other values.
func repeatedSize(text, times any) float64 {
	s, _ := text.(string)
	n, _ := gojq.ToFloat64(times)
	return float64(len(s)) * n
}
