package eval

import (
	"go/ast"
	"go/constant"
	"maps"
	"reflect"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// frame is the state of one running block of code. Its methods evaluate the syntax tree. They
// report errors by panicking with a failure, which catch recovers.
type frame struct {
	*interpreter
	// line is the execution of the typed line to which the block belongs.
	line     *execution
	code     string // the text that positions refer to
	topLevel bool   // whether := defines globals
	locals   *local // the most recently defined local variable
	outer    *local // the value of locals when this block began
	// signature has the result types of the enclosing function literal. It is nil outside a
	// literal, or if they are unknown.
	signature reflect.Type
}

// local is a local variable. Variables form a linked list, newest first, so that a closure that
// keeps the head of the list sees only those defined before it.
type local struct {
	name     string
	variable value
	previous *local
}

func (f *frame) newBlock() *frame {
	inner := *f
	inner.topLevel, inner.outer = false, f.locals
	return &inner
}

func (f *frame) define(name string, v value) {
	switch {
	case name == "_":
	case f.topLevel:
		f.types.add(typeOf(dynamic(v)))
		f.types.add(v.Type())
		f.globals[name] = variableOf(v)
	default:
		f.locals = &local{name, variableOf(v), f.locals}
	}
}

// findLocal searches the local variables that were defined after stop, newest first.
func (f *frame) findLocal(name string, stop *local) value {
	for l := f.locals; l != stop; l = l.previous {
		if l.name == name {
			return l.variable
		}
	}
	return value{}
}

func (f *frame) findInBlock(name string) value {
	if f.topLevel {
		return f.globals[name]
	}
	return f.findLocal(name, f.outer)
}

// find returns the variable or constant that NAME or PACKAGE.NAME stands for.
func (f *frame) find(e ast.Expr) (v value, found bool) {
	name := nameOf(e)
	if v = f.findLocal(name, nil); v.IsValid() {
		return v, true
	}
	if v, found = f.globals[name]; found {
		return v, true
	}
	if v, found = f.findStandard(e); found {
		return v, true
	}
	switch name {
	case "true", "false":
		return untyped(constant.MakeBool(name == "true"), "bool"), true
	case "ctx":
		return f.context(), true
	}
	return value{}, name == "nil"
}

// context returns the line's context for use by the code, and notes that it must outlive the line.
func (f *frame) context() value {
	f.line.ctxUsed = true
	return valueOf(f.line.ctx).Convert(contextType)
}

// nameOf returns NAME, PACKAGE.NAME or "".
func nameOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		if pkg, ok := e.X.(*ast.Ident); ok {
			return pkg.Name + "." + e.Sel.Name
		}
	}
	return ""
}

// undefined returns the error for an unknown name, with the most helpful advice.
func (f *frame) undefined(e ast.Expr) failure {
	name, known := nameOf(e), slices.Sorted(maps.Keys(f.globals))
	pkg, _, qualified := strings.Cut(name, ".")
	inPackage := slices.DeleteFunc(slices.Sorted(maps.Keys(f.standard)), func(other string) bool {
		return !strings.HasPrefix(other, pkg+".")
	})
	switch hint := phrase.DidYouMean(name, append(known, inPackage...)); {
	case builtins[name] != "":
		return f.errorf(e, "undefined: %s; the built-in function of that name can only be called", name)
	case len(inPackage) > 0 && !qualified:
		return f.errorf(e, "undefined: %s; the package of that name needs a selector, as in %s", name, inPackage[0])
	case hint != "" && len(name) > 2:
		return f.errorf(e, "undefined: %s%s", name, hint)
	case qualified:
		return f.errorf(e, "undefined: %s; add it to the names in eval.Command", name)
	}
	return f.errorf(e, "undefined: %s; define it with :=, or add it to the names in eval.Command", name)
}

func valueOf(v any) value { return reflect.ValueOf(v) }

// variableOf returns a copy that has an address.
func variableOf(v value) value {
	variable := reflect.New(v.Type()).Elem()
	variable.Set(v)
	return variable
}

// snapshot returns a copy that later assignments do not change.
func snapshot(v value) value {
	if v.CanAddr() {
		// Convert copies the value, and the copy has no address.
		return v.Convert(v.Type())
	}
	return v
}

// as returns v if its type is exactly T.
func as[T any](v value) (t T, ok bool) {
	if !v.IsValid() || v.Type() != reflect.TypeFor[T]() {
		return t, false
	}
	return reflect.TypeAssert[T](v)
}

// dynamic returns the value inside an interface.
func dynamic(v value) value {
	if v.Kind() == reflect.Interface {
		return v.Elem()
	}
	return v
}
