// Package eval runs Go at the prompt of a peer, on the live values of an application:
//
//	alice> eval tx := db.Begin(true)
//	alice> eval tx.CreateBucket("b").Put("k", "v")
//	alice> eval tx.Commit()
//
// The command is as powerful as a shell, so remote callers need the peer's --allow-shell.
// docs/reference/eval.md has the grammar, and how it differs from Go.
//
// In a program that calls [Command], the linker keeps the exported methods of all types.
package eval

import (
	"context"
	"reflect"
	"runtime/debug"
	"sync"

	"peerlab.example/peerlab/app"
)

// Command returns the command "eval", for [app.New]. After each start of the application, variables
// names the values and functions that code can use. A name may have a package, as "raft.Voter" has.
//
// If two applications of a program have the command, change the Name and Example of one.
func Command[T any](variables func(T) map[string]any) app.Spec {
	spec := app.Spec{
		Name: "eval", Everyday: true,
		Summary: "run Go code on the values of the application",
		Detail: "Tab completes variables, fields and methods. Without CODE, each following line is Go.\n" +
			"Variables last until the application stops. A returned error fails the line, unless you assign it.\n" +
			"You may omit a context argument, and the types of a function literal.\n" +
			"Remote consoles can use it only if the peer was started with --allow-shell.",
		Example: `eval n := len("abc"); n * 2`,
		Params:  []app.Param{{Name: "code", Kind: app.Code, Optional: true, Check: checkSyntax}},
	}
	return app.Interpreted(spec, func(ctx context.Context, peer app.Peer, value T) app.Interpreter {
		return newInterpreter(ctx, variables(value), func(text string) { peer.Show("eval", text) })
	})
}

// value is an operand. Besides ordinary Go values, it can hold a constValue or a *closure, whose
// type is decided where it is used. The zero value is the untyped nil.
type value = reflect.Value

// interpreter has the variables of one running application.
type interpreter struct {
	appCtx context.Context // ends when the application stops
	// show prints a row at the peer's console, for output that no waiting command can take.
	show func(text string)

	standard map[string]value // the predeclared values of the standard library

	// mu is held while interpreted code runs, except in calls, in channel operations and between
	// the rounds of a loop. So concurrent callbacks cannot corrupt a map, which would end the
	// process.
	mu      sync.Mutex
	globals map[string]value
	types   typeIndex
	// lines has the running lines of code, by the ID of the goroutine that runs each.
	lines map[string]*execution
	calls int // the running function literals
	// printing counts the goroutines that are formatting values without holding mu. Interpreted
	// code does not write to maps meanwhile.
	printing int
}

func newInterpreter(appCtx context.Context, variables map[string]any, show func(string)) *interpreter {
	in := &interpreter{appCtx: appCtx, show: show, globals: map[string]value{}, lines: map[string]*execution{}}
	in.types = typeIndex{map[string][]reflect.Type{}, map[reflect.Type]bool{}}
	in.standard = in.guardedStandard()
	for name, v := range variables {
		if v == nil {
			in.globals[name] = reflect.New(anyType).Elem()
		} else {
			in.globals[name] = variableOf(reflect.ValueOf(v))
		}
		in.types.add(in.globals[name].Type())
	}
	return in
}

// unlocked releases mu during do, so that other interpreted code can run. All calls of the
// application and its libraries go through it, so it marks a panic of do as a calledPanic.
func (in *interpreter) unlocked(do func()) {
	in.mu.Unlock()
	defer in.mu.Lock()
	defer func() {
		if p := recover(); p != nil {
			panic(&calledPanic{p, debug.Stack()})
		}
	}()
	do()
}
