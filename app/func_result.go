package app

import (
	"context"
	"fmt"
	"reflect"
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/valuetext"
)

// This file converts Go values to the result of a command, in two steps. Package valuetext first
// turns them into a tree of objects, slices and plain values, much like decoded JSON. fromTree then
// turns that tree into the Records, Lists and Tables that users see.

// ResultOf converts values into the result of a command, as [Func] does. Other goroutines may still
// use the values, and reading a map during a write crashes the process. So the result omits maps
// that a lock guards.
func ResultOf(values ...any) (any, error) {
	return resultOf(context.Background(), phrase.Each(values, reflect.ValueOf), valuetext.Options{Shared: true})
}

// ResultOfCode is like [ResultOf], for an [Interpreter]. It also shows unexported fields, because only
// trusted callers may run code. ctx is the context of the command.
func ResultOfCode(ctx context.Context, values ...any) (any, error) {
	return resultOf(ctx, phrase.Each(values, reflect.ValueOf), valuetext.Options{Shared: true, Unexported: true})
}

// resultOf converts the values that a function has returned into the result of a command.
func resultOf(ctx context.Context, values []reflect.Value, options valuetext.Options) (any, error) {
	if len(values) == 0 {
		return nil, nil
	}
	options.Custom, options.KeyText = convertResult, keyText
	converted, err := valuetext.Convert(values, options)
	if err != nil {
		return nil, err
	}
	result := fromTree(converted.Tree)
	if rows, ok := result.(List); ok && len(values) == 1 {
		result = asTable(rows, valuetext.WithoutPointers(reflect.TypeOf(values[0].Interface())))
	}
	// If the function has returned nil, show null, so that a suite can tell it from a command
	// without a result.
	if result == nil {
		result = valuetext.Raw{RawMessage: []byte("null")}
	}
	// The code that runs the command may want the tree too, because showing a value can lose
	// details.
	if listen, ok := ctx.Value(valuetext.ListenerKey{}).(func(any, valuetext.Result)); ok {
		listen(result, converted)
	}
	return result, nil
}

// convertResult builds the tree for a value that already is a Record or a Table, so that it keeps
// its shape. convert builds the tree of a field or a cell. For all other types, ok is false.
func convertResult(pointer any, convert func(any) any) (tree any, ok bool) {
	switch x := pointer.(type) {
	case *Record:
		return valuetext.Object(phrase.Each(*x, func(f Field) valuetext.Field {
			return valuetext.Field{Name: f.Name, Value: convert(f.Value)}
		})), true
	case *Table:
		table, rows := Table{Columns: x.Columns}, []any{}
		for _, row := range x.Rows {
			cells := phrase.Each(row, convert)
			table.Add(phrase.Each(cells, fromTree)...)
			var object valuetext.Object
			for i := range min(len(cells), len(x.Columns)) {
				object = append(object, valuetext.Field{Name: x.Columns[i], Value: cells[i]})
			}
			rows = append(rows, object)
		}
		// Users see the table. Where the result becomes another command's argument, it is a list of
		// objects.
		return valuetext.Either{Shown: table, Exact: rows}, true
	}
	return nil, false
}

func keyText(tree any) string { return fmt.Sprint(fromTree(tree)) }

// fromTree converts a tree of package valuetext to the Records, Lists and plain values that users
// see.
func fromTree(tree any) any {
	switch x := tree.(type) {
	case valuetext.Either:
		return x.Shown
	case valuetext.Object:
		record := make(Record, len(x))
		for i, f := range x {
			record[i] = Field{keyText(f.Name), fromTree(f.Value)}
		}
		return record
	case []any:
		list := make(List, len(x))
		for i, element := range x {
			list[i] = fromTree(element)
		}
		return list
	}
	return tree
}

// asTable returns the rows as a Table if they come from a slice or an array of structs, and
// otherwise unchanged. source is the Go type that they come from.
func asTable(rows List, source reflect.Type) any {
	if source.Kind() != reflect.Slice && source.Kind() != reflect.Array {
		return rows
	}
	var table Table
	for _, f := range valuetext.Fields(valuetext.WithoutPointers(source.Elem())) {
		table.Columns = append(table.Columns, f.Name)
	}
	exported := len(table.Columns)
	if exported == 0 {
		return rows
	}
	for _, row := range rows {
		record, ok := row.(Record)
		if !ok && row != nil {
			return rows
		}
		for _, f := range record { // in eval, some rows may show an unexported field
			if !slices.Contains(table.Columns, f.Name) {
				table.Columns = append(table.Columns, f.Name)
			}
		}
	}
	for _, row := range rows {
		record, _ := row.(Record)
		cells := make([]any, len(table.Columns))
		for i, f := range record {
			if i >= exported {
				i = slices.Index(table.Columns, f.Name)
			}
			cells[i] = f.Value
		}
		table.Add(cells...)
	}
	return table
}
