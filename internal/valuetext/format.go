// Package valuetext converts between Go values and the text that people read and type.
//
// A scalar is a bare word, such as blue, 1.5s or leader. Anything else is JSON whose leaves are such
// words. [Parse] reads what [Format] prints, and also what encoding/json accepts for the type.
//
// The text omits dynamic types, functions, channels, fields with the tag json:"-", and the difference
// between nil and empty. A type that prints itself decides what else is lost.
package valuetext

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"time"
)

// Object is a struct or a map in a tree.
type Object []Field

// Field is a named value of an Object.
type Field struct {
	Name  string
	Value any
}

// Raw is JSON that also prints as JSON, and not as a list of bytes.
type Raw struct{ json.RawMessage }

func (r Raw) String() string { return string(r.RawMessage) }

// notShown names the field that stands for content that could not be read.
const notShown = "(not shown)"

// Incomplete reports whether a text lacks a part of its value, so that equal texts prove nothing.
func Incomplete(text string) bool { return strings.Contains(text, `"`+notShown+`":`) }

// Format returns the text of v, which may be a handle that other goroutines use: see [Incomplete].
// It consumes an iterator. A panic in a method of v becomes an error.
func Format(v reflect.Value) (text string, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("showing a %s panicked: %v", v.Type(), r)
		}
	}()
	c := newConverter()
	c.shared = true
	tree := c.convert(v, asWord)
	if c.err != nil {
		return "", c.err
	}
	return wordOf(tree), nil
}

// Custom converts the types that only the caller of Tree knows. It gets a pointer to each value.
type Custom func(pointer any, convert func(any) any) (tree any, ok bool)

// Tree is like Format, but returns a tree of Object, []any, Raw, strings, durations, numbers, bools
// and nil. It reads all exported fields without locks, and does not recover from panics.
func Tree(v reflect.Value, custom Custom) (any, error) {
	c := newConverter()
	c.custom = custom
	tree := c.convert(v, asWord)
	return tree, c.err
}

// SharedTree is like Tree. As for Format, v may be a handle that other goroutines use.
func SharedTree(v reflect.Value, custom Custom) (any, error) {
	c := newConverter()
	c.custom, c.shared = custom, true
	tree := c.convert(v, asWord)
	return tree, c.err
}

func wordOf(tree any) string {
	switch tree.(type) {
	case string, time.Duration:
		return fmt.Sprint(tree)
	}
	return jsonOf(tree)
}

func jsonOf(tree any) string {
	var b bytes.Buffer
	writeJSON(&b, tree)
	return b.String()
}

func writeJSON(b *bytes.Buffer, tree any) {
	switch x := tree.(type) {
	case Object:
		b.WriteByte('{')
		for i, f := range x {
			if i > 0 {
				b.WriteByte(',')
			}
			writeJSON(b, f.Name)
			b.WriteByte(':')
			writeJSON(b, f.Value)
		}
		b.WriteByte('}')
	case []any:
		b.WriteByte('[')
		for i, element := range x {
			if i > 0 {
				b.WriteByte(',')
			}
			writeJSON(b, element)
		}
		b.WriteByte(']')
	case time.Duration:
		writeJSON(b, x.String())
	default:
		encoder := json.NewEncoder(b)
		encoder.SetEscapeHTML(false)
		if encoder.Encode(x) == nil { // the converter makes only valid leaves
			b.Truncate(b.Len() - len("\n"))
		}
	}
}
