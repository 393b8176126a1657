package eval

import (
	"go/ast"
	"go/token"
	"maps"
	"reflect"
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// This file evaluates expressions. A value is a reflect.Value, which may also wrap a constant or a
// function literal. An error is reported by a panic that ends the typed line.
//
// A value that was read from a variable is an alias of it. snapshot makes a shallow copy, which
// later assignments do not change, and which cannot be assigned to.

// anyCount is a count for frame.values. It asks for all values of an expression, except a last
// error or the "ok" of a map index or a receive.
const anyCount = -1

// values evaluates an expression that is assigned to count variables. count matters as in Go: m[k]
// has a second value only if two are wanted. The caller must check how many values it has got.
func (f *frame) values(e ast.Expr, count int) []value {
	switch e := ast.Unparen(e).(type) {
	case *ast.CallExpr:
		return f.call(e, count)
	case *ast.IndexExpr:
		x := f.concrete(e.X)
		if x.Kind() != reflect.Map {
			return []value{f.element(x, e)}
		}
		v, ok := mapElement(x, f.evalAs(e.Index, x.Type().Key()))
		return withOK(v, ok, count)
	case *ast.UnaryExpr:
		if e.Op == token.ARROW {
			v, ok := f.receive(f.channel(e.X, reflect.RecvDir))
			return withOK(v, ok, count)
		}
	}
	return []value{f.expression(e, nil)}
}

func withOK(v value, ok bool, count int) []value {
	if count == 2 {
		return []value{v, valueOf(ok)}
	}
	return []value{v}
}

// list evaluates expressions that have one value each. hint returns the expected type of each, or
// nil. As in compiled Go, variables are read only after all calls in the list have run.
func (f *frame) list(list []ast.Expr, hint func(i int) reflect.Type) []value {
	values := make([]value, len(list))
	for i, e := range list {
		values[i] = f.expression(e, hint(i))
	}
	return phrase.Each(values, snapshot)
}

// evalAs evaluates an expression, and converts it for a variable of the type t.
func (f *frame) evalAs(e ast.Expr, t reflect.Type) value { return f.convert(e, f.expression(e, t), t) }

// concrete evaluates an expression to a value that is neither untyped nor an interface.
func (f *frame) concrete(e ast.Expr) value {
	v := dynamic(f.expression(e, nil))
	if !v.IsValid() {
		panic(f.runtimeErrorf(e, "%s is nil", f.text(e)))
	}
	return f.withDefaultType(e, v)
}

// expression evaluates to one value. hint is the type that it will need, or nil.
func (f *frame) expression(e ast.Expr, hint reflect.Type) value {
	if v, found := f.find(e); found { // a variable or a constant
		return v
	}
	switch e := e.(type) {
	case *ast.Ident:
		panic(f.undefined(e))
	case *ast.ParenExpr:
		return f.expression(e.X, hint)
	case *ast.BasicLit:
		return f.basicLiteral(e)
	case *ast.CompositeLit:
		return f.composite(e, hint)
	case *ast.FuncLit:
		return valueOf(&closure{e, *f})
	case *ast.SelectorExpr:
		return f.selector(e)
	case *ast.SliceExpr:
		return f.slice(e)
	case *ast.UnaryExpr:
		return f.unary(e, hint)
	case *ast.BinaryExpr:
		return f.binary(e, hint)
	case *ast.StarExpr:
		return f.dereference(e.X, f.concrete(e.X))
	case *ast.CallExpr, *ast.IndexExpr:
		values := f.values(e, 1)
		if len(values) != 1 {
			panic(f.errorf(e, "%s returns %d values, but one is needed here", f.text(e), len(values)))
		}
		return values[0]
	}
	panic(f.errorf(e, "%s is not a value", f.text(e)))
}

func (f *frame) dereference(e ast.Expr, pointer value) value {
	switch {
	case pointer.Kind() != reflect.Pointer:
		panic(f.errorf(e, "cannot dereference %s", describe(pointer)))
	case pointer.IsNil():
		panic(f.runtimeErrorf(e, "%s is a nil pointer", f.text(e)))
	}
	return pointer.Elem()
}

func (f *frame) selector(e *ast.SelectorExpr) value {
	if _, found := f.find(e.X); !found && nameOf(e) != "" { // an unknown pkg.Name
		panic(f.undefined(e))
	}
	x, name := f.concrete(e.X), e.Sel.Name
	if x.MethodByName(name).IsValid() {
		return snapshot(x).MethodByName(name)
	}
	if _, ok := reflect.PointerTo(x.Type()).MethodByName(name); ok {
		if !x.CanAddr() {
			panic(f.errorf(e.Sel, "%s needs a pointer; first assign %s to a variable", name, f.text(e.X)))
		}
		return x.Addr().MethodByName(name)
	}
	index := f.fieldIndex(x.Type(), e.Sel)
	if x.Kind() == reflect.Pointer {
		x = f.dereference(e.X, x)
	}
	defer f.locatePanic(e.Sel) // an embedded pointer may be nil
	return x.FieldByIndex(index)
}

func (f *frame) fieldIndex(t reflect.Type, name *ast.Ident) []int {
	if s := pointee(t); s.Kind() == reflect.Struct {
		if field, ok := s.FieldByName(name.Name); ok && field.IsExported() {
			return field.Index
		}
	}
	hint := phrase.DidYouMean(name.Name, slices.Sorted(maps.Keys(membersOf(t))))
	panic(f.errorf(name, "%s has no exported field or method %s%s", t, name.Name, hint))
}

func mapElement(m, key value) (value, bool) {
	if v := m.MapIndex(key); v.IsValid() {
		return v, true
	}
	return reflect.Zero(m.Type().Elem()), false
}

// sequence returns x as a string, a slice or an array. An array is not copied, so that its elements
// can be assigned to.
func (f *frame) sequence(e ast.Expr, x value) value {
	switch {
	case x.Kind() == reflect.Array:
		return x
	case x.Kind() == reflect.String, x.Kind() == reflect.Slice:
		return snapshot(x)
	case pointee(x.Type()).Kind() == reflect.Array:
		return f.dereference(e, x)
	}
	panic(f.errorf(e, "%s has no elements", describe(x)))
}

func (f *frame) element(x value, e *ast.IndexExpr) value {
	x = f.sequence(e.X, x)
	return x.Index(f.index(e.Index, x.Len()))
}

// index evaluates an integer from 0 to limit-1.
func (f *frame) index(e ast.Expr, limit int) int {
	n := f.toCount(e, f.expression(e, nil))
	if n >= limit {
		panic(f.runtimeErrorf(e, "%d is out of range: it must be less than %d", n, limit))
	}
	return n
}

func (f *frame) slice(e *ast.SliceExpr) value {
	x := f.sequence(e.X, f.concrete(e.X))
	if x.Kind() == reflect.Array && !x.CanAddr() {
		x = variableOf(x) // only an array with an address can be sliced
	}
	low, high, capacity := 0, x.Len(), x.Len()
	if x.Kind() == reflect.Slice {
		capacity = x.Cap()
	}
	if e.Low != nil {
		low = f.index(e.Low, capacity+1)
	}
	if e.High != nil {
		high = f.index(e.High, capacity+1)
	}
	if low > high {
		panic(f.runtimeErrorf(e.Low, "slice bounds out of range [%d:%d]", low, high))
	}
	if e.Slice3 {
		return snapshot(x.Slice3(low, high, f.index(e.Max, capacity+1)))
	}
	return snapshot(x.Slice(low, high))
}
