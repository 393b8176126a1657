package valuetext

import (
	"reflect"
	"sync"
	"time"
)

// This file converts a struct for the result of a command, while the program may still be using it.
//
// Unexported fields are private, as in encoding/json. They are shown only for a struct that has no
// other fields, such as a vector clock, or with Options.Unexported. Two rules then protect the
// program:
//
//   - A type that prints itself never shows them, because its method may redact a secret.
//   - An unexported map is read only under the struct's mutex, or if the struct only wraps the map,
//     which is then like returning the map itself. Any other struct that a command returns by value
//     still shares its maps with the program, and a write during our read would be fatal.

// lockTimeout limits the wait for a struct's mutex, which the user at the prompt may hold.
const lockTimeout = 100 * time.Millisecond

// convertStruct returns the exported fields of v, and the unexported ones if they may be shown. at
// describes how v was reached from the top-level value.
func (c *converter) convertStruct(v reflect.Value, at valueContext) Object {
	l := c.layouts.of(v.Type())
	// The type looks as if other goroutines use it (see isConcurrent). Inside an unexported field,
	// hide all of it. Elsewhere, its exported fields are still shown.
	if l.concurrent && at.private {
		return notShownObject(v)
	}
	inner := at
	inner.inExportedField = !at.private
	othersMayUseIt := c.Shared || at.private
	looksConcurrent := l.concurrent || len(l.locks) > 0
	unguardedPrivate := at.private && !at.locked && l.hasSeveralFields()
	// If other goroutines may write the maps in the exported fields, these must not be read.
	// convertPrivate decides the same for the unexported fields.
	inner.racy = at.racy || othersMayUseIt && looksConcurrent || unguardedPrivate
	object := Object{}
	for _, f := range l.public {
		value, _ := v.FieldByIndexErr(f.Index) // invalid behind an embedded nil pointer
		object = append(object, Field{f.Name, c.convert(value, inner)})
	}
	// opaque means that the struct has no exported field.
	showsPrivate := c.Unexported || l.opaque && !at.inExportedField && !l.concurrent
	switch {
	case len(l.private) == 0 || c.err != nil:
		return object
	case !showsPrivate || l.printsItself:
		c.HidesFields = true
		c.HidesStruct = c.HidesStruct || len(object) == 0
		return object
	case l.concurrent: // we cannot know what guards the fields
		return append(object, notShownObject(v)...)
	}
	return append(object, c.convertPrivate(v, l, at)...)
}

// hasSeveralFields reports whether a struct does more than wrap one value.
func (l *structLayout) hasSeveralFields() bool { return len(l.public)+len(l.private) > 1 }

// convertPrivate reads the unexported fields, under the struct's mutex if it has one. If the struct
// also has exported fields, it omits unexported ones that are empty.
func (c *converter) convertPrivate(v reflect.Value, l *structLayout, at valueContext) (object Object) {
	inner := valueContext{position: at.position, private: true, locked: at.locked}
	if len(l.locks) > 0 {
		mutex, locked := lock(v, l.locks[0])
		if !locked {
			return notShownObject(v)
		}
		defer mutex.Unlock()
		inner.locked = true
	}
	// Without a mutex, a map is safe to read only if the struct does nothing but wrap it, and is
	// not itself in an exported field.
	inner.racy = !inner.locked && (at.racy || at.inExportedField || l.hasSeveralFields())
	for _, f := range l.private {
		value, err := v.FieldByIndexErr(f.Index)
		if err == nil && (len(l.public) == 0 || !isEmpty(value)) {
			object = append(object, Field{f.Name, c.convert(accessible(value), inner)})
		}
	}
	// The unexported fields could not be converted. Drop the error, because the exported fields are
	// still a result.
	if c.err != nil && !at.private {
		c.err = nil
		return notShownObject(v)
	}
	return object
}

// mayCall reports whether it is safe to call a method of an unexported field. The method could read
// a map that another goroutine writes, or wait for the mutex that the converter holds.
func mayCall(t reflect.Type, at valueContext) bool {
	return !leadsTo(t, nil, func(t reflect.Type) bool {
		unknown := t.Kind() == reflect.Interface || t.Kind() == reflect.Func
		mayRace := at.racy && (unknown || t.Kind() == reflect.Map)
		mayDeadlock := at.locked && (unknown || isLock(t))
		return mayRace || mayDeadlock
	})
}

func isEmpty(v reflect.Value) bool {
	return v.IsZero() || (v.Kind() == reflect.Slice || v.Kind() == reflect.Map) && v.Len() == 0
}

type tryLocker interface {
	sync.Locker
	TryLock() bool
}

// lock locks the mutex in the field f of v. It gives up after lockTimeout.
func lock(v reflect.Value, f reflect.StructField) (mutex tryLocker, locked bool) {
	field, err := v.FieldByIndexErr(f.Index)
	if err != nil || !reflect.Indirect(field).IsValid() {
		return nil, false
	}
	mutex, ok := reflect.TypeAssert[tryLocker](accessible(reflect.Indirect(field)).Addr())
	for waited := time.Duration(0); ok && waited < lockTimeout; waited += time.Millisecond {
		if mutex.TryLock() {
			return mutex, true
		}
		time.Sleep(time.Millisecond)
	}
	return nil, false
}

// accessible returns v, or a copy, with an address and without the restrictions of an unexported
// field.
func accessible(v reflect.Value) reflect.Value {
	if v.CanAddr() {
		return reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem()
	}
	clone := reflect.New(v.Type()).Elem()
	clone.Set(v)
	return clone
}
