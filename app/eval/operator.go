package eval

import (
	"cmp"
	"go/ast"
	"go/constant"
	"go/token"
	"math"
	"reflect"
)

// This file evaluates Go's operators. A value is a reflect.Value, which may also wrap a constant
// (constValue). A hint is the type that the surrounding code expects of the result, or nil. An
// error is reported by a panic that ends the typed line.

func isComparison(op token.Token) bool { return op.Precedence() == token.EQL.Precedence() }
func isShift(op token.Token) bool      { return op == token.SHL || op == token.SHR }

func (f *frame) unary(e *ast.UnaryExpr, hint reflect.Type) value {
	switch e.Op {
	case token.ARROW:
		return f.values(e, 1)[0] // values implements the receive
	case token.NOT:
		return valueOf(!f.condition(e.X))
	case token.AND:
		if v := f.expression(e.X, hint); v.CanAddr() {
			return v.Addr()
		}
		panic(f.errorf(e, "cannot take the address of %s; first assign it to a variable", f.text(e.X)))
	}
	x := dynamic(f.expression(e.X, hint))
	t := typeOf(x)
	if !isNumber(t) || e.Op == token.TILDE || e.Op == token.XOR && !isInteger(t) {
		panic(f.errorf(e, "operator %s is not defined on %s", e.Op, describe(x)))
	}
	switch c, isConstant := as[constValue](x); {
	case isConstant:
		var unsignedBits uint
		if e.Op == token.XOR && reflect.Zero(t).CanUint() {
			unsignedBits = 8 * uint(t.Size())
		}
		c.exact = constant.UnaryOp(e.Op, c.exact, unsignedBits)
		return f.checkedConstant(e, c)
	// -x is x * -1, and ^x is x ^ -1.
	case e.Op == token.SUB:
		return calculate(token.MUL, x, valueOf(-1).Convert(t))
	case e.Op == token.XOR:
		return calculate(token.XOR, x, valueOf(-1).Convert(t))
	}
	return snapshot(x)
}

func (f *frame) binary(e *ast.BinaryExpr, hint reflect.Type) value {
	switch {
	case e.Op == token.LAND:
		return valueOf(f.condition(e.X) && f.condition(e.Y))
	case e.Op == token.LOR:
		return valueOf(f.condition(e.X) || f.condition(e.Y))
	case isComparison(e.Op):
		hint = nil
	}
	x := f.expression(e.X, hint)
	yHint := hint
	if isShift(e.Op) {
		yHint = nil
	} else if !isUntyped(x) {
		yHint = typeOf(x)
	}
	y := f.expression(e.Y, yHint)
	atOperator := &ast.Ident{NamePos: e.OpPos}
	return f.operate(atOperator, e.Op, x, y, hint)
}

// operate applies a binary operator, other than && and ||, to evaluated operands.
func (f *frame) operate(at ast.Node, op token.Token, x, y value, hint reflect.Type) value {
	defer f.locatePanic(at)
	a, xConstant := as[constValue](x)
	b, yConstant := as[constValue](y)
	switch {
	case isShift(op):
		return f.shift(at, op, dynamic(x), y, hint)
	case xConstant && yConstant && isNumber(a.typ) && isNumber(b.typ):
		return f.fold(at, op, a, b)
	case op == token.EQL || op == token.NEQ:
		return valueOf(f.equal(at, x, y) == (op == token.EQL))
	}
	x, y = f.sameType(at, dynamic(x), dynamic(y))
	f.checkOperator(at, op, x.Type())
	if x.Kind() == reflect.String && x.Len()+y.Len() > maxBytes {
		panic(f.runtimeErrorf(at, "the string is longer than %d MiB", maxBytes>>20))
	}
	result := calculate(op, x, y)
	if xConstant && yConstant && result.Kind() == reflect.String {
		return untyped(constant.MakeString(result.String()), "string")
	}
	return result
}

func (f *frame) checkOperator(at ast.Node, op token.Token, t reflect.Type) {
	forStrings := op == token.ADD || isComparison(op)
	forFloats := forStrings || op == token.SUB || op == token.MUL || op == token.QUO
	defined := isInteger(t) || isNumber(t) && forFloats || t.Kind() == reflect.String && forStrings
	if !defined {
		panic(f.errorf(at, "operator %s is not defined on %s", op, typeText(t)))
	}
}

func (f *frame) equal(at ast.Node, x, y value) bool {
	if !x.IsValid() {
		x, y = y, x
	}
	if !y.IsValid() && x.IsValid() && canBeNil(x.Type()) {
		return x.IsNil()
	}
	x, y = f.sameType(at, x, y)
	if !x.Type().Comparable() {
		panic(f.errorf(at, "%s can only be compared to nil", typeText(x.Type())))
	}
	return x.Equal(y)
}

// sameType gives both operands the same type. It converts y to the type of x if x is typed and y
// fits, or else x to the type of y. If neither works, the operands are mismatched.
func (f *frame) sameType(at ast.Node, x, y value) (value, value) {
	// adapts reports whether v can take the type of other. Any untyped constant may try to become a
	// named number, because a string such as "2s" can stand for a duration.
	adapts := func(v, other value) bool {
		t := typeOf(other)
		named := isNumber(t) && t.PkgPath() != ""
		return v.IsValid() && other.IsValid() && (assignable(v, t) || isUntyped(v) && named)
	}
	t := typeOf(x)
	if isUntyped(x) || !adapts(y, x) {
		t = typeOf(y)
		onlyYIsUntyped := isUntyped(y) && !isUntyped(x) // a typed x never adapts to an untyped y
		if !adapts(x, y) || onlyYIsUntyped {
			panic(f.errorf(at, "mismatched operands: %s and %s", describe(x), describe(y)))
		}
	}
	return f.convert(at, x, t), f.convert(at, y, t)
}

// toCount converts an index, a size or a shift count to an int. It fails unless v is an integer
// that is not negative.
func (f *frame) toCount(at ast.Node, v value) int {
	const invalid = "this must be an integer that is not negative"
	if isUntyped(v) {
		v = f.convert(at, v, basicTypes["int"])
	}
	v = f.withDefaultType(at, dynamic(v))
	switch {
	case v.CanUint():
		return int(min(v.Uint(), math.MaxInt))
	case v.CanInt() && v.Int() >= 0:
		return int(min(v.Int(), math.MaxInt))
	case v.CanInt():
		panic(f.runtimeErrorf(at, invalid))
	}
	panic(f.errorf(at, invalid))
}

func (f *frame) shift(at ast.Node, op token.Token, x, y value, hint reflect.Type) value {
	// A larger count gives the same result, but could make a constant use up the memory.
	n := uint(min(f.toCount(at, y), maxConstantBits+1))
	c, xConstant := as[constValue](x)
	if _, yConstant := as[constValue](y); xConstant && yConstant && isInteger(c.typ) {
		c.exact = constant.Shift(c.exact, op, n)
		return f.checkedConstant(at, c)
	}
	if isUntyped(x) && hint != nil && isNumber(hint) { // the 1 of 1<<n has the type of the result
		x = f.convert(at, x, hint)
	}
	x = f.withDefaultType(at, x)
	f.checkOperator(at, op, x.Type())
	if x.CanInt() {
		return valueOf(shifted(op, x.Int(), n)).Convert(x.Type())
	}
	return valueOf(shifted(op, x.Uint(), n)).Convert(x.Type())
}

func shifted[T int64 | uint64](op token.Token, x T, n uint) T {
	if op == token.SHL {
		return x << n
	}
	return x >> n
}

// calculate applies op to two operands of the same type. It computes with 64 bits and converts the
// result back, so an overflow wraps around as it would in a narrower type.
func calculate(op token.Token, x, y value) value {
	var result any
	switch {
	case x.CanInt():
		result = integerResult(op, x.Int(), y.Int())
	case x.CanUint():
		result = integerResult(op, x.Uint(), y.Uint())
	case x.CanFloat():
		result = numberResult(op, x.Float(), y.Float())
	default:
		result = compareOrAdd(op, x.String(), y.String())
	}
	if isComparison(op) {
		return valueOf(result)
	}
	return valueOf(result).Convert(x.Type())
}

func integerResult[T int64 | uint64](op token.Token, x, y T) any {
	switch op {
	case token.REM:
		return x % y
	case token.AND:
		return x & y
	case token.OR:
		return x | y
	case token.XOR:
		return x ^ y
	case token.AND_NOT:
		return x &^ y
	}
	return numberResult(op, x, y)
}

func numberResult[T int64 | uint64 | float64](op token.Token, x, y T) any {
	switch op {
	case token.SUB:
		return x - y
	case token.MUL:
		return x * y
	case token.QUO:
		return x / y
	}
	return compareOrAdd(op, x, y)
}

func compareOrAdd[T cmp.Ordered](op token.Token, x, y T) any {
	switch op {
	case token.LSS:
		return x < y
	case token.LEQ:
		return x <= y
	case token.GTR:
		return x > y
	case token.GEQ:
		return x >= y
	}
	return x + y
}
