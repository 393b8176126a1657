package valuetext

import (
	"encoding"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"net/url"
	"reflect"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/quantity"
)

// This file parses a word that a user has typed, such as the argument of a command, into a Go value
// of a given type. A scalar is a bare word, such as 1.5s, and anything else is JSON. Binary data
// can be written with an escape, as in bytes(hex:ff01).

// Parse returns the value of type t that text stands for. The type's own methods may panic.
func Parse(text string, t reflect.Type) (reflect.Value, error) {
	v := reflect.New(t).Elem()
	return v, setWord(v, text)
}

// Example returns a text that Parse accepts, or "" if it knows no typical one.
// ok is false if a user cannot write values of the type as text, as with channels.
func Example(t reflect.Type) (text string, ok bool) {
	s := syntaxOf(t)
	return s.example, s.set != nil
}

// setWord parses word and stores the value in v, which must be addressable.
func setWord(v reflect.Value, word string) error {
	t := v.Type()
	set := syntaxOf(t).set
	if set == nil {
		return fmt.Errorf("a value of type %s cannot be typed", t)
	}
	err := set(v, word)
	if err == nil {
		return nil
	}
	v.SetZero()
	// The usual syntax of the type has failed. The word may be the result of an earlier command, so
	// try the other ways in which results are written.
	pointer := v.Addr().Interface()
	if t.Kind() == reflect.Pointer && word == "null" {
		return nil
	}
	// The type may want the shown text of an escape: a [2]byte takes bytes(hex:ff01) as ff01.
	if shown := showBytes(Unescape(word)); shown != word && set(v, shown) == nil {
		return nil
	}
	if implements[json.Unmarshaler](t) {
		if word != "null" && json.Unmarshal([]byte(word), pointer) == nil {
			return nil
		}
		if quoted := ExactJSON(word); json.Unmarshal([]byte(quoted), pointer) == nil {
			return nil
		}
	}
	// The only way left is to search for an integer whose String method returns the word.
	isEnum := isInteger(v) && implements[fmt.Stringer](t) && !hasCodec(t) && t != reflect.TypeFor[time.Duration]()
	if !isEnum {
		return err
	}
	if !(enumCache{}).set(v, word) { // a single lookup needs no shared cache
		return fmt.Errorf("%w, nor the name of a %s", err, t)
	}
	return nil
}

// typeSyntax says how a user writes the values of a type. set parses a word into v. It is nil if
// values of the type cannot be written as text.
type typeSyntax struct {
	set     func(v reflect.Value, word string) error
	example string
}

func syntaxOf(t reflect.Type) typeSyntax {
	switch zero, kind := reflect.Zero(t), t.Kind(); {
	case t == reflect.TypeFor[time.Duration]():
		return typeSyntax{setDuration, "1s"}
	case t == reflect.TypeFor[url.URL]():
		return typeSyntax{setURL, "http://localhost/"}
	case t == reflect.TypeFor[url.Userinfo]():
		return typeSyntax{set: setUserinfo}
	case implements[encoding.TextUnmarshaler](t):
		return typeSyntax{set: setText}
	case kind == reflect.String || kind == reflect.Slice && hasBytes(t):
		return typeSyntax{set: setString}
	case kind == reflect.Bool:
		return typeSyntax{setBool, "true"}
	case isInteger(zero):
		return typeSyntax{setInteger, "1"}
	case zero.CanFloat():
		return typeSyntax{setFloat, "1"}
	case zero.CanComplex():
		return typeSyntax{setComplex, "1+2i"}
	case kind == reflect.Array && hasBytes(t):
		return typeSyntax{setHex, strings.Repeat("00", t.Len())}
	case kind == reflect.Pointer:
		s := syntaxOf(t.Elem())
		if s.set != nil {
			s.set = func(v reflect.Value, word string) error { return setWord(allocate(v), word) }
		}
		return s
	case (kind == reflect.Slice || kind == reflect.Array) && isData(t.Elem()):
		return typeSyntax{setJSON, "[]"}
	case kind == reflect.Interface && t.NumMethod() == 0:
		return typeSyntax{setAny, "{}"}
	case kind == reflect.Map && isData(t.Elem()), implements[json.Unmarshaler](t), len(newLayout(t).settable()) > 0:
		return typeSyntax{setJSON, "{}"}
	}
	return typeSyntax{}
}

// allocate returns what a pointer points to, which is new if it was nil.
func allocate(pointer reflect.Value) reflect.Value {
	if pointer.IsNil() {
		pointer.Set(reflect.New(pointer.Type().Elem()))
	}
	return pointer.Elem()
}

func setString(v reflect.Value, word string) error {
	v.Set(reflect.ValueOf(Unescape(word)).Convert(v.Type()))
	return nil
}

// setAny takes a word as a string, unless it is JSON or begins like JSON.
func setAny(v reflect.Value, word string) error {
	if json.Valid([]byte(word)) || strings.IndexAny(strings.TrimSpace(word), `{["`) == 0 {
		return setJSON(v, word)
	}
	v.Set(reflect.ValueOf(Unescape(word)))
	return nil
}

func setURL(v reflect.Value, word string) error {
	if trimmed := strings.TrimSpace(word); strings.HasPrefix(trimmed, "{") || trimmed == "null" {
		return setJSON(v, word)
	}
	u, err := url.Parse(word)
	if err == nil {
		v.Set(reflect.ValueOf(*u))
	}
	return err
}

func setUserinfo(v reflect.Value, word string) error {
	u, err := url.Parse("//" + word + "@localhost")
	if err != nil || u.User == nil {
		return fmt.Errorf("%q is not USER or USER:PASSWORD", word)
	}
	v.Set(reflect.ValueOf(*u.User))
	return nil
}

// setDuration accepts Go's syntax, in which results are shown, and which may be negative. It also
// accepts looser forms, such as "2 minutes" or a number of seconds, if they are not negative.
func setDuration(v reflect.Value, word string) error {
	d, err := time.ParseDuration(word)
	if err != nil {
		d, err = quantity.Duration(word)
		if err != nil || d < 0 {
			return fmt.Errorf("%q is not a duration such as 300ms, 1.5s or 2m", word)
		}
	}
	v.SetInt(int64(d))
	return nil
}

func setComplex(v reflect.Value, word string) error {
	n, err := strconv.ParseComplex(word, v.Type().Bits())
	if err != nil {
		return fmt.Errorf("%q is not a complex number such as 1+2i", word)
	}
	v.SetComplex(n)
	return nil
}

func setInteger(v reflect.Value, word string) error {
	if v.CanUint() {
		return setUint(v, word)
	}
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

func setBool(v reflect.Value, word string) error {
	b, err := strconv.ParseBool(word)
	if err != nil {
		return fmt.Errorf("%q is not true or false", word)
	}
	v.SetBool(b)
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

func setText(v reflect.Value, word string) error {
	u, _ := reflect.TypeAssert[encoding.TextUnmarshaler](v.Addr())
	return u.UnmarshalText([]byte(word))
}
