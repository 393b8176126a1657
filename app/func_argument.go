package app

import (
	"cmp"
	"context"
	"encoding"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
)

// argument turns the words of a command into the value of one parameter of a Func.
type argument struct {
	syntax
	name     string
	of       reflect.Type // for a variadic parameter, the type of its elements
	variadic bool
}

// newArgument also completes p, so that a line can be checked and completed before it runs.
func newArgument(p *Param, t reflect.Type, variadic bool) (*argument, error) {
	if variadic {
		t, p.Optional, p.Repeated = t.Elem(), true, true
	}
	a := &argument{syntax: syntaxOf(t), name: p.Name, of: t, variadic: variadic}
	if a.set == nil {
		return nil, fmt.Errorf("%s: a value of type %s cannot be typed", strings.ToUpper(p.Name), t)
	}
	a.example = cmp.Or(a.example, p.Name)
	if p.Repeated && !variadic {
		p.Kind = Text
		return a, nil
	}
	p.Kind = cmp.Or(a.kind, Word)
	p.Check = a.check
	return a, nil
}

func (a *argument) input(_ context.Context, env *Env, args Args) (reflect.Value, error) {
	words := args.All(a.name)
	if !a.variadic && len(words) > 0 {
		words = []string{strings.Join(words, " ")}
	}
	values := reflect.Zero(reflect.SliceOf(a.of))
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
		return reflect.Zero(a.of), nil
	}
	return values.Index(0), nil
}

// check accepts a word at which the type's own methods panic, because it runs outside of the command,
// also in the coordinator. The command then parses the word again, and its peer reports the panic.
func (a *argument) check(word string) error {
	defer func() { _ = recover() }()
	_, err := a.parse(word)
	return err
}

func (a *argument) parse(word string) (reflect.Value, error) {
	value := reflect.New(a.of).Elem()
	return value, a.set(value, word)
}

// syntax says how people type the values of a type.
type syntax struct {
	set     func(v reflect.Value, word string) error // nil if they cannot
	kind    Kind                                     // the default is Word
	example string                                   // the default is the name of the argument
}

func syntaxOf(t reflect.Type) syntax {
	zero, kind := reflect.Zero(t), t.Kind()
	switch {
	case kind == reflect.Struct && t.ConvertibleTo(reflect.TypeFor[Member]()): // only a running peer can look it up
		return syntax{set: func(reflect.Value, string) error { return nil }, kind: MemberName, example: "alice"}
	case t == reflect.TypeFor[time.Duration]():
		return syntax{set: setDuration, example: "1s"}
	case reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]()):
		return syntax{set: setText}
	case kind == reflect.String || kind == reflect.Slice && hasBytes(t):
		return syntax{set: setString}
	case kind == reflect.Bool:
		return syntax{set: setBool, kind: Bool, example: "true"}
	case zero.CanInt():
		return syntax{set: setInt, example: "1"}
	case zero.CanUint():
		return syntax{set: setUint, example: "1"}
	case zero.CanFloat():
		return syntax{set: setFloat, example: "1"}
	case kind == reflect.Array && hasBytes(t):
		return syntax{set: setHex, example: strings.Repeat("00", t.Len())}
	case kind == reflect.Pointer:
		return syntaxOf(t.Elem()).forPointer()
	}
	return jsonSyntax(t)
}

func hasBytes(t reflect.Type) bool { return t.Elem() == reflect.TypeFor[byte]() }

func jsonSyntax(t reflect.Type) syntax {
	switch kind := t.Kind(); {
	case (kind == reflect.Slice || kind == reflect.Array) && isData(t.Elem()):
		return syntax{set: setJSON, example: "[]"}
	case kind == reflect.Map && isData(t.Elem()), len(fieldsOf(t)) > 0, kind == reflect.Interface && t.NumMethod() == 0,
		reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]()):
		return syntax{set: setJSON, example: "{}"}
	}
	return syntax{}
}

func (s syntax) forPointer() syntax {
	if set := s.set; set != nil {
		s.set = func(v reflect.Value, word string) error {
			v.Set(reflect.New(v.Type().Elem()))
			return set(v.Elem(), word)
		}
	}
	return s
}

func setString(v reflect.Value, word string) error {
	v.Set(reflect.ValueOf(word).Convert(v.Type()))
	return nil
}

func setText(v reflect.Value, word string) error {
	u, _ := reflect.TypeAssert[encoding.TextUnmarshaler](v.Addr())
	return u.UnmarshalText([]byte(word))
}

func setDuration(v reflect.Value, word string) error {
	d, err := time.ParseDuration(word) // it may be negative
	if err != nil {
		d, err = ParseDuration(word)
	}
	v.SetInt(int64(d))
	return err
}

func setBool(v reflect.Value, word string) error {
	b, err := strconv.ParseBool(word)
	if err != nil {
		return fmt.Errorf("%q is not true or false", word)
	}
	v.SetBool(b)
	return nil
}

func setInt(v reflect.Value, word string) error {
	n, err := strconv.ParseInt(word, 10, v.Type().Bits())
	if err != nil {
		most := int64(math.MaxInt64) >> (64 - v.Type().Bits())
		return fmt.Errorf("%q is not a whole number from %d to %d", word, -most-1, most)
	}
	v.SetInt(n)
	return nil
}

func setUint(v reflect.Value, word string) error {
	n, err := strconv.ParseUint(word, 10, v.Type().Bits())
	if err != nil {
		return fmt.Errorf("%q is not a whole number from 0 to %d", word, uint64(math.MaxUint64)>>(64-v.Type().Bits()))
	}
	v.SetUint(n)
	return nil
}

func setFloat(v reflect.Value, word string) error {
	n, err := strconv.ParseFloat(word, v.Type().Bits())
	if err != nil {
		return fmt.Errorf("%q is not a number that fits a %s", word, v.Kind())
	}
	v.SetFloat(n)
	return nil
}

func setHex(v reflect.Value, word string) error {
	b, err := hex.DecodeString(word)
	if err != nil || len(b) != v.Len() {
		return fmt.Errorf("%q does not have %d hexadecimal digits", word, 2*v.Len())
	}
	copy(v.Bytes(), b)
	return nil
}

func setJSON(v reflect.Value, word string) error {
	var plain any
	if err := json.Unmarshal([]byte(word), &plain); err != nil {
		return fmt.Errorf(`%w; write JSON in single quotes, as in '{"name": "alice"}'`, err)
	}
	if list, ok := plain.([]any); ok && v.Kind() == reflect.Array && len(list) > v.Len() {
		return fmt.Errorf("the list has %d elements, but only %d fit", len(list), v.Len())
	}
	decoder := json.NewDecoder(strings.NewReader(word))
	decoder.DisallowUnknownFields()
	return decoder.Decode(v.Addr().Interface())
}

// setMember looks up a name or an ID. If several members had the name, it takes the newest.
func setMember(v reflect.Value, word string, env *Env) error {
	if env == nil || env.Members == nil {
		return errors.New("the environment of the command has no members")
	}
	members := env.Members()
	if name, _, isAddress := strings.Cut(word, "@"); isAddress { // without membership, any address may be a peer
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
