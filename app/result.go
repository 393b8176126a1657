package app

import (
	"fmt"
	"strings"
)

// Table is a result with rows. In JSON, it is an array of objects with the columns as keys.
type Table struct {
	// Columns are lower case.
	Columns []string
	// Rows have a string, number, bool, fmt.Stringer or nil for each column.
	Rows [][]any
}

// Add appends a row.
func (t *Table) Add(values ...any) { t.Rows = append(t.Rows, values) }

// List is a result with one value per line. In JSON, it is an array.
type List []any

// Record is a result with named values, one per line. In JSON, it is an object.
type Record []Field

// String returns the record as a cell of a Table, such as from=alice,to=bob.
func (r Record) String() string {
	parts := make([]string, len(r))
	for i, f := range r {
		parts[i] = fmt.Sprintf("%s=%v", f.Name, f.Value)
	}
	return strings.Join(parts, ",")
}

// NoEffect marks the error of a command that certainly changed nothing, such as a rejected write.
// The invariant "linearizable" ignores such a command. Any other failed command may have taken
// effect.
//
// The mark stays when the error is wrapped. If an error wraps several errors, each of them needs the
// mark. NoEffect returns nil if err is nil.
func NoEffect(err error) error {
	if err == nil {
		return nil
	}
	return noEffect{err}
}

type noEffect struct{ error }

func (e noEffect) Unwrap() error { return e.error }

// NoEffect distinguishes the mark from other errors.
func (noEffect) NoEffect() {}

// Field is a named value of a Record.
type Field struct {
	Name  string
	Value any
}
