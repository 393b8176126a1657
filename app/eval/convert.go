package eval

import (
	"go/ast"
	"reflect"

	"peerlab.example/peerlab/internal/valuetext"
)

// This file converts operands for assignments and calls. An operand is a reflect.Value. It can also
// hold a constant (constValue) or a function literal (*closure), whose type depends on where it is
// used. The zero Value is the untyped nil.

// typeOf returns the type of an operand. An untyped constant has its default type, and nil has the
// type any.
func typeOf(v value) reflect.Type {
	if c, ok := as[constValue](v); ok {
		return c.typ
	}
	if !v.IsValid() {
		return anyType
	}
	return v.Type()
}

// describe names an operand in an error.
func describe(v value) string {
	if c, ok := as[constValue](v); ok && !c.typed {
		return "the constant " + c.exact.String()
	}
	if !v.IsValid() {
		return "nil"
	}
	return "a value of type " + typeText(typeOf(v))
}

func canBeNil(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Chan, reflect.Func, reflect.Interface, reflect.Map, reflect.Pointer, reflect.Slice, reflect.UnsafePointer:
		return true
	}
	return false
}

// assignable reports whether Go allows the assignment.
func assignable(v value, t reflect.Type) bool {
	if c, ok := as[constValue](v); ok && !c.typed && t.Kind() != reflect.Interface {
		_, fits := c.represent(t)
		return fits
	}
	if !v.IsValid() {
		return canBeNil(t)
	}
	return typeOf(v).AssignableTo(t)
}

// withDefaultType returns what "x := v" stores.
func (f *frame) withDefaultType(at ast.Node, v value) value {
	if !v.IsValid() {
		panic(f.errorf(at, "nil has no type here"))
	}
	if c, ok := as[constValue](v); ok {
		return f.convert(at, v, c.typ)
	}
	return v
}

// convert returns a copy of v that has the type t, as an assignment to a variable of that type
// would. at is the position for an error.
func (f *frame) convert(at ast.Node, v value, t reflect.Type) value {
	if c, ok := as[*closure](v); ok && t != v.Type() {
		return f.convertClosure(at, c, t)
	}
	switch c, isConstant := as[constValue](v); {
	case !assignable(v, t):
		return f.coerce(at, v, t)
	case !v.IsValid():
		return reflect.Zero(t)
	case isConstant && t.Kind() == reflect.Interface:
		v = f.withDefaultType(at, v)
	case isConstant:
		v, _ = c.represent(t)
	}
	return v.Convert(t)
}

func (f *frame) convertClosure(at ast.Node, c *closure, t reflect.Type) value {
	if t.Kind() == reflect.Interface && c.ownType() != nil {
		return f.convert(at, f.callback(c, c.ownType()), t)
	}
	if !c.fits(t) {
		panic(f.errorf(at, "cannot use %s as %s", c.definedIn.text(c.literal.Type), typeText(signatureOf(t))))
	}
	return f.callback(c, t)
}

// stringer lets interpreted code pass a string where a library wants a fmt.Stringer, for example as
// the member of a hash ring. The code cannot declare such a type itself.
type stringer string

func (s stringer) String() string { return string(s) }

// coerce performs the assignments that Go rejects but eval allows, such as a string to a []byte.
func (f *frame) coerce(at ast.Node, v value, t reflect.Type) value {
	_, isConstant := as[constValue](v)
	isString := typeOf(v) == basicTypes["string"]
	switch {
	case v.Kind() == reflect.Interface:
		return f.convert(at, v.Elem(), t)
	case isString && t == reflect.TypeFor[[]byte]():
		return f.withDefaultType(at, v).Convert(t)
	case isString && reflect.TypeFor[stringer]().AssignableTo(t):
		return valueOf(stringer(f.withDefaultType(at, v).String())).Convert(t)
	case isConstant && t.Kind() == reflect.Pointer && assignable(v, t.Elem()):
		return variableOf(f.convert(at, v, t.Elem())).Addr().Convert(t)
	case isConstant && isString && t.Kind() != reflect.Interface:
		parsed, err := valuetext.Parse(f.withDefaultType(at, v).String(), t)
		if err != nil {
			panic(f.errorf(at, "cannot use %s as %s: %v", describe(v), typeText(t), err))
		}
		return snapshot(parsed)
	}
	panic(f.errorf(at, "cannot use %s as %s", describe(v), typeText(t)))
}

// conversion evaluates T(v).
func (f *frame) conversion(at ast.Node, v value, t reflect.Type) value {
	if c, ok := as[constValue](v); ok && isNumber(c.typ) && isNumber(t) {
		return f.checkedConstant(at, constValue{c.exact, t, true})
	}
	v = dynamic(v)
	if _, isClosure := as[*closure](v); !isClosure && v.IsValid() && typeOf(v).ConvertibleTo(t) {
		return f.withDefaultType(at, v).Convert(t)
	}
	return f.convert(at, v, t)
}
