package app

import (
	"cmp"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

// These limits stop a graph of pointers, which has exponentially many paths.
const (
	maxResultValues = 1_000_000
	maxResultDepth  = 1000
)

// resultOf converts the values that a Func has returned into the result of a command.
func resultOf(values []reflect.Value) (any, error) {
	c := converter{path: map[reference]bool{}}
	var results List
	for _, v := range values {
		results = append(results, c.convert(v))
	}
	switch {
	case c.err != nil || len(results) == 0:
		return nil, c.err
	case len(results) > 1:
		return results, nil
	case results[0] == nil: // checks must see this answer, which differs from no result
		return rawJSON{json.RawMessage("null")}, nil
	}
	if rows, ok := results[0].(List); ok {
		return asTable(rows, reflect.TypeOf(values[0].Interface())), nil
	}
	return results[0], nil
}

// asTable returns a Table if the rows come from a slice of structs, and else the rows.
func asTable(rows List, of reflect.Type) any {
	var table Table
	for _, f := range fieldsOf(withoutPointers(withoutPointers(of).Elem())) {
		table.Columns = append(table.Columns, f.Name)
	}
	if table.Columns == nil {
		return rows
	}
	for _, row := range rows {
		record, ok := row.(Record)
		if !ok && row != nil {
			return rows
		}
		cells := make([]any, len(table.Columns))
		for i, f := range record {
			cells[i] = f.Value
		}
		table.Add(cells...)
	}
	return table
}

func withoutPointers(t reflect.Type) reflect.Type {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return t
}

// converter turns Go values into trees of Record, List, text, numbers and bools.
type converter struct {
	path  map[reference]bool // the pointers, maps and slices that lead to the current value
	count int
	err   error
}

type reference struct {
	of reflect.Type
	to uintptr
}

func (c *converter) convert(v reflect.Value) any {
	if c.count++; c.count > maxResultValues || len(c.path) > maxResultDepth {
		c.err = errors.New("the result is too large to show; return a part of it")
	}
	if c.err != nil || !v.IsValid() {
		return nil
	}
	kind := v.Kind()
	if kind == reflect.Pointer || kind == reflect.Map || kind == reflect.Slice {
		ref := reference{v.Type(), v.Pointer()}
		if c.path[ref] {
			return "(cycle)"
		}
		c.path[ref] = true
		defer delete(c.path, ref)
	}
	if kind == reflect.Pointer || kind == reflect.Interface {
		return c.convert(v.Elem())
	}
	if !v.CanAddr() { // its methods may need a pointer
		original := v
		v = reflect.New(v.Type()).Elem()
		v.Set(original)
	}
	if result, ok := c.byMethod(v); ok {
		return result
	}
	return c.byKind(v)
}

// byMethod converts a value whose type says how to show it.
func (c *converter) byMethod(v reflect.Value) (result any, ok bool) {
	switch x := v.Addr().Interface().(type) {
	case *time.Duration:
		return *x, true
	case *Record:
		record := slices.Clone(*x)
		for i, f := range record {
			record[i].Value = c.convert(reflect.ValueOf(f.Value))
		}
		return record, true
	case *Table:
		table := Table{Columns: x.Columns}
		for _, row := range x.Rows {
			cells, _ := c.convert(reflect.ValueOf(row)).(List)
			table.Add(cells...)
		}
		return table, true
	case json.Marshaler, encoding.TextMarshaler:
		var raw json.RawMessage
		raw, c.err = json.Marshal(x)
		var text *string
		if json.Unmarshal(raw, &text) == nil && text != nil {
			return *text, true
		}
		return rawJSON{raw}, true
	case error:
		return x.Error(), true
	case fmt.Stringer:
		if len(fieldsOf(v.Type())) == 0 { // checks can read fields, but not parts of a text
			return x.String(), true
		}
	}
	return nil, false
}

// rawJSON also prints as JSON, and not as a list of bytes.
type rawJSON struct{ json.RawMessage }

func (r rawJSON) String() string { return string(r.RawMessage) }

func (c *converter) byKind(v reflect.Value) any {
	switch v.Kind() {
	case reflect.Struct:
		record := Record{}
		for _, f := range fieldsOf(v.Type()) {
			value, _ := v.FieldByIndexErr(f.Index) // invalid behind an embedded nil pointer
			record = append(record, Field{f.Name, c.convert(value)})
		}
		return record
	case reflect.Map:
		record := Record{}
		for key, value := range v.Seq2() {
			record = append(record, Field{fmt.Sprint(c.convert(key)), c.convert(value)})
		}
		slices.SortFunc(record, func(a, b Field) int { return cmp.Compare(a.Name, b.Name) })
		return record
	case reflect.Slice, reflect.Array:
		if hasBytes(v.Type()) {
			return bytesText(v)
		}
		list := List{}
		for _, element := range v.Seq2() {
			list = append(list, c.convert(element))
		}
		return list
	case reflect.String:
		return v.String()
	case reflect.Complex64, reflect.Complex128:
		return fmt.Sprint(v)
	}
	switch {
	case !isData(v.Type()):
		return v.Type().String()
	case v.CanFloat() && (math.IsNaN(v.Float()) || math.IsInf(v.Float(), 0)): // JSON has no such numbers
		return fmt.Sprint(v)
	}
	return v.Interface()
}

// bytesText returns a slice as text if it is one. Other bytes are in hexadecimal.
func bytesText(v reflect.Value) string {
	if v.Kind() == reflect.Slice && utf8.Valid(v.Bytes()) {
		return string(v.Bytes())
	}
	return fmt.Sprintf("%x", v.Bytes())
}

func isData(t reflect.Type) bool {
	return t.Kind() != reflect.Chan && t.Kind() != reflect.Func && t.Kind() != reflect.UnsafePointer
}

// fieldsOf returns the fields that a struct shows, under their names in a result. As in JSON, an embedded
// struct without a tag stands for its fields.
func fieldsOf(t reflect.Type) (fields []reflect.StructField) {
	if t.Kind() != reflect.Struct {
		return nil
	}
	var whole []int // the index of the latest field that does not stand for its fields
	for _, f := range reflect.VisibleFields(t) {
		tag, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		inWhole := whole != nil && len(f.Index) > len(whole) && slices.Equal(f.Index[:len(whole)], whole)
		if inWhole || f.Anonymous && tag == "" && withoutPointers(f.Type).Kind() == reflect.Struct {
			continue
		}
		whole = f.Index
		if f.IsExported() && tag != "-" && isData(f.Type) {
			f.Name = cmp.Or(tag, strings.ToLower(f.Name))
			fields = append(fields, f)
		}
	}
	return fields
}

// hidesAllFields reports whether t is a struct, or a collection of structs, with neither a field nor a
// method that could show its value.
func hidesAllFields(t reflect.Type) bool {
	t = withoutPointers(t)
	hasMethods := func() bool { return reflect.PointerTo(t).NumMethod() > 0 }
	if slices.Contains([]reflect.Kind{reflect.Slice, reflect.Array, reflect.Map}, t.Kind()) && !hasMethods() {
		t = withoutPointers(t.Elem())
	}
	return t.Kind() == reflect.Struct && t.NumField() > 0 && len(fieldsOf(t)) == 0 && !hasMethods()
}
