package eval

import (
	"context"
	"errors"
	"fmt"
	"go/ast"
	"go/token"
	"reflect"
	"slices"
	"strings"
)

// This file interprets function literals. Interpreted code can call one directly, or pass it to
// compiled code as a callback, as in db.View(func(tx) { … }). A "line" (type execution) is one run
// of code that the user has typed; interrupting it or failing it cancels its context.

// closure is a function literal with its scope. The literal may omit its types. They are then taken
// from the function type to which it is assigned.
type closure struct {
	literal   *ast.FuncLit
	definedIn frame
}

// parameter is a parameter or a result of a function.
type parameter struct {
	name     string
	typeExpr ast.Expr // nil if the type is omitted
}

func parametersOf(list *ast.FieldList) (all []parameter) {
	if list == nil {
		return nil
	}
	for _, field := range list.List {
		for _, name := range field.Names {
			all = append(all, parameter{name.Name, field.Type})
		}
		if field.Names == nil {
			all = append(all, parameter{"_", field.Type})
		}
	}
	return all
}

// inputsOf returns the parameters of a literal. Go's parser reads func(tx) as an unnamed parameter
// of the type tx. Unless tx is a basic type, inputsOf makes it a parameter named tx without a type.
func inputsOf(literal *ast.FuncLit) []parameter {
	all := parametersOf(literal.Type.Params)
	for i, p := range all {
		if name, ok := p.typeExpr.(*ast.Ident); ok && p.name == "_" && basicTypes[name.Name] == nil {
			all[i] = parameter{name: name.Name}
		}
	}
	return all
}

// ownType returns the function type that the literal declares, or nil if it omits the type of a
// parameter.
func (c *closure) ownType() reflect.Type {
	if slices.ContainsFunc(inputsOf(c.literal), func(p parameter) bool { return p.typeExpr == nil }) {
		return nil
	}
	return c.definedIn.resolveType(c.literal.Type, nil)
}

// fits reports whether the literal can be a function of the type t. Omitted types match anything.
func (c *closure) fits(t reflect.Type) bool {
	same := func(p parameter, want reflect.Type) bool {
		return p.typeExpr == nil || c.definedIn.resolveType(p.typeExpr, want) == want
	}
	if t.Kind() != reflect.Func || !slices.EqualFunc(inputsOf(c.literal), slices.Collect(t.Ins()), same) {
		return false
	}
	results := parametersOf(c.literal.Type.Results)
	return results == nil || slices.EqualFunc(results, slices.Collect(t.Outs()), same)
}

// callClosure calls a literal from interpreted code.
func (f *frame) callClosure(e *ast.CallExpr, c *closure) []value {
	var args []value
	if t := c.ownType(); t != nil {
		args = f.arguments(e, t)
	} else {
		for _, v := range f.operands(e, nil) {
			args = append(args, f.withDefaultType(e, v))
		}
	}
	if want := len(inputsOf(c.literal)); len(args) != want || e.Ellipsis.IsValid() && c.ownType() == nil {
		panic(f.errorf(e, "wrong number of arguments: the function takes %d", want))
	}
	// Release the interpreter's lock for a moment, so that a long recursion can be interrupted.
	f.unlocked(func() {})
	f.checkAborted()
	if c.literal.Type.Results == nil {
		return c.run(f.line, nil, args)
	}
	resultsOnly := c.definedIn.resolveType(&ast.FuncType{Results: c.literal.Type.Results}, nil)
	return c.run(f.line, resultsOnly, args)
}

// run runs the body as a part of the line l. t is a function type that gives the types of the
// results, or nil if they are unknown.
//
// If the last result is an error, a return statement may omit it. If a call in the body returns an
// error that the body does not assign, the function ends and returns that error.
func (c *closure) run(l *execution, t reflect.Type, args []value) []value {
	f := c.definedIn.newBlock()
	f.line, f.signature = l, t
	// f.calls belongs to the interpreter, and counts the running literals of all goroutines.
	// l.depth counts only those of this line.
	f.calls++
	l.depth++
	defer func() { f.calls, l.depth = f.calls-1, l.depth-1 }()
	if f.calls > maxCalls || l.depth > maxDepth {
		panic(f.runtimeErrorf(c.literal, "too many calls are running; is the recursion endless?"))
	}
	for i, p := range inputsOf(c.literal) {
		f.define(p.name, args[i])
	}
	results := zeroResults(t, nil)
	hasNamedResults := false
	for i, p := range parametersOf(c.literal.Type.Results) {
		if p.name != "_" {
			// f.define would make a copy. Bind the result itself, so that a bare return sees
			// assignments to it.
			f.locals = &local{name: p.name, variable: results[i], previous: f.locals}
			hasNamedResults = true
		}
	}
	onlyError := len(results) == 1 && returnsError(t)
	mustReturnValues := len(results) > 0 && !onlyError && !hasNamedResults
	var values []value
	var jump token.Token
	err := f.catch(c.literal, func() { values, jump = f.statements(c.literal.Body.List) })
	switch {
	// The function cannot return this error: the code itself has failed, there is no error result,
	// or the line was aborted.
	case err != nil && (isCodeError(err) || !returnsError(t) || l.ctx.Err() != nil):
		panic(failure{err})
	case err != nil:
		return zeroResults(t, err)
	case jump == token.RETURN && len(values) > 0:
		return values
	case mustReturnValues:
		panic(f.errorf(&ast.Ident{NamePos: c.literal.Body.Rbrace}, "missing return of a %s", typeText(t.Out(0))))
	}
	return results
}

func isCodeError(err error) bool {
	_, is := errors.AsType[*codeError](err)
	return is
}

func returnsError(t reflect.Type) bool {
	return t != nil && t.NumOut() > 0 && t.Out(t.NumOut()-1) == errorType
}

// zeroResults returns zero values for the results of t, with err as the last one if that is an
// error. t may be nil.
func zeroResults(t reflect.Type, err error) (results []value) {
	for i := 0; t != nil && i < t.NumOut(); i++ {
		results = append(results, reflect.New(t.Out(i)).Elem())
	}
	if err != nil && returnsError(t) {
		results[len(results)-1].Set(valueOf(err))
	}
	return results
}

// returnValues evaluates the operands of a return statement.
func (f *frame) returnValues(s *ast.ReturnStmt) []value {
	t, operands := f.signature, &ast.CallExpr{Args: s.Results}
	if t == nil || len(s.Results) == 0 {
		return f.operands(operands, nil)
	}
	values := f.operands(operands, slices.Collect(t.Outs()))
	if returnsError(t) && len(values) == t.NumOut()-1 {
		values = append(values, value{}) // the omitted error is nil
	}
	if len(values) != t.NumOut() {
		panic(f.errorf(s, "wrong number of results: have %d, want %d", len(values), t.NumOut()))
	}
	for i, v := range values {
		values[i] = f.convert(s.Results[min(i, len(s.Results)-1)], v, t.Out(i))
	}
	return values
}

// callbackDepth is what a callback adds to execution.depth. Each callback calls goroutineID, which
// is slow on a deep stack. So it counts as several calls, and fewer callbacks can nest.
const callbackDepth = 9

// callback wraps a closure in a Go function of type t, for libraries to call. That function never
// panics, because they may call it in any goroutine. If the closure fails, the function returns
// zero values and the error, and fails the line that has called or passed it.
func (f *frame) callback(c *closure, t reflect.Type) value {
	in, passedBy := f.interpreter, f.line
	return reflect.MakeFunc(t, func(args []value) (results []value) {
		in.mu.Lock()
		defer in.mu.Unlock()
		l := in.lines[goroutineID()]
		// If no line runs in this goroutine, the library has started it. The callback then gets a
		// line of its own, which ends if the line that passed the callback is aborted.
		if l == nil {
			var end func()
			l, end = in.beginLine(nil)
			l.passedBy = passedBy
			if passedBy.userWaiting() {
				// A line that ends normally cancels its context only if nothing has used it. Mark
				// it as used, so that only an interruption or a failure aborts the callback.
				passedBy.ctxUsed = true
				detach := context.AfterFunc(passedBy.ctx, func() { l.abort(context.Cause(passedBy.ctx)) })
				defer detach()
			}
			defer end()
			defer in.reportFailure(l) // runs before end, while l.ctx still tells whether l has failed
		}
		l.depth += callbackDepth
		defer func() { l.depth -= callbackDepth }()
		if err := c.definedIn.catch(c.literal, func() { results = c.run(l, t, args) }); err != nil {
			l.abort(err)
			return zeroResults(t, err)
		}
		return results
	})
}

// reportFailure tells the user if a callback has failed in a goroutine of a library.
func (in *interpreter) reportFailure(l *execution) {
	err := context.Cause(l.ctx)
	switch {
	case err == nil || in.appCtx.Err() != nil:
	case l.passedBy.userWaiting():
		l.passedBy.abort(err)
	default:
		in.unlocked(func() {
			text := fmt.Sprint("eval: a callback failed: ", err)
			if at, ok := errors.AsType[*codeError](err); ok {
				text += "\n" + at.Excerpt()
			}
			for row := range strings.SplitSeq(text, "\n") {
				in.show(row)
			}
		})
	}
}
