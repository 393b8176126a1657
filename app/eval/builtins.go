package eval

import (
	"go/ast"
	"go/constant"
	"go/token"
	"reflect"
)

// This file interprets calls of Go's built-in functions. A value is a reflect.Value, or a constant
// wrapped in one. An error is reported by a panic that ends the typed line.

// builtins has the signatures of the built-in functions.
var builtins = map[string]string{
	"append": "func([]T, ...T) []T", "cap": "func(v) int", "close": "func(chan T)",
	"copy": "func(dst, src []T) int", "delete": "func(map[K]V, K)", "len": "func(v) int",
	"make": "func(T, size ...int) T", "max": "func(T, ...T) T", "min": "func(T, ...T) T",
	"new": "func(T) *T", "print": "func(...any)",
}

func (f *frame) builtin(e *ast.CallExpr) []value {
	name := nameOf(e.Fun)
	if e.Ellipsis.IsValid() && name != "append" {
		panic(f.errorf(e, "cannot use ... with %s", name))
	}
	switch name {
	case "print":
		f.print(e, f.operands(e, nil))
	case "close":
		f.channel(f.onlyArgument(e), reflect.SendDir).Close()
	case "delete":
		f.deleteKey(e)
	case "make":
		return []value{f.makeValue(e)}
	case "new":
		return []value{f.newVariable(f.onlyArgument(e))}
	case "append":
		return []value{f.appendElements(e)}
	case "copy":
		return []value{valueOf(f.copyElements(e))}
	case "min":
		return []value{f.minOrMax(e, token.LSS)}
	case "max":
		return []value{f.minOrMax(e, token.GTR)}
	case "len":
		return []value{valueOf(f.container(f.onlyArgument(e)).Len())}
	case "cap":
		x := f.container(f.onlyArgument(e))
		f.checkUsage(e, x.Kind() != reflect.Map && x.Kind() != reflect.String, "an array, a slice or a channel")
		return []value{valueOf(x.Cap())}
	}
	return nil
}

// checkUsage fails the call e unless ok is true. needs describes the right arguments.
func (f *frame) checkUsage(e *ast.CallExpr, ok bool, needs string) {
	if !ok {
		panic(f.errorf(e, "%s needs %s", f.text(e.Fun), needs))
	}
}

// container evaluates to a value that has a length.
func (f *frame) container(e ast.Expr) value {
	x := f.concrete(e)
	if x.Kind() == reflect.Map || x.Kind() == reflect.Chan {
		return x
	}
	return f.sequence(e, x)
}

func (f *frame) makeValue(e *ast.CallExpr) value {
	const needs = "a slice type and a length, or a map or channel type, as in make([]byte, 64)"
	f.checkUsage(e, len(e.Args) > 0, needs)
	t, sizes := f.resolveType(e.Args[0], nil), e.Args[1:]
	isSlice := t.Kind() == reflect.Slice && (len(sizes) == 1 || len(sizes) == 2)
	isMapOrChan := (t.Kind() == reflect.Map || t.Kind() == reflect.Chan) && len(sizes) <= 1
	f.checkUsage(e, isSlice || isMapOrChan, needs)
	var length, capacity int
	for i, size := range f.list(sizes, func(int) reflect.Type { return nil }) {
		capacity = f.toCount(sizes[i], size)
		if i == 0 {
			length = capacity
		}
	}
	if t.Kind() == reflect.Map {
		return reflect.MakeMap(t) // the size is only a hint
	}
	if length > capacity {
		panic(f.runtimeErrorf(e, "the length %d is larger than the capacity %d", length, capacity))
	}
	f.checkAllocation(e, t, capacity)
	if isSlice {
		return reflect.MakeSlice(t, length, capacity)
	}
	return reflect.MakeChan(reflect.ChanOf(reflect.BothDir, t.Elem()), capacity).Convert(t)
}

func (f *frame) checkAllocation(at ast.Node, t reflect.Type, elements int) {
	if elements > maxElements(t.Elem()) {
		panic(f.runtimeErrorf(at, "a %s of %d elements is larger than the limit of %d MiB",
			typeText(t), elements, maxBytes>>20))
	}
}

// newVariable evaluates new(T) or new(x).
func (f *frame) newVariable(e ast.Expr) value {
	if f.isType(e) {
		return reflect.New(f.resolveType(e, nil))
	}
	return variableOf(f.withDefaultType(e, f.expression(e, nil))).Addr()
}

func (f *frame) appendElements(e *ast.CallExpr) value {
	const needs = "a slice, and then elements or one slice with ..."
	listsElements := len(e.Args) > 0 && !e.Ellipsis.IsValid()
	f.checkUsage(e, listsElements || len(e.Args) == 2, needs)
	slice := f.concrete(e.Args[0])
	f.checkUsage(e, slice.Kind() == reflect.Slice, needs)
	elemType := slice.Type().Elem()
	more := reflect.Zero(reflect.SliceOf(elemType))
	if e.Ellipsis.IsValid() {
		more = f.sourceSlice(e.Args[1], elemType)
	} else {
		for i, v := range f.list(e.Args[1:], func(int) reflect.Type { return elemType }) {
			more = reflect.Append(more, f.convert(e.Args[1+i], v, elemType))
		}
	}
	if length := slice.Len() + more.Len(); length > slice.Cap() {
		f.checkAllocation(e, slice.Type(), length)
	}
	return reflect.AppendSlice(snapshot(slice), more)
}

// sourceSlice evaluates the slice that append or copy reads from. As in Go, a string can stand for
// a slice of bytes.
func (f *frame) sourceSlice(e ast.Expr, elemType reflect.Type) value {
	t := reflect.SliceOf(elemType)
	v := dynamic(f.expression(e, t))
	if typeOf(v).Kind() == reflect.String && elemType == basicTypes["byte"] {
		return f.conversion(e, v, t)
	}
	return f.convert(e, v, t)
}

func (f *frame) copyElements(e *ast.CallExpr) int {
	const needs = "two slices, as in copy(dst, src)"
	f.checkUsage(e, len(e.Args) == 2, needs)
	dst := f.concrete(e.Args[0])
	f.checkUsage(e, dst.Kind() == reflect.Slice, needs)
	return reflect.Copy(dst, f.sourceSlice(e.Args[1], dst.Type().Elem()))
}

func (f *frame) deleteKey(e *ast.CallExpr) {
	const needs = "a map and a key"
	f.checkUsage(e, len(e.Args) == 2, needs)
	m := f.concrete(e.Args[0])
	f.checkUsage(e, m.Kind() == reflect.Map, needs)
	key := f.evalAs(e.Args[1], m.Type().Key())
	f.awaitMapWritable(e)
	m.SetMapIndex(key, value{}) // the zero Value deletes the key
}

// minOrMax evaluates min if op is <, and max if op is >.
func (f *frame) minOrMax(e *ast.CallExpr, op token.Token) value {
	values := f.operands(e, nil)
	f.checkUsage(e, len(values) > 0, "at least one argument")
	best := values[0]
	for _, v := range values { // the first round checks the type of a single argument
		best = f.firstInOrder(e, op, best, v)
	}
	return best
}

// firstInOrder returns the smaller of x and y if op is <, and the larger if op is >.
func (f *frame) firstInOrder(at ast.Node, op token.Token, x, y value) value {
	a, xConstant := as[constValue](x)
	b, yConstant := as[constValue](y)
	if xConstant && yConstant && isNumber(a.typ) && isNumber(b.typ) {
		a, b = f.sameConstantType(at, a, b)
		if constant.Compare(b.exact, op, a.exact) {
			return valueOf(b)
		}
		return valueOf(a)
	}
	if !xConstant || !yConstant {
		x, y = f.sameType(at, dynamic(x), dynamic(y))
	}
	switch { // floats need Go's rules for NaN and negative zero
	case x.CanFloat() && op == token.LSS:
		return valueOf(min(x.Float(), y.Float())).Convert(x.Type())
	case x.CanFloat():
		return valueOf(max(x.Float(), y.Float())).Convert(x.Type())
	case f.operate(at, op, y, x, nil).Bool():
		return y
	}
	return x
}
