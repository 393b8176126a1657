package eval

import (
	"go/ast"
	"reflect"
	"slices"
)

// This file interprets calls. They differ from Go in two ways, to save typing at a prompt: code may
// omit a context argument, and may ignore a last error result, which then fails the line if it is
// not nil. So db.Get("k") can stand for v, err := db.Get(ctx, "k").

// call evaluates a call whose results go to count variables. If the last result is an error that no
// variable takes, call drops it, and fails the line unless it is nil.
func (f *frame) call(e *ast.CallExpr, count int) []value {
	results := f.allResults(e)
	last := len(results) - 1
	if last < 0 || count == len(results) || !isError(typeOf(results[last])) {
		return results
	}
	err, _ := reflect.TypeAssert[error](results[last])
	if !results[last].IsNil() {
		defer f.locatePanic(e)
		// If err holds a nil pointer, its Error method panics. Provoke that here, where it is
		// recovered.
		f.unlocked(func() { _ = err.Error() })
		panic(failure{err})
	}
	return results[:last]
}

// allResults evaluates a call of a built-in function, a conversion, a function literal or a Go
// function.
func (f *frame) allResults(e *ast.CallExpr) (results []value) {
	at := e.Fun
	if method, ok := at.(*ast.SelectorExpr); ok {
		at = method.Sel
	}
	defer f.locatePanic(at)
	if _, shadowed := f.find(e.Fun); !shadowed && builtins[nameOf(e.Fun)] != "" {
		return f.builtin(e)
	}
	if f.isType(e.Fun) {
		t := f.resolveType(e.Fun, nil)
		return []value{f.conversion(e, f.expression(f.onlyArgument(e), t), t)}
	}
	fn := snapshot(f.concrete(e.Fun))
	if c, ok := as[*closure](fn); ok {
		return f.callClosure(e, c)
	}
	switch {
	case fn.Kind() != reflect.Func:
		panic(f.errorf(at, "cannot call %s", describe(fn)))
	case fn.IsNil():
		panic(f.runtimeErrorf(at, "%s is nil", f.text(e.Fun)))
	}
	args, call := f.arguments(e, fn.Type()), fn.Call
	if fn.Type().IsVariadic() {
		call = fn.CallSlice
	}
	f.checkAborted()
	f.unlocked(func() { results = call(args) })
	// If the user has interrupted the line during the call, and the application still runs, save a
	// result that may need closing in a variable.
	interrupted := f.line.abandoned && f.appCtx.Err() == nil
	if interrupted && len(results) > 0 && isHandle(results[0]) {
		f.saveLateResult(e, results[0])
	}
	f.checkAborted()
	return results
}

func isError(t reflect.Type) bool { return t.Implements(errorType) && canBeNil(t) }

// isHandle reports whether v is a pointer to something that may need closing, such as a
// transaction.
func isHandle(v value) bool {
	return !isError(v.Type()) && dynamic(v).Kind() == reflect.Pointer && !dynamic(v).IsNil()
}

func (f *frame) onlyArgument(e *ast.CallExpr) ast.Expr {
	if len(e.Args) != 1 || e.Ellipsis.IsValid() {
		panic(f.errorf(e, "%s needs one argument", f.text(e.Fun)))
	}
	return e.Args[0]
}

// operands evaluates the arguments of a call, also in the form f(g()). params has the types of the
// parameters, or is nil if they are unknown.
func (f *frame) operands(e *ast.CallExpr, params []reflect.Type) []value {
	if len(e.Args) == 1 {
		if inner, ok := ast.Unparen(e.Args[0]).(*ast.CallExpr); ok {
			values := f.call(inner, max(1, len(params)))
			if len(values) == 0 {
				panic(f.errorf(inner, "%s returns no value", f.text(inner)))
			}
			return values
		}
	}
	return f.list(e.Args, func(i int) reflect.Type {
		if i < len(params) {
			return params[i]
		}
		return nil
	})
}

// arguments evaluates the arguments for a function of the type t, and returns exactly one value for
// each parameter. It packs variadic arguments into a slice, and supplies the line's context where
// the code omits one.
func (f *frame) arguments(e *ast.CallExpr, t reflect.Type) (args []value) {
	params := slices.Collect(t.Ins())
	packsVariadic := t.IsVariadic() && !e.Ellipsis.IsValid()
	if packsVariadic {
		params = params[:len(params)-1]
	} else if e.Ellipsis.IsValid() && !t.IsVariadic() {
		panic(f.errorf(e, "cannot use ... with a %s", typeText(t)))
	}
	// written has the parameters for which the code has arguments.
	written := params
	if len(e.Args) < len(params) {
		written = slices.DeleteFunc(slices.Clone(params), func(p reflect.Type) bool { return p == contextType })
	}
	given := f.operands(e, written)
	used := 0 // how many of the given values already have a parameter
	// If the code gives a value for every parameter, it has omitted no context, so nil can be one.
	nilIsContext := len(given) >= len(params)
	nextIsContext := func() bool { return used < len(given) && isContext(given[used], nilIsContext) }
	position := func() ast.Node { return e.Args[min(used, len(e.Args)-1)] }
	for _, param := range params {
		switch {
		case param == contextType && !nextIsContext():
			args = append(args, f.context())
		case used == len(given):
			panic(f.errorf(&ast.Ident{NamePos: e.Rparen}, "not enough arguments for %s", typeText(t)))
		default:
			args = append(args, f.convert(position(), given[used], param))
			used++
		}
	}
	if packsVariadic {
		rest := reflect.Zero(t.In(len(params)))
		for ; used < len(given); used++ {
			rest = reflect.Append(rest, f.convert(position(), given[used], rest.Type().Elem()))
		}
		args = append(args, rest)
	}
	if used < len(given) {
		panic(f.errorf(position(), "too many arguments for %s", typeText(t)))
	}
	return args
}

// isContext reports whether the argument v is meant for a context parameter. mayBeNil says whether
// nil counts as one.
func isContext(v value, mayBeNil bool) bool {
	if v = dynamic(v); !v.IsValid() {
		return mayBeNil
	}
	return v.Type().Implements(contextType)
}
