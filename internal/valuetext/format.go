// Package valuetext converts between Go values and the text that people read and type.
//
// A scalar is a bare word, such as blue, 1.5s or leader. Anything else is JSON whose leaves are
// such words.
//
// Each value has two texts. Results, checks and reports have the "shown" text. It can be ambiguous:
// ff01 is a word, and also two binary bytes. So a variable that holds a result also keeps the
// "exact" text, here bytes(hex:ff01). [Parse] reads that, and also what encoding/json accepts for
// the type. [Convert] turns a value into a tree, from which both texts can be made.
//
// Both texts omit dynamic types, functions, channels, most unexported fields, and the
// difference between nil and empty. A type that prints itself decides what else is lost.
package valuetext

import (
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// Object is a struct or a map in a tree, which is a converted value; see [Result].
type Object []Field

// Field is a member of an Object. Its Name is a string, or an [Either] if a map's key has two
// texts.
type Field struct{ Name, Value any }

// Either is a part of a tree whose shown and exact forms differ.
type Either struct{ Shown, Exact any }

// Raw is JSON that also prints as JSON, and not as a list of bytes.
type Raw struct{ json.RawMessage }

func (r Raw) String() string { return string(r.RawMessage) }

// notShown names the field that stands for content that could not be read.
const notShown = "(not shown)"

// Incomplete reports whether a text lacks a part of its value, so that equal texts prove nothing.
func Incomplete(text string) bool { return strings.Contains(text, `"`+notShown+`":`) }

// Options say how to convert a value.
type Options struct {
	// Shared is set if other goroutines may be using the value. Parts that cannot be read safely,
	// such as maps behind a lock, are then replaced by a placeholder.
	Shared bool
	// Unexported is set if the reader may see the unexported fields of every struct.
	Unexported bool
	// KeyText returns the shown text of a map's key.
	KeyText func(tree any) string
	// Custom, if not nil, converts the types that only the caller knows. It gets a pointer to each
	// value, and can call convert to get the tree of a part.
	Custom func(pointer any, convert func(any) any) (tree any, ok bool)
}

// Result is a converted value.
type Result struct {
	// Tree consists of Object, []any, Either, Raw, strings, durations, numbers, bools and nil.
	Tree any
	// Ambiguous is set if the exact text differs from the shown one.
	Ambiguous bool
	// HidesFields is set if Tree lacks unexported fields, and HidesStruct if that leaves a struct
	// empty.
	HidesFields, HidesStruct bool
}

// Convert converts a value, or several into a list. It consumes iterators, and does not recover
// from panics in methods.
func Convert(values []reflect.Value, options Options) (Result, error) {
	c := &converter{Options: options, path: map[visitedRef]bool{}, layouts: layoutCache{}, enums: enumCache{}}
	trees := phrase.Each(values, func(v reflect.Value) any { return c.convert(v, valueContext{}) })
	c.Tree = trees
	if len(trees) == 1 {
		c.Tree = trees[0]
	}
	return c.Result, c.err
}

// ListenerKey is a context key for a func(shown any, Result). A command can return only the shown
// form of its result. A caller that also needs the exact text sets this key (package command), and
// the command passes its whole Result to that function (package app).
type ListenerKey struct{}

// An exact text has one of two forms: an escape for bytes, such as bytes(hex:ff01), or any other
// value. A parameter of a command gets the exact text only if that has the form which its type
// needs.
const bytesForm, valueForm = "bytes", "value"

// FormOf returns the form of an exact text.
func FormOf(text string) string {
	if isEscape(text) {
		return bytesForm
	}
	return valueForm
}

// FormFor returns the form that a parameter of type t takes, or "" if it needs the shown text. The
// parameter can take an exact text if FormOf(text) == FormFor(t).
func FormFor(t reflect.Type) string {
	t = WithoutPointers(t)
	switch {
	case implements[encoding.TextUnmarshaler](t), t == reflect.TypeFor[time.Duration]():
		return "" // these types parse their shown text
	case t.Kind() == reflect.Slice && hasBytes(t):
		return bytesForm
	case t.Kind() != reflect.String && t.Kind() != reflect.Interface:
		return valueForm
	}
	return ""
}

// ExactText returns the exact text of a tree.
func ExactText(tree any) string {
	switch x := tree.(type) {
	case Either:
		return ExactText(x.Exact)
	case string, time.Duration:
		return fmt.Sprint(x)
	}
	return ExactJSON(tree)
}

// ExactJSON returns the exact text of a tree as JSON. Unlike ExactText, it puts a single word in
// quotes.
func ExactJSON(tree any) string {
	switch x := tree.(type) {
	case Object:
		members := phrase.Each(x, func(f Field) string { return ExactJSON(ExactText(f.Name)) + ":" + ExactJSON(f.Value) })
		return "{" + strings.Join(members, ",") + "}"
	case []any:
		return "[" + strings.Join(phrase.Each(x, ExactJSON), ",") + "]"
	case Either:
		return ExactJSON(x.Exact)
	case time.Duration:
		return ExactJSON(x.String())
	}
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(tree) // the converter makes only valid leaves
	return strings.TrimSpace(text.String())
}
