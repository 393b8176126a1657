package valuetext

import (
	"cmp"
	"encoding"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"reflect"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// This file converts a Go value to a tree of objects, lists and plain values, much like decoded
// JSON. The tree gives two texts: the "shown" one for people, and the "exact" one that can be
// parsed back. Where they differ, as for binary bytes, the tree has an Either with both.

// These limits stop the conversion of a graph of pointers, which can have exponentially many paths.
const (
	maxValues = 1_000_000
	maxDepth  = 1000
)

// textPosition says where a value appears in the text, which determines how it will be parsed. For
// example, the parser reads a string for a []byte as base64 only in the position inJSON.
type textPosition int

const (
	// asWord is a whole argument, or the key of a map.
	asWord textPosition = iota
	// inJSON is a part of a JSON value whose Go type is known.
	inJSON
	// untyped is a part of a JSON value that is stored in an interface.
	untyped
)

// valueContext describes the path from the top-level value to the one that is being converted. It
// decides what is safe to read; see struct.go.
type valueContext struct {
	position        textPosition
	inExportedField bool // an exported field leads to it
	private         bool // an unexported field leads to it
	locked          bool // the converter holds the mutex of a struct around it
	racy            bool // other goroutines may write its maps
}

// converter turns Go values into trees.
type converter struct {
	Options
	Result

	path  map[visitedRef]bool // the pointers, maps and slices that lead to the current value
	count int
	err   error

	layouts layoutCache
	enums   enumCache
}

type visitedRef struct {
	typ     reflect.Type
	address uintptr
	length  int
}

// either returns a leaf with these two texts, or a plain string if they are equal.
func (c *converter) either(shown, exact string) any {
	if shown == exact {
		return shown
	}
	c.Ambiguous = true
	return Either{shown, exact}
}

// notShownObject returns the placeholder for a value that cannot be read safely. It names only the
// type.
func notShownObject(v reflect.Value) Object { return Object{{notShown, v.Type().String()}} }

func (c *converter) convert(v reflect.Value, at valueContext) any {
	c.count++
	if c.count > maxValues || len(c.path) > maxDepth {
		c.err = errors.New("the result is too large to show; return a part of it")
	}
	if c.err != nil || !v.IsValid() {
		return nil
	}
	kind := v.Kind()
	if kind == reflect.Pointer || kind == reflect.Map || kind == reflect.Slice {
		ref := visitedRef{typ: v.Type(), address: v.Pointer()}
		if kind == reflect.Slice {
			ref.length = v.Len()
		}
		if c.path[ref] {
			return "(cycle)"
		}
		c.path[ref] = true
		defer delete(c.path, ref)
	}
	if kind == reflect.Interface && at.position == inJSON {
		at.position = untyped
	}
	if kind == reflect.Pointer || kind == reflect.Interface {
		return c.convert(v.Elem(), at)
	}
	v = accessible(v)
	if tree, ok := c.byMethod(v, at); ok {
		return tree
	}
	return c.byKind(v, at)
}

// byMethod converts a value whose type says how to show it.
func (c *converter) byMethod(v reflect.Value, at valueContext) (tree any, ok bool) {
	pointer, l := v.Addr().Interface(), c.layouts.of(v.Type())
	if c.Custom != nil {
		// The parts that Custom converts are stored in interfaces. If it declines, the position
		// matters only to convertLogged, whose parts are too. The caller's at is not changed.
		at.position = untyped
		if tree, ok := c.Custom(pointer, func(x any) any { return c.convert(reflect.ValueOf(x), at) }); ok {
			return tree, true
		}
	}
	_, isError := pointer.(error)
	// Do not call a method of an unexported field if it might race with other goroutines or
	// deadlock.
	if at.private && l.printsItself && !isError && !mayCall(v.Type(), at) {
		return notShownObject(v), true
	}
	switch x := pointer.(type) {
	case *time.Duration:
		return *x, true
	case json.Marshaler, encoding.TextMarshaler:
		var raw json.RawMessage
		raw, c.err = json.Marshal(x)
		if text, ok := unquote(raw); ok {
			return text, true
		}
		return Raw{raw}, true
	case error:
		return x.Error(), true
	}
	// Prefer exported fields to a String method, as encoding/json does. A suite can check a field,
	// but not a part of a text.
	if len(l.public) > 0 && !at.private {
		return nil, false
	}
	switch x := pointer.(type) {
	case fmt.Stringer:
		if isInteger(v) {
			return c.either(c.enums.format(v)), true
		}
		return c.convertString(x.String()), true
	case fmt.Formatter:
		return c.convertString(fmt.Sprint(x)), true
	case slog.LogValuer:
		return c.convertLogged(x.LogValue(), at), true
	}
	return nil, false
}

// convertLogged converts a slog.Value part by part, so that each part can redact itself.
// slog.Value.String would print their secrets.
func (c *converter) convertLogged(v slog.Value, at valueContext) any {
	at.inExportedField = true
	v = v.Resolve()
	if v.Kind() != slog.KindGroup {
		return c.convert(reflect.ValueOf(v.Any()), at)
	}
	return Object(phrase.Each(v.Group(), func(a slog.Attr) Field { return Field{a.Key, c.convertLogged(a.Value, at)} }))
}

// byKind converts a value that has no method for showing itself.
func (c *converter) byKind(v reflect.Value, at valueContext) any {
	inner := at
	if at.position == asWord { // the parts of a value are always inside JSON
		inner.position = inJSON
	}
	switch t, kind := v.Type(), v.Kind(); {
	case kind == reflect.Struct:
		return c.convertStruct(v, inner)
	// Reading a map while another goroutine writes it would crash the process.
	case kind == reflect.Map && at.racy && !v.IsNil():
		return notShownObject(v)
	case kind == reflect.Map:
		return c.convertMap(v, inner)
	case kind == reflect.Slice && hasBytes(t):
		return c.convertBytes(string(v.Bytes()), at.position)
	case kind == reflect.Array && hasBytes(t):
		return hex.EncodeToString(v.Bytes())
	case kind == reflect.Slice || kind == reflect.Array:
		list := []any{}
		for i := 0; i < v.Len() && c.err == nil; i++ {
			list = append(list, c.convert(v.Index(i), inner))
		}
		return list
	case kind == reflect.String:
		return c.convertString(v.String())
	case isIterator(t) && at.position == asWord:
		return c.convertIterator(v)
	case !isData(t) && c.Shared: // a channel, a function or an unsafe pointer
		return notShownObject(v)
	case !isData(t):
		return t.String()
	case v.CanComplex(), v.CanFloat() && (math.IsNaN(v.Float()) || math.IsInf(v.Float(), 0)): // not in JSON
		return fmt.Sprint(v)
	}
	return v.Interface()
}

// convertMap sorts the entries by their keys, and by their values if the keys look alike.
func (c *converter) convertMap(v reflect.Value, at valueContext) (object Object) {
	byKey, asKey := map[string]Object{}, at
	asKey.position = asWord
	for key, value := range v.Seq2() {
		tree := c.convert(key, asKey)
		// Keys that lack a part cannot be told apart, so hide the whole map.
		if _, isStruct := tree.(Object); isStruct && Incomplete(ExactJSON(tree)) {
			return notShownObject(v)
		}
		shown := c.KeyText(tree)
		byKey[shown] = append(byKey[shown], Field{c.either(shown, ExactText(tree)), c.convert(value, at)})
	}
	for _, shown := range slices.Sorted(maps.Keys(byKey)) {
		slices.SortFunc(byKey[shown], func(a, b Field) int { return cmp.Compare(ExactJSON(Object{a}), ExactJSON(Object{b})) })
		object = append(object, byKey[shown]...)
	}
	return object
}
