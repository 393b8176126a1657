package app

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/valuetext"
)

// Func turns any function into a command:
//
//	app.Func("text repeat TEXT N", "repeat a text", strings.Repeat)
//
// usage is the name of the command, and then a name in capitals for each argument. [N] is optional,
// and has its zero value if it is omitted. A last TEXT... takes the rest of the line.
//
// Two parameters of fn have no name in usage. A [context.Context] is done when the command is
// cancelled. Within [New], the first other parameter can be the value of the application, so a
// method expression such as (*Node).Put works. The other parameters may have these types, or
// types that are based on them or point to them:
//
//   - string, []byte, bool and numbers
//   - time.Duration, such as 1.5s; a type that is based on it counts as a number
//   - an array of bytes, in hexadecimal
//   - an integer with a String method, also by its name
//   - url.URL
//   - an [encoding.TextUnmarshaler]
//   - [Member], by its name or ID
//   - a struct, slice, map or any, as JSON in single quotes
//
// A variadic parameter takes all remaining words. If its values cannot be typed, as with functional
// options, it stays empty and has no name in usage.
//
// fn may return any values, and an error at the end. A struct or a map becomes a [Record], a slice of
// structs a [Table], and another slice, an iterator or several values a [List]. A field has the name of
// its json tag, or its own in lower case. Unexported fields stay private, as in encoding/json, unless a
// result or its elements have no others. Durations, bytes and other values with a String method become text.
// A result can be the argument of another command: see "Values as text" in docs/applications.md.
// The result is read after fn has returned, so return a copy of data that a lock guards.
//
// Help shows an invented example. To replace it, set the spec's Example.
// If fn does not fit usage, the peer does not start, and reports [Spec.Err].
func Func(usage, summary string, fn any) Spec {
	name, params := parseUsage(usage)
	value := reflect.ValueOf(fn)
	if value.Kind() != reflect.Func || value.IsNil() {
		return Spec{Name: name, fn: &commandFunc{err: fmt.Errorf("got %T, but Func needs a function that is not nil", fn)}}
	}
	f := &commandFunc{value: value, name: runtime.FuncForPC(value.Pointer()).Name()}
	spec := f.spec(name, summary, params)
	spec.Everyday = true
	return spec
}

// Err returns why the function of a [Func] does not fit its usage text. It is nil for all other
// specs.
func (s Spec) Err() error {
	switch f := s.fn; {
	case f == nil:
		return nil
	case f.err != nil && f.name != "":
		return fmt.Errorf("%s: %w", f.name, f.err)
	// New would have cleared s.fn if it could supply this parameter.
	case f.receiver != nil:
		return fmt.Errorf("%s is a %s: the usage text names one argument too few, or app.New must start a %s",
			f.name, f.value.Type(), f.receiver)
	default:
		return f.err
	}
}

// parseUsage returns the name of a command, and its parameters without their kinds.
func parseUsage(usage string) (name string, params []Param) {
	words := strings.Fields(strings.ReplaceAll(usage, "…", "..."))
	first := slices.IndexFunc(words, func(word string) bool { return word == strings.ToUpper(word) })
	if first < 0 {
		first = len(words)
	}
	for _, word := range words[first:] {
		params = append(params, Param{
			Name:     strings.ToLower(strings.Trim(word, "[].")),
			Optional: strings.HasPrefix(word, "["),
			Repeated: strings.Contains(word, "..."),
		})
	}
	return strings.Join(words[:first], " "), params
}

// commandFunc is a Go function that runs as a command.
type commandFunc struct {
	value reflect.Value
	// name is the function's name in Go, for error messages.
	name     string
	receiver reflect.Type  // the type of the parameter that gets the application's value, or nil
	inputs   []paramSource // one for each parameter
	err      error         // why it cannot be a command
}

// paramSource returns the value of one parameter for a call.
type paramSource func(ctx context.Context, env *Env, args Args) (reflect.Value, error)

var (
	contextType = reflect.TypeFor[context.Context]()
	errorType   = reflect.TypeFor[error]()
)

// spec returns the command that runs f. It completes params from the function's signature. If they
// do not fit each other, it sets f.err.
func (f *commandFunc) spec(name, summary string, params []Param) Spec {
	s := Spec{Name: name, Summary: summary, Example: name, Params: params, Run: f.run, fn: f}
	f.err = errors.Join(f.bind(&s), checkResults(f.value.Type()))
	return s
}

// bind chooses a paramSource for each parameter of the function. If the usage text names one
// parameter too few, the first one gets the application's value.
func (f *commandFunc) bind(s *Spec) error {
	signature, params := f.value.Type(), s.Params
	unnamed := len(argumentTypes(signature)) - len(params)
	if unnamed < 0 || unnamed > 1 {
		return fmt.Errorf("it is a %s, but the number of names in capitals in the usage text is %d", signature, len(params))
	}
	for i := range signature.NumIn() {
		isLast := i == signature.NumIn()-1
		switch t := signature.In(i); {
		case t == contextType:
			f.inputs = append(f.inputs, contextInput)
		case isLast && hasOptions(signature):
			f.inputs = append(f.inputs, func(context.Context, *Env, Args) (reflect.Value, error) { return reflect.Zero(t), nil })
		case unnamed == 1 && f.receiver == nil:
			f.inputs = append(f.inputs, valueInput)
			f.receiver = t
		default:
			a, err := newArgument(&params[0], t, isLast && signature.IsVariadic())
			if err != nil {
				return err
			}
			f.inputs = append(f.inputs, a.input)
			params = params[1:]
			s.Example += " " + a.example
		}
	}
	return nil
}

// argumentTypes returns the parameters of a function, without contexts and options.
func argumentTypes(signature reflect.Type) []reflect.Type {
	types := slices.Collect(signature.Ins())
	if hasOptions(signature) {
		types = types[:len(types)-1]
	}
	return slices.DeleteFunc(types, func(t reflect.Type) bool { return t == contextType })
}

// hasOptions reports whether a function has a variadic parameter whose values a user cannot write
// as text, such as functional options.
func hasOptions(signature reflect.Type) bool {
	if !signature.IsVariadic() {
		return false
	}
	_, ok := valuetext.Example(signature.In(signature.NumIn() - 1).Elem())
	return !ok
}

func contextInput(ctx context.Context, _ *Env, _ Args) (reflect.Value, error) {
	return reflect.ValueOf(ctx), nil
}

// valueKey is a context key. Under it, the context of a command holds the reflect.Value that the
// application's start function has returned.
type valueKey struct{}

// valueInput is the paramSource of the parameter that gets the application's value.
func valueInput(ctx context.Context, _ *Env, _ Args) (reflect.Value, error) {
	value, ok := ctx.Value(valueKey{}).(reflect.Value)
	if !ok {
		return value, ErrNotStarted
	}
	return value, nil
}

func checkResults(signature reflect.Type) error {
	for i := range signature.NumOut() {
		switch t := signature.Out(i); {
		case !valuetext.CanFormat(t):
			return fmt.Errorf("a result of type %s cannot be shown", t)
		case t == errorType && i < signature.NumOut()-1:
			return errors.New("the error must be the last result")
		}
	}
	return nil
}

func (f *commandFunc) run(ctx context.Context, env *Env, args Args) (any, error) {
	var in []reflect.Value
	for _, input := range f.inputs {
		value, err := input(ctx, env, args)
		if err != nil {
			return nil, NoEffect(err)
		}
		in = append(in, value)
	}
	out, err := cutError(call(f.value, in))
	if err != nil {
		_ = err.Error() // an error that holds a nil pointer must panic here, where the peer recovers
		return nil, err
	}
	return resultOf(ctx, out, valuetext.Options{})
}

// call calls a function with one value for each parameter, also for a variadic one.
func call(fn reflect.Value, in []reflect.Value) []reflect.Value {
	if fn.Type().IsVariadic() {
		return fn.CallSlice(in)
	}
	return fn.Call(in)
}

// future is how libraries such as hashicorp/raft return an error. Error waits for the operation.
type future interface{ Error() error }

// cutError separates the results of a call from its error.
func cutError(out []reflect.Value) ([]reflect.Value, error) {
	if len(out) == 0 {
		return nil, nil
	}
	values, last := out[:len(out)-1], out[len(out)-1]
	if !last.Type().Implements(errorType) && !last.Type().Implements(reflect.TypeFor[future]()) {
		return out, nil
	}
	if last.IsZero() && last.Kind() != reflect.Struct {
		return values, nil
	}
	if pending, ok := reflect.TypeAssert[future](last); ok {
		return values, pending.Error()
	}
	err, _ := reflect.TypeAssert[error](last)
	return values, err
}
