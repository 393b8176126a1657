package eval

import (
	"cmp"
	"go/ast"
	"go/constant"
	"go/token"
	"math"
	"reflect"
)

// This file implements Go's constants for the interpreter, with package go/constant. An error is
// reported by a panic that ends the typed line.

// maxConstantBits is the precision of integer constants, as in Go's compiler.
const maxConstantBits = 512

// constValue is a constant. Its arithmetic is exact, and an overflow is an error.
type constValue struct {
	exact constant.Value
	// typ is the constant's type if typed is set, and otherwise its default type, such as int.
	typ   reflect.Type
	typed bool
}

func untyped(c constant.Value, defaultType string) value {
	return valueOf(constValue{exact: c, typ: basicTypes[defaultType]})
}

func isUntyped(v value) bool {
	c, ok := as[constValue](v)
	return ok && !c.typed
}

func isInteger(t reflect.Type) bool { return t.Kind() >= reflect.Int && t.Kind() <= reflect.Uintptr }
func isNumber(t reflect.Type) bool  { return t.Kind() >= reflect.Int && t.Kind() <= reflect.Float64 }

var literalTypes = map[token.Token]string{token.INT: "int", token.CHAR: "rune", token.FLOAT: "float64", token.STRING: "string"}

func (f *frame) basicLiteral(e *ast.BasicLit) value {
	exact := constant.MakeFromLiteral(e.Value, e.Kind, 0)
	defaultType := basicTypes[literalTypes[e.Kind]]
	return f.checkedConstant(e, constValue{exact: exact, typ: defaultType})
}

// represent converts the constant to the type t. ok is false if it does not fit. Rounding to a
// float is allowed.
func (c constValue) represent(t reflect.Type) (v value, ok bool) {
	v = reflect.New(t).Elem()
	switch {
	case !isNumber(c.typ) && c.typ.Kind() == t.Kind():
		return valueOf(constant.Val(c.exact)).Convert(t), true
	case !isNumber(c.typ): // a string or a bool fits no other kind
	case v.CanInt():
		n, exact := constant.Int64Val(constant.ToInt(c.exact))
		v.SetInt(n)
		ok = exact && !v.OverflowInt(n)
	case v.CanUint():
		n, exact := constant.Uint64Val(constant.ToInt(c.exact))
		v.SetUint(n)
		ok = exact && !v.OverflowUint(n)
	case v.CanFloat():
		x, _ := constant.Float64Val(c.exact)
		v.SetFloat(x)
		ok = !math.IsInf(v.Float(), 0)
	}
	return snapshot(v), ok
}

// checkedConstant returns c as an operand, and fails if it overflows. A typed constant is rounded
// to its type.
func (f *frame) checkedConstant(at ast.Node, c constValue) value {
	tooManyBits := c.exact.Kind() == constant.Int && constant.BitLen(c.exact) > maxConstantBits
	if tooManyBits || c.exact.Kind() == constant.Unknown {
		panic(f.errorf(at, "constant overflow"))
	}
	if c.typed {
		switch v, ok := c.represent(c.typ); {
		case !ok:
			panic(f.errorf(at, "the constant %s does not fit into %s", c.exact, c.typ))
		case v.CanFloat():
			c.exact = constant.MakeFloat64(v.Float())
		default:
			c.exact = constant.ToInt(c.exact)
		}
	}
	return valueOf(c)
}

// sameConstantType converts two numeric constants to their common type, which x + y would have in
// Go.
func (f *frame) sameConstantType(at ast.Node, x, y constValue) (constValue, constValue) {
	result := x
	yIsWider := cmp.Less(x.typ.Kind(), y.typ.Kind()) // int < rune < float64
	if y.typed || !x.typed && yIsWider {
		result = y
	}
	if x.typed && x.typ != result.typ {
		panic(f.errorf(at, "mismatched types %s and %s", x.typ, y.typ))
	}
	withCommonType := func(c constValue) constValue {
		c.typ, c.typed = result.typ, result.typed
		checked, _ := as[constValue](f.checkedConstant(at, c))
		return checked
	}
	return withCommonType(x), withCommonType(y)
}

// fold applies an operator other than a shift to two numbers.
func (f *frame) fold(at ast.Node, op token.Token, x, y constValue) value {
	x, y = f.sameConstantType(at, x, y)
	result := x
	if isComparison(op) {
		return untyped(constant.MakeBool(constant.Compare(x.exact, op, y.exact)), "bool")
	}
	f.checkOperator(at, op, result.typ)
	if (op == token.QUO || op == token.REM) && constant.Sign(y.exact) == 0 {
		panic(f.errorf(at, "division by zero"))
	}
	if op == token.QUO && isInteger(result.typ) {
		op = token.QUO_ASSIGN // how go/constant spells the division of integers
	}
	result.exact = constant.BinaryOp(x.exact, op, y.exact)
	return f.checkedConstant(at, result)
}
