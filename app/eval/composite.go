package eval

import (
	"go/ast"
	"reflect"
)

// This file interprets composite literals, such as T{A: 1} and []int{1, 2}. An error is reported by
// a panic that ends the typed line.

// maxBytes limits one allocation, so that a mistyped size does not end the process.
const maxBytes = 64 << 20

func maxElements(elemType reflect.Type) int { return int(maxBytes / max(1, elemType.Size())) }

// composite evaluates a literal. t is the type that the surrounding code expects, or nil. A literal
// that names no type gets t. Otherwise t only helps to resolve an ambiguous name.
func (f *frame) composite(e *ast.CompositeLit, t reflect.Type) value {
	if array, ok := e.Type.(*ast.ArrayType); ok {
		if _, counted := array.Len.(*ast.Ellipsis); counted {
			elemType := f.resolveType(array.Elt, nil)
			elements := f.sliceLiteral(e, elemType, maxElements(elemType))
			return elements.Convert(reflect.ArrayOf(elements.Len(), elemType))
		}
	}
	switch {
	// Do not use an interface as the hint: where io.Reader is expected, bytes.Reader would be taken
	// for an import alias of it.
	case e.Type != nil && t != nil && t.Kind() == reflect.Interface:
		t = f.resolveType(e.Type, nil)
	case e.Type != nil:
		t = f.resolveType(e.Type, t)
	case t == nil:
		panic(f.errorf(e, "this literal needs a type"))
	// As in []*T{{…}}, the literal stands for &T{…}.
	case t.Kind() == reflect.Pointer && t.Elem().Kind() != reflect.Pointer:
		return f.composite(e, t.Elem()).Addr()
	}
	v := reflect.New(t).Elem()
	switch t.Kind() {
	case reflect.Struct:
		f.fillStruct(e, v)
	case reflect.Slice:
		v.Set(f.sliceLiteral(e, t.Elem(), maxElements(t.Elem())))
	case reflect.Array:
		reflect.Copy(v, f.sliceLiteral(e, t.Elem(), t.Len()))
	case reflect.Map:
		v.Set(reflect.MakeMap(t))
		for _, element := range e.Elts {
			pair := f.pair(element)
			v.SetMapIndex(f.evalAs(pair.Key, t.Key()), f.evalAs(pair.Value, t.Elem()))
		}
	default:
		panic(f.errorf(e, "%s is not a struct, a slice, an array or a map", t))
	}
	return v
}

func (f *frame) pair(e ast.Expr) *ast.KeyValueExpr {
	pair, ok := e.(*ast.KeyValueExpr)
	if !ok {
		panic(f.errorf(e, "missing key or field name; write: KEY: VALUE"))
	}
	return pair
}

func (f *frame) fillStruct(e *ast.CompositeLit, v value) {
	given := map[string]bool{}
	for i, element := range e.Elts {
		_, keyed := e.Elts[0].(*ast.KeyValueExpr)
		positional := !keyed && len(e.Elts) == v.NumField()
		if positional && v.Field(i).CanSet() {
			v.Field(i).Set(f.evalAs(element, v.Field(i).Type()))
			continue
		}
		pair := f.pair(element)
		name, ok := pair.Key.(*ast.Ident)
		if !ok || given[name.Name] {
			panic(f.errorf(pair, "invalid or duplicate field name %s", f.text(pair.Key)))
		}
		given[name.Name] = true
		field := v.FieldByIndex(f.fieldIndex(v.Type(), name))
		field.Set(f.evalAs(pair.Value, field.Type()))
	}
}

// sliceLiteral evaluates the elements of a slice or array literal, which may have indexes as keys.
// It returns a slice of at most limit elements.
func (f *frame) sliceLiteral(e *ast.CompositeLit, elemType reflect.Type, limit int) value {
	elements := map[int]value{} // by index
	next, length := 0, 0
	for _, element := range e.Elts {
		if pair, ok := element.(*ast.KeyValueExpr); ok {
			next, element = f.index(pair.Key, limit), pair.Value
		}
		if next >= limit || elements[next].IsValid() {
			panic(f.errorf(element, "index %d is out of range, or a duplicate", next))
		}
		elements[next] = f.evalAs(element, elemType)
		next++
		length = max(length, next)
	}
	slice := reflect.MakeSlice(reflect.SliceOf(elemType), length, length)
	for i, v := range elements {
		slice.Index(i).Set(v)
	}
	return slice
}
