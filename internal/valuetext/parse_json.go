package valuetext

import (
	"bytes"
	"cmp"
	"encoding"
	"encoding/json"
	"fmt"
	"math/big"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// This file parses a JSON argument of a command into a Go value. It accepts what encoding/json
// does, and also the way in which results are shown: a leaf may be a word such as "1.5s" or
// "leader", and unexported fields may be set.

// setJSON parses word as JSON, and stores the value in v.
func setJSON(v reflect.Value, word string) error {
	var plain any
	if err := json.Unmarshal([]byte(word), &plain); err != nil {
		return fmt.Errorf(`%w; write JSON in single quotes, as in '{"name": "alice"}'`, err)
	}
	if list, ok := plain.([]any); ok && v.Kind() == reflect.Array && len(list) > v.Len() {
		return fmt.Errorf("the list has %d elements, but only %d fit", len(list), v.Len())
	}
	raw := []byte(strings.TrimSpace(word))
	err := decoder{layoutCache{}}.decode(v, raw)
	if err == nil {
		return nil
	}
	v.SetZero()
	// Fall back to encoding/json, which has more rules for matching the names of fields.
	if decodeStandard(v, raw) == nil {
		return nil
	}
	return err
}

func decodeStandard(v reflect.Value, raw []byte) error {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.DisallowUnknownFields()
	return d.Decode(v.Addr().Interface())
}

// decoder decodes valid JSON into Go values. It first reads each leaf as encoding/json would. If
// that rejects a string, such as "1.5s" for a duration, it parses the string like a word that the
// user has typed.
type decoder struct{ layouts layoutCache }

func (d decoder) decode(v reflect.Value, raw []byte) error {
	t, kind := v.Type(), v.Kind()
	word, isString := unquote(raw)
	switch {
	// The first two cases are left to encoding/json, below the switch.
	case string(raw) == "null", implements[json.Unmarshaler](t):
	case implements[encoding.TextUnmarshaler](t) && (isString || hasCodec(t)): // hasCodec: it also prints itself
	case kind == reflect.Pointer:
		return d.decode(allocate(v), raw)
	case kind == reflect.Interface && t.NumMethod() == 0:
		return d.decodeAny(v, raw)
	case raw[0] == '{' && kind == reflect.Struct:
		return eachMember(raw, func(name string, raw []byte) error { return d.decodeField(v, name, raw) })
	case raw[0] == '{' && kind == reflect.Map:
		return d.decodeMap(v, raw)
	case raw[0] == '[' && (kind == reflect.Slice || kind == reflect.Array):
		return d.decodeList(v, raw)
	// A string that encoding/json rejects is parsed as a word. One that it accepts is decoded once
	// more below the switch.
	case isString && (kind == reflect.String || decodeStandard(v, raw) != nil):
		return setWord(v, word)
	}
	return decodeStandard(v, raw)
}

func (d decoder) decodeAny(v reflect.Value, raw []byte) error {
	var t reflect.Type
	switch raw[0] {
	case '{':
		t = reflect.TypeFor[map[string]any]()
	case '[':
		t = reflect.TypeFor[[]any]()
	case '"':
		t = reflect.TypeFor[string]()
	case 't', 'f':
		t = reflect.TypeFor[bool]()
	default:
		t = numberType(string(raw))
	}
	value := reflect.New(t).Elem()
	err := d.decode(value, raw)
	v.Set(value)
	return err
}

// numberType returns the Go type for a JSON number in an interface. That is float64, as in
// encoding/json, unless it would change a digit of an integer.
func numberType(number string) reflect.Type {
	f, _ := strconv.ParseFloat(number, 64)
	n, whole := new(big.Int).SetString(number, 10)
	switch {
	// The precision 0 gives the float's exact value, and -1 the shortest digits, which are the ones
	// that get printed. Both must equal the number.
	case !whole, strconv.FormatFloat(f, 'f', 0, 64) == number && strconv.FormatFloat(f, 'f', -1, 64) == number:
		return reflect.TypeFor[float64]()
	case n.IsInt64():
		return reflect.TypeFor[int64]()
	case n.IsUint64():
		return reflect.TypeFor[uint64]()
	}
	return reflect.TypeFor[*big.Int]()
}

// settable returns the fields that a user can set. It leaves out the unexported ones if the type
// looks as if other goroutines use it; see isConcurrent.
func (l *structLayout) settable() []reflect.StructField {
	if l.concurrent {
		return l.public
	}
	return slices.Concat(l.public, l.private)
}

func (d decoder) decodeField(v reflect.Value, name string, raw []byte) error {
	t := v.Type()
	fields := d.layouts.of(t).settable()
	// Prefer the exact name that encoding/json uses. f.Name is the tag, or else in lower case.
	i := slices.IndexFunc(fields, func(f reflect.StructField) bool {
		return f.IsExported() && name == cmp.Or(tagName(f), t.FieldByIndex(f.Index).Name)
	})
	if i < 0 {
		i = slices.IndexFunc(fields, func(f reflect.StructField) bool { return strings.EqualFold(f.Name, name) })
	}
	if i < 0 {
		return fmt.Errorf("json: unknown field %q", name)
	}
	for _, step := range fields[i].Index {
		if v.Kind() == reflect.Pointer {
			v = allocate(v)
		}
		v = accessible(v.Field(step))
	}
	if inner, ok := unquote(raw); ok && isQuoted(fields[i]) && json.Unmarshal([]byte(inner), v.Addr().Interface()) == nil {
		return nil
	}
	if err := d.decode(v, raw); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// isQuoted reports whether encoding/json expects the field's JSON inside a string.
func isQuoted(f reflect.StructField) bool {
	return slices.Contains(strings.Split(f.Tag.Get("json"), ",")[1:], "string")
}

func (d decoder) decodeMap(v reflect.Value, raw []byte) error {
	t := v.Type()
	if v.IsNil() {
		v.Set(reflect.MakeMap(t))
	}
	return eachMember(raw, func(name string, raw []byte) error {
		key, value := reflect.New(t.Key()).Elem(), reflect.New(t.Elem()).Elem()
		if err := cmp.Or(setKey(key, name), d.decode(value, raw)); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		if !key.Comparable() {
			return fmt.Errorf("%s cannot be the key of a map", name)
		}
		v.SetMapIndex(key, value)
		return nil
	})
}

func setKey(key reflect.Value, name string) error {
	// Try a plain integer first, as encoding/json does. As a word, a duration without a unit would
	// be in seconds, and not in nanoseconds.
	if isInteger(key) && !implements[encoding.TextUnmarshaler](key.Type()) && setInteger(key, name) == nil {
		return nil
	}
	return setWord(key, name)
}

func (d decoder) decodeList(v reflect.Value, raw []byte) error {
	var elements []json.RawMessage
	_ = json.Unmarshal(raw, &elements) // raw is a valid list
	if v.Kind() == reflect.Slice {
		v.Set(reflect.MakeSlice(v.Type(), len(elements), len(elements)))
	}
	for i := range min(len(elements), v.Len()) {
		if err := d.decode(v.Index(i), elements[i]); err != nil {
			return fmt.Errorf("[%d]: %w", i, err)
		}
	}
	return nil
}

// eachMember visits the members of a valid object in their order.
func eachMember(object []byte, visit func(name string, raw []byte) error) error {
	d := json.NewDecoder(bytes.NewReader(object))
	_, err := d.Token()
	for err == nil && d.More() {
		var raw json.RawMessage
		name, _ := d.Token()
		_ = d.Decode(&raw)
		err = visit(fmt.Sprint(name), raw)
	}
	return err
}

func unquote(raw []byte) (text string, ok bool) {
	ok = bytes.HasPrefix(raw, []byte(`"`)) && json.Unmarshal(raw, &text) == nil
	return text, ok
}
