package app

import (
	"reflect"
	"slices"

	"peerlab.example/peerlab/internal/valuetext"
)

// resultOf converts the values that a Func has returned into the result of a command.
func resultOf(values []reflect.Value) (any, error) { return resultWith(valuetext.Tree, values) }

// ResultOf converts values into the result of a command, as [Func] does. They may be handles that other
// goroutines use, so it omits the maps that a lock guards.
func ResultOf(values ...any) (any, error) {
	reflected := make([]reflect.Value, len(values))
	for i, v := range values {
		reflected[i] = reflect.ValueOf(v)
	}
	return resultWith(valuetext.SharedTree, reflected)
}

func resultWith(treeOf func(reflect.Value, valuetext.Custom) (any, error), values []reflect.Value) (any, error) {
	var results List
	for _, v := range values {
		tree, err := treeOf(v, convertResult)
		if err != nil {
			return nil, err
		}
		results = append(results, fromTree(tree))
	}
	switch {
	case len(results) == 0:
		return nil, nil
	case len(results) > 1:
		return results, nil
	case results[0] == nil: // checks must see this answer, which differs from no result
		return valuetext.Raw{RawMessage: []byte("null")}, nil
	}
	if rows, ok := results[0].(List); ok {
		return asTable(rows, valuetext.WithoutPointers(reflect.TypeOf(values[0].Interface()))), nil
	}
	return results[0], nil
}

// convertResult keeps the shape of a Record or a Table.
func convertResult(pointer any, convert func(any) any) (tree any, ok bool) {
	switch x := pointer.(type) {
	case *Record:
		var object valuetext.Object
		for _, f := range *x {
			object = append(object, valuetext.Field{Name: f.Name, Value: convert(f.Value)})
		}
		return object, true
	case *Table:
		table := Table{Columns: x.Columns}
		for _, row := range x.Rows {
			cells, _ := fromTree(convert(row)).(List)
			table.Add(cells...)
		}
		return table, true
	}
	return nil, false
}

func fromTree(tree any) any {
	switch x := tree.(type) {
	case valuetext.Object:
		record := make(Record, len(x))
		for i, f := range x {
			record[i] = Field{f.Name, fromTree(f.Value)}
		}
		return record
	case []any:
		for i, element := range x {
			x[i] = fromTree(element)
		}
		return List(x)
	}
	return tree
}

// asTable returns a Table if the rows come from a slice of structs, and else the rows.
func asTable(rows List, of reflect.Type) any {
	if of.Kind() != reflect.Slice && of.Kind() != reflect.Array {
		return rows
	}
	var table Table
	for _, f := range valuetext.Fields(valuetext.WithoutPointers(of.Elem())) {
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
		for _, f := range record { // only some rows may show an unexported field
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
