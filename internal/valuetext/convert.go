package valuetext

import (
	"cmp"
	"encoding"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"time"
)

// These limits stop a graph of pointers, which has exponentially many paths.
const (
	maxValues = 1_000_000
	maxDepth  = 1000
)

var errTooLarge = errors.New("the result is too large to show; return a part of it")

// position says how Parse will meet a value. Only inJSON does it read bytes as base64.
type position int

const (
	asWord position = iota
	inJSON
	untyped // below an interface in JSON
)

// converter turns Go values into trees.
type converter struct {
	custom Custom
	shared bool // other goroutines may write even the exported fields

	path         map[reference]bool // the pointers, maps and slices that lead to the current value
	private      bool               // an unexported field leads to it
	inHandle     bool               // a handle leads to it
	count        int
	privateCount int
	err          error

	layouts layouts
	enums   enums
}

type reference struct {
	of     reflect.Type
	to     uintptr
	length int
}

func newConverter() *converter {
	return &converter{path: map[reference]bool{}, layouts: layouts{}, enums: enums{}}
}

func (c *converter) convert(v reflect.Value, at position) any {
	count := &c.count
	if c.private {
		count = &c.privateCount
	}
	if *count++; *count > maxValues || len(c.path) > maxDepth {
		c.err = errTooLarge
	}
	if c.err != nil || !v.IsValid() {
		return nil
	}
	kind := v.Kind()
	if kind == reflect.Pointer || kind == reflect.Map || kind == reflect.Slice {
		ref := reference{of: v.Type(), to: v.Pointer()}
		if kind == reflect.Slice {
			ref.length = v.Len()
		}
		if c.path[ref] {
			return "(cycle)"
		}
		c.path[ref] = true
		defer delete(c.path, ref)
	}
	if kind == reflect.Interface && at == inJSON {
		at = untyped
	}
	if kind == reflect.Pointer || kind == reflect.Interface {
		return c.convert(v.Elem(), at)
	}
	v = accessible(v)
	if tree, ok := c.byMethod(v); ok {
		return tree
	}
	return c.byKind(v, at)
}

// byMethod converts a value whose type says how to show it.
func (c *converter) byMethod(v reflect.Value) (tree any, ok bool) {
	pointer := v.Addr().Interface()
	if c.custom != nil {
		if tree, ok := c.custom(pointer, func(x any) any { return c.convert(reflect.ValueOf(x), untyped) }); ok {
			return tree, true
		}
	}
	if c.private && !isInteger(v) && !hasCodec(v.Type()) { // a String method may need a lock that we hold
		return nil, false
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
	case fmt.Stringer:
		if isInteger(v) {
			return c.enums.format(v), true
		}
		if len(c.layouts.of(v.Type()).public) == 0 { // checks can read fields, but not parts of a text
			return formatString(x.String()), true
		}
	}
	return nil, false
}

func (c *converter) byKind(v reflect.Value, at position) any {
	inner := max(at, inJSON)
	switch t, kind := v.Type(), v.Kind(); {
	case kind == reflect.Struct:
		return c.convertStruct(v, inner)
	case kind == reflect.Map && c.shared && c.inHandle: // a concurrent write would end the process
		return Object{{notShown, t.String()}}
	case kind == reflect.Map:
		return c.convertMap(v, inner)
	case kind == reflect.Slice && hasBytes(t):
		return formatBytes(string(v.Bytes()), at)
	case kind == reflect.Array && hasBytes(t):
		return hex.EncodeToString(v.Bytes())
	case kind == reflect.Slice || kind == reflect.Array:
		list := []any{}
		for i := 0; i < v.Len() && c.err == nil; i++ {
			list = append(list, c.convert(v.Index(i), inner))
		}
		return list
	case kind == reflect.String:
		return formatString(v.String())
	case isIterator(t) && at == asWord:
		return c.convertIterator(v)
	case isIterator(t), !isData(t) && c.shared:
		return Object{{notShown, t.String()}}
	case !isData(t):
		return t.String()
	case v.CanComplex(), v.CanFloat() && (math.IsNaN(v.Float()) || math.IsInf(v.Float(), 0)): // not in JSON
		return fmt.Sprint(v)
	}
	return v.Interface()
}

func (c *converter) convertMap(v reflect.Value, at position) Object {
	type entry struct {
		name  string
		value reflect.Value
	}
	var entries []entry
	for key, value := range v.Seq2() {
		tree := c.convert(key, asWord)
		if c.err != nil {
			return nil
		}
		name := wordOf(tree)
		if _, isString := tree.(string); !isString && Incomplete(name) {
			return Object{{notShown, v.Type().String()}}
		}
		entries = append(entries, entry{name, value})
	}
	// Sort first, so that a limit always cuts at the same value.
	slices.SortFunc(entries, func(a, b entry) int { return cmp.Compare(a.name, b.name) })
	object := Object{}
	for _, e := range entries {
		object = append(object, Field{e.name, c.convert(e.value, at)})
	}
	numberDuplicates(object)
	return object
}

// numberDuplicates renames keys that print alike, such as 1 and "1". Readers of JSON would keep only one.
func numberDuplicates(sorted Object) {
	for len(sorted) > 0 {
		n := 1
		for n < len(sorted) && sorted[n].Name == sorted[0].Name {
			n++
		}
		slices.SortFunc(sorted[:n], func(a, b Field) int { return cmp.Compare(jsonOf(a.Value), jsonOf(b.Value)) })
		for i := 1; i < n; i++ {
			sorted[i].Name += fmt.Sprintf(" (%d)", i+1)
		}
		sorted = sorted[n:]
	}
}
