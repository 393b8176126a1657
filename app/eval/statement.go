package eval

import (
	"go/ast"
	"go/token"
	"reflect"
	"time"
)

// This file interprets statements. Each returns its values and a "jump": the token RETURN, BREAK or
// CONTINUE if it leaves the enclosing block. An error is reported by a panic.
//
// Interpreted code holds the interpreter's lock. After each round, a loop releases it with an empty
// call of f.unlocked, so that other code can run and the user can interrupt the loop.

// noJump is the jump of a statement after which the next statement runs.
const noJump = token.ILLEGAL

// statements returns the values of a return statement, or else of the last statement.
func (f *frame) statements(list []ast.Stmt) (values []value, jump token.Token) {
	for _, s := range list {
		if values, jump = f.statement(s); jump != noJump {
			break
		}
	}
	return values, jump
}

func (f *frame) statement(s ast.Stmt) ([]value, token.Token) {
	defer f.locatePanic(s)
	switch s := s.(type) {
	case *ast.ExprStmt:
		values := f.values(s.X, anyCount)
		f.rejectUncalled(s, values)
		return values, noJump
	case *ast.AssignStmt:
		f.assignment(s)
	case *ast.IncDecStmt:
		op := token.ADD
		if s.Tok == token.DEC {
			op = token.SUB
		}
		f.update(s.X, op, &ast.BasicLit{ValuePos: s.TokPos, Kind: token.INT, Value: "1"})
	case *ast.SendStmt:
		channel := f.channel(s.Chan, reflect.SendDir)
		v := f.evalAs(s.Value, channel.Type().Elem())
		f.await(reflect.SelectCase{Dir: reflect.SelectSend, Chan: channel, Send: v})
	case *ast.BlockStmt:
		return f.newBlock().statements(s.List)
	case *ast.IfStmt:
		inner := f.newBlock()
		inner.statement(s.Init)
		if inner.condition(s.Cond) {
			return inner.statement(s.Body)
		}
		return inner.statement(s.Else)
	case *ast.RangeStmt:
		return f.rangeLoop(s)
	case *ast.ForStmt:
		return f.forLoop(s)
	case *ast.BranchStmt:
		return nil, s.Tok
	case *ast.ReturnStmt:
		return f.returnValues(s), token.RETURN
	}
	return nil, noJump
}

func (f *frame) condition(e ast.Expr) bool {
	v := f.concrete(e)
	if v.Kind() != reflect.Bool {
		panic(f.errorf(e, "cannot use %s as a condition", describe(v)))
	}
	return v.Bool()
}

// roundsPerPause is how often a "for" loop sleeps for a millisecond. Virtual time passes only while all
// goroutines wait, so without a pause no timeout could end an endless loop in a simulation.
const roundsPerPause = 1000

func (f *frame) forLoop(s *ast.ForStmt) ([]value, token.Token) {
	inner := f.newBlock()
	inner.statement(s.Init)
	for round := 1; s.Cond == nil || inner.condition(s.Cond); round++ {
		results, jump := inner.statement(s.Body)
		if jump == token.RETURN {
			return results, jump
		}
		if jump == token.BREAK {
			break
		}
		if round%roundsPerPause == 0 {
			f.receive(valueOf(time.After(time.Millisecond)))
		}
		f.unlocked(func() {})
		f.checkAborted()
		previous := inner // as in Go, each round has its own copy of the variables
		inner = f.newBlock()
		for l := previous.locals; l != previous.outer; l = l.previous {
			inner.define(l.name, l.variable)
		}
		inner.statement(s.Post)
	}
	return nil, noJump
}

func (f *frame) rangeLoop(s *ast.RangeStmt) (results []value, jump token.Token) {
	var names []ast.Expr
	for _, name := range []ast.Expr{s.Key, s.Value} {
		if name != nil {
			names = append(names, name)
		}
	}
	f.iterate(s.X, func(elements ...value) bool {
		if len(names) > len(elements) {
			panic(f.errorf(names[len(elements)], "too many variables for a range over %s", f.text(s.X)))
		}
		inner := f.newBlock()
		inner.store(inner.targets(names, s.Tok), elements)
		results, jump = inner.statement(s.Body)
		f.unlocked(func() {})
		f.checkAborted()
		return jump != token.RETURN && jump != token.BREAK
	})
	if jump != token.RETURN {
		return nil, noJump
	}
	return results, jump
}

// iterate calls round with the one or two values of each round of "range e", until it returns
// false.
func (f *frame) iterate(e ast.Expr, round func(...value) bool) {
	switch x := snapshot(f.concrete(e)); {
	case x.Kind() == reflect.Chan:
		for {
			if v, ok := f.receive(x); !ok || !round(v) {
				return
			}
		}
	case x.Kind() == reflect.Func && (x.Type().CanSeq() || x.Type().CanSeq2()):
		f.callIterator(e, x, round)
	case x.Type().CanSeq2():
		x.Seq2()(func(k, v value) bool { return round(k, v) })
	case x.Type().CanSeq():
		x.Seq()(func(v value) bool { return round(v) })
	default:
		panic(f.errorf(e, "cannot range over %s", describe(x)))
	}
}

// callIterator ranges over an iterator function. That is compiled code, so it runs without the
// lock, and an error in the loop's body is held back until it has returned.
func (f *frame) callIterator(at ast.Node, iterator value, round func(...value) bool) {
	var err error
	more := true
	yield := reflect.MakeFunc(iterator.Type().In(0), func(elements []value) []value {
		f.mu.Lock()
		defer f.mu.Unlock()
		if more && err == nil {
			err = f.catch(at, func() { more = round(elements...) })
		}
		return []value{valueOf(more && err == nil)}
	})
	f.unlocked(func() { iterator.Call([]value{yield}) })
	more = false // yield now does nothing if the iterator calls it later
	if err != nil {
		panic(failure{err})
	}
}

func (f *frame) channel(e ast.Expr, dir reflect.ChanDir) value {
	v := snapshot(f.concrete(e))
	if v.Kind() != reflect.Chan || v.Type().ChanDir()&dir == 0 {
		panic(f.errorf(e, "cannot use %s as a %s", describe(v), dir))
	}
	return v
}

func (f *frame) receive(channel value) (value, bool) {
	return f.await(reflect.SelectCase{Dir: reflect.SelectRecv, Chan: channel})
}

// await sends or receives on a channel without holding the lock. It fails if the line is
// interrupted meanwhile.
func (f *frame) await(operation reflect.SelectCase) (v value, ok bool) {
	f.checkAborted()
	aborted := reflect.SelectCase{Dir: reflect.SelectRecv, Chan: valueOf(f.line.ctx.Done())}
	f.unlocked(func() { _, v, ok = reflect.Select([]reflect.SelectCase{operation, aborted}) })
	f.checkAborted()
	return v, ok
}
