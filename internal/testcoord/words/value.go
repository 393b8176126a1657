package words

import (
	"cmp"
	"reflect"
	"regexp"
	"strconv"
	"strings"

	"peerlab.example/peerlab/internal/command"
)

// A run-time variable, such as $SELF, has no value while a suite is parsed. The text of a word
// holds a placeholder for it instead. This file defines these placeholders, and the arguments that
// contain them. To bind an argument is to fill in the values and parse it again.

// Vars returns the value of a variable during the run.
type Vars func(name string) (command.Variable, error)

// Variables whose values differ between peers.
const (
	Self  = "SELF" // the name of the peer
	Index = "I"    // the index of the peer among all peers, from 1
)

// With returns vars with a variable added or replaced.
func With(vars Vars, name, value string) Vars {
	return func(wanted string) (command.Variable, error) {
		if wanted == name {
			return command.Variable{Text: value}, nil
		}
		return vars(wanted)
	}
}

// AtPeer returns vars with $SELF and $I for a peer. number is its index among all peers, from 1.
func AtPeer(name string, number int, vars Vars) Vars {
	return With(With(vars, Index, strconv.Itoa(number)), Self, name)
}

// Value is an argument of a step. An argument with run-time variables is a template: it gets its
// value when the step runs.
type Value[T any] struct {
	// V is the value. In a template, the parts that depend on variables stay zero until BindAll
	// sets them.
	V    T
	read func(Vars) (T, error) // nil without run-time variables
}

// Known returns a Value without variables.
func Known[T any](v T) Value[T] { return Value[T]{V: v} }

// Known reports whether the value is known before the run.
func (v Value[T]) Known() bool { return v.read == nil }

// Bind returns the value of the argument with these variables.
func (v Value[T]) Bind(vars Vars) (T, error) {
	if v.read == nil {
		return v.V, nil
	}
	return v.read(vars)
}

func (v *Value[T]) set(vars Vars) (err error) {
	v.V, err = v.Bind(vars)
	return err
}

// BindAll returns a copy of a step's action in which all arguments have their values. The action is
// a pointer to a struct.
func BindAll[A any](action A, vars Vars) (bound A, err error) {
	out := reflect.New(reflect.TypeOf(action).Elem())
	out.Elem().Set(reflect.ValueOf(action).Elem())
	if err := bindFields(out.Elem(), vars); err != nil {
		return bound, err
	}
	return out.Interface().(A), nil //nolint:forcetypeassert // it has the type of the action
}

// bindFields binds a Value, or all Values in the exported fields of a struct, at any depth.
func bindFields(v reflect.Value, vars Vars) error {
	if value, ok := v.Addr().Interface().(interface{ set(Vars) error }); ok {
		return value.set(vars)
	}
	if v.Kind() != reflect.Struct {
		return nil
	}
	for i := range v.NumField() {
		if !v.Type().Field(i).IsExported() {
			continue
		}
		if err := bindFields(v.Field(i), vars); err != nil {
			return err
		}
	}
	return nil
}

// Read returns the argument in all words of l. If they have run-time variables, it is a template.
func Read[T any](l Line, parse func(Line) (T, error)) (Value[T], error) {
	return Check(l, func(l Line) (v T, err error) {
		if l.HasVariables() {
			return v, nil
		}
		return parse(l)
	})
}

// Check is like Read, but also calls parse for a template before the run, in order to find mistakes.
// parse must then use zero values for words with variables.
func Check[T any](l Line, parse func(Line) (T, error)) (Value[T], error) {
	v, err := parse(l)
	if !l.HasVariables() {
		return Known(v), err
	}
	return Value[T]{V: v, read: func(vars Vars) (T, error) {
		bound, err := l.Bind(vars)
		if err != nil {
			return v, err
		}
		return parse(bound)
	}}, err
}

// These characters enclose the name of a run-time variable in the text of a word. Suites cannot
// contain them.
const openVar, closeVar = "\x01", "\x02"

// Variable returns the placeholder for a run-time variable.
func Variable(name string) string { return openVar + name + closeVar }

// BeforeVariables returns the part of a text before its first placeholder.
func BeforeVariables(text string) string {
	before, _, _ := strings.Cut(text, openVar)
	return before
}

var placeholder = regexp.MustCompile(openVar + "[^" + closeVar + "]*" + closeVar)

// Expand replaces the placeholders in a text with the values of their variables.
func Expand(text string, vars Vars) (string, error) {
	return expand(text, vars, command.Variable.String)
}

// expand replaces each placeholder with the text that spell returns for the variable's value.
func expand(text string, vars Vars, spell func(command.Variable) string) (_ string, err error) {
	text = placeholder.ReplaceAllStringFunc(text, func(found string) string {
		value, wrong := vars(strings.Trim(found, openVar+closeVar))
		err = cmp.Or(err, wrong)
		return spell(value)
	})
	return text, err
}
