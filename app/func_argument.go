package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/valuetext"
)

// funcArgument turns the words of a command into the value of one parameter of a Func.
type funcArgument struct {
	name      string
	kind      Kind
	example   string
	valueType reflect.Type // for a variadic parameter, the type of its elements
	variadic  bool
}

// newArgument returns the argument for a parameter of type t. It also fills in p, so that a line
// can be checked and completed before it runs.
func newArgument(p *Param, t reflect.Type, variadic bool) (*funcArgument, error) {
	if variadic {
		t, p.Optional, p.Repeated = t.Elem(), true, true
	}
	example, ok := valuetext.Example(t)
	if !ok {
		return nil, fmt.Errorf("%s: a value of type %s cannot be typed", strings.ToUpper(p.Name), t)
	}
	a := &funcArgument{name: p.Name, kind: Word, example: cmp.Or(example, p.Name), valueType: t, variadic: variadic}
	switch base := valuetext.WithoutPointers(t); {
	case base.Kind() == reflect.Struct && base.ConvertibleTo(reflect.TypeFor[Member]()):
		a.kind, a.example = MemberName, "alice"
	// An empty example marks a bool type that parses its own text. Such a type stays a Word.
	case base.Kind() == reflect.Bool && example != "":
		a.kind = Bool
	}
	p.Exact = valuetext.FormFor(t) // how a suite's variable is written into this argument, such as bytes(hex:ff01)
	// The caller has set Repeated if the command's usage text ends in a word such as TEXT... The
	// rest of the line is then one value, so single words cannot be checked.
	if p.Repeated && !variadic {
		p.Kind = Text
		return a, nil
	}
	p.Kind = a.kind
	p.Check = a.check
	return a, nil
}

// input returns the value of the parameter for one call of the command.
func (a *funcArgument) input(_ context.Context, env *Env, args Args) (reflect.Value, error) {
	words := args.All(a.name)
	if !a.variadic && len(words) > 0 {
		words = []string{strings.Join(words, " ")}
	}
	values := reflect.Zero(reflect.SliceOf(a.valueType))
	for _, word := range words {
		value, err := a.parse(word)
		if err == nil && a.kind == MemberName {
			err = setMember(reflect.Indirect(value), word, env)
		}
		if err != nil {
			return value, fmt.Errorf("%s: %w", strings.ToUpper(a.name), err)
		}
		values = reflect.Append(values, value)
	}
	switch {
	case a.variadic:
		return values, nil
	case len(words) == 0:
		return reflect.Zero(a.valueType), nil
	}
	return values.Index(0), nil
}

// check validates a word before the command runs, possibly in the coordinator. If a method of the
// type panics, check accepts the word: the command then parses it again, and its peer reports the
// panic.
func (a *funcArgument) check(word string) error {
	defer func() { _ = recover() }()
	_, err := a.parse(word)
	return err
}

// parse converts one word to a value. For a Member it returns an empty value, which setMember fills
// in later.
func (a *funcArgument) parse(word string) (reflect.Value, error) {
	if a.kind != MemberName {
		return valuetext.Parse(word, a.valueType)
	}
	if a.valueType.Kind() == reflect.Pointer { // only a running peer can look the member up
		return reflect.New(a.valueType.Elem()), nil
	}
	return reflect.New(a.valueType).Elem(), nil
}

// setMember stores in v the member whose name or ID is word. If several members had the name, it
// takes the newest.
func setMember(v reflect.Value, word string, env *Env) error {
	if env == nil || env.Members == nil {
		return errors.New("the environment of the command has no members")
	}
	members := env.Members()
	if name, _, isAddress := strings.Cut(word, "@"); isAddress {
		// An unknown name@host:port is accepted, because a peer may run without membership. The
		// search below goes backward, so a known member wins.
		members = slices.Concat([]Member{{ID: word, Name: name}}, members)
	}
	for _, m := range slices.Backward(members) {
		if m.Name == word || m.ID == word {
			v.Set(reflect.ValueOf(m).Convert(v.Type()))
			return nil
		}
	}
	return fmt.Errorf("this peer knows no member %q", word)
}
