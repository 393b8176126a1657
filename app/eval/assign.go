package eval

import (
	"go/ast"
	"go/token"
	"reflect"
)

// This file interprets assignments. As everywhere in the interpreter, a value is a reflect.Value,
// and an error is reported by a panic that ends the typed line.

// assignTarget is the left side of an assignment: a variable, an element of a map, or a name to
// define.
type assignTarget struct {
	// at is the expression on the left side.
	at ast.Expr
	// targetType is nil for _ and for a name that := defines.
	targetType reflect.Type
	// variable is set if the target is a variable, a field or an element of a slice or array.
	variable value
	// inMap and key are set if the target is an element of a map.
	inMap, key value
}

func (f *frame) assignment(s *ast.AssignStmt) {
	if s.Tok != token.ASSIGN && s.Tok != token.DEFINE {
		if len(s.Lhs) > 1 || len(s.Rhs) > 1 {
			panic(f.errorf(s, "%s needs one value on each side", s.Tok))
		}
		// Package token lists += -= … in the same order as + - …, so this turns += into +.
		f.update(s.Lhs[0], s.Tok-token.ADD_ASSIGN+token.ADD, s.Rhs[0])
		return
	}
	targets := f.targets(s.Lhs, s.Tok)
	var values []value
	if len(s.Rhs) == 1 && len(targets) > 1 { // one expression with several values, as in a, b = f()
		values = f.values(s.Rhs[0], len(targets))
	} else {
		// Surplus values get the type of the last target, and are reported below.
		values = f.list(s.Rhs, func(i int) reflect.Type { return targets[min(i, len(targets)-1)].targetType })
	}
	if len(values) != len(targets) {
		panic(f.errorf(s, "assignment mismatch: %d on the left, but %d on the right", len(targets), len(values)))
	}
	if s.Tok == token.DEFINE && len(targets) > 1 {
		f.reuseVariables(targets, values)
	}
	f.store(targets, values)
}

// reuseVariables makes "a, err := …" assign to those variables that the block already has, as Go
// does. If the new value does not fit the old type, Go rejects the line. Here the name gets a new
// variable instead, so that users can reuse the names of earlier lines.
func (f *frame) reuseVariables(targets []assignTarget, values []value) {
	for i, t := range targets {
		old := f.findInBlock(nameOf(t.at))
		if old.IsValid() && assignable(values[i], old.Type()) {
			targets[i].variable, targets[i].targetType = old, old.Type()
		}
	}
}

// update runs "x op= y". As in Go, it reads x after the calls in y.
func (f *frame) update(x ast.Expr, op token.Token, y ast.Expr) {
	t := f.target(x)
	operand, old := f.expression(y, t.targetType), t.variable
	if t.inMap.IsValid() {
		// Maps must not be written while another goroutine prints a value. Wait for that now: if
		// store waited, other code could change the element between this read and that write.
		f.awaitMapWritable(x)
		old, _ = mapElement(t.inMap, t.key)
	}
	f.store([]assignTarget{t}, []value{f.operate(x, op, old, operand, nil)}) // nil: no type hint
}

func (f *frame) targets(list []ast.Expr, tok token.Token) []assignTarget {
	targets := make([]assignTarget, len(list))
	for i, e := range list {
		switch name, isName := e.(*ast.Ident); {
		case isName && (tok == token.DEFINE || name.Name == "_"):
			targets[i].at = e
		case tok == token.DEFINE:
			panic(f.errorf(e, "%s is not a name; assign to it with =", f.text(e)))
		default:
			targets[i] = f.target(e)
		}
	}
	return targets
}

func (f *frame) target(e ast.Expr) assignTarget {
	var v value
	if index, ok := ast.Unparen(e).(*ast.IndexExpr); ok {
		x := f.concrete(index.X)
		if x.Kind() == reflect.Map {
			sameMap := snapshot(x) // copies only the reference, in case the variable is reassigned
			return assignTarget{at: e, targetType: x.Type().Elem(), inMap: sameMap, key: f.evalAs(index.Index, x.Type().Key())}
		}
		v = f.element(x, index)
	} else {
		v = f.expression(e, nil)
	}
	if !v.CanSet() {
		panic(f.errorf(e, "cannot assign to %s", f.text(e)))
	}
	return assignTarget{at: e, targetType: v.Type(), variable: v}
}

// store assigns the values to the targets. It converts all values first, so that it assigns nothing
// if one does not fit.
func (f *frame) store(targets []assignTarget, values []value) {
	for i, t := range targets {
		if t.targetType == nil {
			values[i] = f.withDefaultType(t.at, values[i])
		} else {
			values[i] = f.convert(t.at, values[i], t.targetType)
		}
	}
	for i, t := range targets {
		switch {
		case t.targetType == nil:
			f.define(nameOf(t.at), values[i])
		case t.inMap.IsValid():
			f.awaitMapWritable(t.at)
			t.inMap.SetMapIndex(t.key, values[i])
		default:
			t.variable.Set(values[i])
		}
	}
}
