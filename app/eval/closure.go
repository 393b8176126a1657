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

// closure is a function literal with its scope. The literal may omit its types. They are then taken
// from the function type to which it is assigned.
type closure struct {
	literal   *ast.FuncLit
	definedIn frame
}

// parameter is a parameter or a result of a function.
type parameter struct {
	name string
	of   ast.Expr // nil if the type is omitted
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

// inputsOf returns the parameters of a literal. In func(tx), the parser takes the name for a type.
func inputsOf(literal *ast.FuncLit) []parameter {
	all := parametersOf(literal.Type.Params)
	for i, p := range all {
		if name, ok := p.of.(*ast.Ident); ok && p.name == "_" && basicTypes[name.Name] == nil {
			all[i] = parameter{name: name.Name}
		}
	}
	return all
}

// ownType returns the type that the literal spells out, or nil.
func (c *closure) ownType() reflect.Type {
	if slices.ContainsFunc(inputsOf(c.literal), func(p parameter) bool { return p.of == nil }) {
		return nil
	}
	return c.definedIn.resolveType(c.literal.Type, nil)
}

// fits reports whether t has the types that the literal does not omit.
func (c *closure) fits(t reflect.Type) bool {
	same := func(p parameter, want reflect.Type) bool {
		return p.of == nil || c.definedIn.resolveType(p.of, want) == want
	}
	results := parametersOf(c.literal.Type.Results)
	return t.Kind() == reflect.Func && slices.EqualFunc(inputsOf(c.literal), slices.Collect(t.Ins()), same) &&
		(results == nil || slices.EqualFunc(results, slices.Collect(t.Outs()), same))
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
	f.unlocked(func() {})
	f.checkAborted()
	if c.literal.Type.Results == nil {
		return c.run(f.line, nil, args)
	}
	return c.run(f.line, c.definedIn.resolveType(&ast.FuncType{Results: c.literal.Type.Results}, nil), args)
}

// run runs the body. If t is not nil, it returns the results of that type. A last error may be omitted,
// and receives the error of a call that the body does not assign.
func (c *closure) run(l *execution, t reflect.Type, args []value) []value {
	f := c.definedIn.newBlock()
	f.line, f.signature = l, t
	f.calls, l.depth = f.calls+1, l.depth+1
	defer func() { f.calls, l.depth = f.calls-1, l.depth-1 }()
	if f.calls > maxCalls || l.depth > maxDepth {
		panic(f.runtimeErrorf(c.literal, "too many calls are running; is the recursion endless?"))
	}
	for i, p := range inputsOf(c.literal) {
		f.define(p.name, args[i])
	}
	results, named := zeroResults(t, nil), false
	for i, p := range parametersOf(c.literal.Type.Results) {
		if p.name != "_" {
			f.locals, named = &local{p.name, results[i], f.locals}, true
		}
	}
	var values []value
	var jump token.Token
	err := f.catch(c.literal, func() { values, jump = f.statements(c.literal.Body.List) })
	switch {
	case err != nil && (isCodeError(err) || !returnsError(t) || l.ctx.Err() != nil):
		panic(failure{err})
	case err != nil:
		return zeroResults(t, err)
	case jump == token.RETURN && len(values) > 0:
		return values
	case !named && (len(results) > 1 || len(results) == 1 && !returnsError(t)):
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
		values = append(values, value{})
	}
	if len(values) != t.NumOut() {
		panic(f.errorf(s, "wrong number of results: have %d, want %d", len(values), t.NumOut()))
	}
	for i, v := range values {
		values[i] = f.convert(s.Results[min(i, len(s.Results)-1)], v, t.Out(i))
	}
	return values
}

// callbackDepth is what a callback adds to execution.depth. It counts as several calls, because
// each callback calls goroutineID, which is slow on a deep stack.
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
		if l == nil {
			var end func()
			l, end = in.beginLine(nil)
			if l.passedBy = passedBy; passedBy.userWaiting() {
				passedBy.ctxUsed = true // so that only an interruption or a failure ends it
				defer context.AfterFunc(passedBy.ctx, func() { l.abort(context.Cause(passedBy.ctx)) })()
			}
			defer end()
			defer in.reportFailure(l)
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
