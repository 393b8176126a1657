package valuetext

import (
	"reflect"
	"sync"
	"time"
)

// lockTimeout limits the wait for a struct's mutex, which the user at the prompt may hold.
const lockTimeout = 100 * time.Millisecond

func (c *converter) convertStruct(v reflect.Value, at position) Object {
	l := c.layouts.of(v.Type())
	missing := Field{notShown, v.Type().String()}
	if l.handle && c.private {
		return Object{missing}
	}
	outer := c.inHandle
	c.inHandle = outer || l.handle || len(l.locks) > 0
	object := Object{}
	for _, f := range l.public {
		value, _ := v.FieldByIndexErr(f.Index) // invalid behind an embedded nil pointer
		object = append(object, Field{f.Name, c.convert(value, at)})
	}
	c.inHandle = outer
	if len(l.private) == 0 || c.err != nil {
		return object
	}
	if l.handle || outer && len(l.locks) == 0 { // we cannot know what guards the fields
		return append(object, missing)
	}
	private, ok := c.convertPrivate(v, l, at)
	if !ok {
		return append(object, missing)
	}
	return append(object, private...)
}

// convertPrivate reads the unexported fields, under the struct's mutex if it has one.
// Beside exported fields, it omits the empty ones.
func (c *converter) convertPrivate(v reflect.Value, l *layout, at position) (object Object, ok bool) {
	if len(l.locks) > 0 {
		mutex, locked := lock(v, l.locks[0])
		if !locked {
			return nil, false
		}
		defer mutex.Unlock()
	}
	outer := c.private
	c.private = true
	for _, f := range l.private {
		value, err := v.FieldByIndexErr(f.Index)
		if err == nil && (len(l.public) == 0 || !isEmpty(value)) {
			object = append(object, Field{f.Name, c.convert(accessible(value), at)})
		}
	}
	c.private, ok = outer, c.err == nil
	if !outer {
		c.err = nil // the exported fields are still a result
	}
	return object, ok
}

func isEmpty(v reflect.Value) bool {
	return v.IsZero() || (v.Kind() == reflect.Slice || v.Kind() == reflect.Map) && v.Len() == 0
}

type tryLocker interface {
	sync.Locker
	TryLock() bool
}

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

// accessible returns v, or a copy, with an address and without the restrictions of an unexported field.
func accessible(v reflect.Value) reflect.Value {
	switch {
	case v.CanSet():
		return v
	case v.CanAddr():
		return reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem()
	}
	clone := reflect.New(v.Type()).Elem()
	clone.Set(v)
	return clone
}
