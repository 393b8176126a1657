package eval

import (
	"go/ast"
	"go/token"
	"reflect"
)

// assignTarget is the left side of an assignment: a variable, an element of a map, or a name to
// define.
type assignTarget struct {
	at         ast.Expr
	of         reflect.Type // nil for a name
	variable   value
	inMap, key value
}

func (f *frame) assignment(s *ast.AssignStmt) {
	if s.Tok != token.ASSIGN && s.Tok != token.DEFINE {
		if len(s.Lhs) > 1 || len(s.Rhs) > 1 {
			panic(f.errorf(s, "%s needs one value on each side", s.Tok))
		}
		f.update(s.Lhs[0], s.Tok-token.ADD_ASSIGN+token.ADD, s.Rhs[0])
		return
	}
	targets := f.targets(s.Lhs, s.Tok)
	var values []value
	if len(s.Rhs) == 1 && len(targets) > 1 {
		values = f.values(s.Rhs[0], len(targets))
	} else {
		values = f.list(s.Rhs, func(i int) reflect.Type { return targets[min(i, len(targets)-1)].of })
	}
	if len(values) != len(targets) {
		panic(f.errorf(s, "assignment mismatch: %d on the left, but %d on the right", len(targets), len(values)))
	}
	if s.Tok == token.DEFINE && len(targets) > 1 {
		f.reuseVariables(targets, values)
	}
	f.store(targets, values)
}

// reuseVariables lets "a, err := …" assign to the variables that the block has. Where Go would reject
// the type, the name gets a new variable, so that the names of earlier lines stay free.
func (f *frame) reuseVariables(targets []assignTarget, values []value) {
	for i, t := range targets {
		old := f.findInBlock(nameOf(t.at))
		if old.IsValid() && assignable(values[i], old.Type()) {
			targets[i].variable, targets[i].of = old, old.Type()
		}
	}
}

// update runs "x op= y". As in Go, it reads x after the calls in y.
func (f *frame) update(x ast.Expr, op token.Token, y ast.Expr) {
	t := f.target(x)
	operand, old := f.expression(y, t.of), t.variable
	if t.inMap.IsValid() {
		f.awaitPrinting(x) // so that store does not wait
		old, _ = mapElement(t.inMap, t.key)
	}
	f.store([]assignTarget{t}, []value{f.operate(x, op, old, operand, nil)})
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
			return assignTarget{at: e, of: x.Type().Elem(), inMap: snapshot(x), key: f.evalAs(index.Index, x.Type().Key())}
		}
		v = f.element(x, index)
	} else {
		v = f.expression(e, nil)
	}
	if !v.CanSet() {
		panic(f.errorf(e, "cannot assign to %s", f.text(e)))
	}
	return assignTarget{at: e, of: v.Type(), variable: v}
}

// store assigns nothing unless all values fit.
func (f *frame) store(targets []assignTarget, values []value) {
	for i, t := range targets {
		if t.of == nil {
			values[i] = f.withDefaultType(t.at, values[i])
		} else {
			values[i] = f.convert(t.at, values[i], t.of)
		}
	}
	for i, t := range targets {
		switch {
		case t.of == nil:
			f.define(nameOf(t.at), values[i])
		case t.inMap.IsValid():
			f.awaitPrinting(t.at)
			t.inMap.SetMapIndex(t.key, values[i])
		default:
			t.variable.Set(values[i])
		}
	}
}
