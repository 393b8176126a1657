package valuetext

import (
	"crypto/sha256"
	"fmt"
	"reflect"
)

const (
	maxShown = 1000    // further elements are only counted and hashed
	maxRead  = 100_000 // an iterator may never end
)

func isIterator(t reflect.Type) bool { return t.Kind() == reflect.Func && (t.CanSeq() || t.CanSeq2()) }

// convertIterator runs an iterator, and returns its first maxShown elements. If there are more, a
// last element has their count and their hash, so that two results can still be compared. If it
// cannot read them all, the last element says that they are not shown.
func (c *converter) convertIterator(v reflect.Value) []any {
	list := []any{}
	if v.IsNil() {
		return list
	}
	read, incomplete, rest := 0, false, sha256.New()
	yield := func(values []reflect.Value) []reflect.Value {
		element := c.convertYielded(values)
		read++
		if read <= maxShown {
			list = append(list, element)
		} else {
			text := ExactJSON(element)
			fmt.Fprintln(rest, text)
			incomplete = read > maxRead || c.count > maxValues/2 || Incomplete(text)
		}
		return []reflect.Value{reflect.ValueOf(c.err == nil && !incomplete)}
	}
	v.Call([]reflect.Value{reflect.MakeFunc(v.Type().In(0), yield)})
	switch {
	case incomplete:
		return append(list, Object{{notShown, "more elements"}})
	case read > maxShown:
		return append(list, Object{{"(more)", read - maxShown}, {"sha256", fmt.Sprintf("%x", rest.Sum(nil))}})
	}
	return list
}

// convertYielded returns an element or a pair. A yielded error fails the conversion.
func (c *converter) convertYielded(values []reflect.Value) any {
	first := c.convert(values[0], valueContext{position: inJSON})
	switch {
	case len(values) == 1:
	case values[1].Type() != reflect.TypeFor[error]():
		return []any{first, c.convert(values[1], valueContext{position: inJSON})}
	case !values[1].IsNil():
		c.err, _ = reflect.TypeAssert[error](values[1])
	}
	return first
}
