package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// Table lists all settings (fields) of one role of daemon, such as peer or bootstrap. It is
// immutable.
type Table struct {
	// role is the name of the role in saved files, such as "peerlab peer".
	role   string
	fields []Field
	// check finds values that do not fit together. It returns its errors with errors.Join, and the
	// text of each one begins with the key of a field.
	check   func(get func(key string) string) error
	subsets sync.Map // caches the results of subset, by their joined keys
}

// New makes a table of fields. check finds valid values that do not fit together; it may be nil.
// New panics if a field is incomplete or has a wrong default, which is a mistake in the program.
func New(role string, fields []Field, check func(get func(key string) string) error) *Table {
	t := &Table{role: role, fields: fields, check: check}
	for i, f := range fields {
		fields[i].Live = cmp.Or(f.Live, AtStart)
		value, err := f.canonical(f.Default)
		defaultValid := err == nil && value == f.Default
		defaultComputedLater := f.DefaultDoc != "" || f.Inherit != nil
		incomplete := f.Summary == "" || f.Group == ""
		if incomplete || !defaultValid && !defaultComputedLater {
			panic(fmt.Sprintf("field %q is incomplete, or has an invalid default: %v", f.Key, err))
		}
	}
	return t
}

// Fields returns all fields in the order of the table. Callers must not change them.
func (t *Table) Fields() []Field { return t.fields }

// Keys returns the keys of all fields.
func (t *Table) Keys() []string {
	return phrase.Each(t.fields, func(f Field) string { return f.Key })
}

// subset returns a table of some fields. Thousands of simulated peers may share a table, and then
// share its subsets.
func (t *Table) subset(keys []string) *Table {
	name := strings.Join(keys, " ")
	part, ok := t.subsets.Load(name)
	if !ok {
		others := func(f Field) bool { return !slices.Contains(keys, f.Key) }
		part, _ = t.subsets.LoadOrStore(name, &Table{role: t.role, fields: slices.DeleteFunc(slices.Clone(t.fields), others)})
	}
	return part.(*Table) //nolint:forcetypeassert // subsets has nothing else
}

func (t *Table) field(key string) (Field, error) {
	for i := range t.fields {
		if t.fields[i].Key == key {
			return t.fields[i], nil
		}
	}
	return Field{}, fmt.Errorf("there is no field %q%s", key, phrase.DidYouMean(key, t.Keys()))
}
