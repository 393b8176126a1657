package valuetext

import (
	"cmp"
	"encoding"
	"encoding/json"
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"sync"
)

// This file inspects struct types, to decide which of their fields can be shown in the result of a
// command. Unexported fields are risky to read, because other goroutines may be writing them. So it
// also guesses from a struct's type whether the struct is used concurrently.

// structLayout classifies the fields of a struct. Each field's Name is the one that it has in text.
type structLayout struct {
	public  []reflect.StructField
	private []reflect.StructField
	locks   []reflect.StructField

	opaque       bool // it has no exported field at all
	concurrent   bool // other goroutines may write the fields, and no single mutex stops them
	printsItself bool // it or an embedded type has a method such as String
}

// layoutCache keeps the layout of each type that was inspected.
type layoutCache map[reflect.Type]*structLayout

func (cache layoutCache) of(t reflect.Type) *structLayout {
	if cache[t] == nil {
		cache[t] = newLayout(t)
	}
	return cache[t]
}

// newLayout classifies the fields of t. As in JSON, an embedded struct without a tag is replaced by
// its fields.
func newLayout(t reflect.Type) *structLayout {
	l := &structLayout{opaque: true, printsItself: printsItself(t)}
	if t.Kind() != reflect.Struct {
		return l
	}
	// VisibleFields also lists the fields inside an embedded struct. If that struct is kept as one
	// field, they must be skipped. Their index paths begin with lastKept, the path of that field.
	var lastKept []int
	for _, f := range reflect.VisibleFields(t) {
		base := WithoutPointers(f.Type)
		l.printsItself = l.printsItself || f.Anonymous && printsItself(base)
		insideLastKept := lastKept != nil && len(f.Index) > len(lastKept) && slices.Equal(f.Index[:len(lastKept)], lastKept)
		replacedByFields := f.Anonymous && tagName(f) == "" && base.Kind() == reflect.Struct && !isLock(base)
		if insideLastKept || replacedByFields {
			continue
		}
		lastKept = f.Index
		f.Name = cmp.Or(tagName(f), strings.ToLower(f.Name))
		embeddedLock := f.Anonymous && isLock(base)
		exported := f.IsExported() && !embeddedLock
		l.opaque = l.opaque && !exported
		if isLock(base) {
			l.locks = append(l.locks, f)
		}
		switch {
		case tagName(f) == "-" || !isData(f.Type):
		case exported:
			l.public = append(l.public, f)
		case f.Name != "_" && !isLock(base):
			l.private = append(l.private, f)
		}
	}
	for i, f := range l.private {
		if slices.ContainsFunc(l.public, func(other reflect.StructField) bool { return other.Name == f.Name }) {
			// Names are in lower case, so the fields ID and id would collide.
			l.private[i].Name += "_"
		}
	}
	l.concurrent = len(l.locks) > 1 || isConcurrent(t)
	return l
}

// isConcurrent reports whether a struct contains or points to a channel, raw memory, or
// synchronization other than its own mutex. Any of these suggests that other goroutines use it.
func isConcurrent(root reflect.Type) bool {
	isLockField := func(f reflect.StructField) bool { return isLock(WithoutPointers(f.Type)) }
	// A part that points to another struct with a mutex is often guarded by that mutex, which the
	// converter does not take. It does take root's mutex, so a pointer to root does not count.
	pointsToOwner := func(f reflect.StructField) bool {
		return f.Type.Kind() == reflect.Pointer && f.Type.Elem() != root && !isLockField(f) && hasField(f.Type.Elem(), isLockField)
	}
	// Do not look inside these types. Locks are counted separately, and a type with a codec or a
	// protobuf message is plain data, whatever its internal fields are.
	skip := func(t reflect.Type) bool { return isLock(t) || hasCodec(t) || isProtobuf(t) }
	return leadsTo(root, skip, func(t reflect.Type) bool {
		synchronizes := t.PkgPath() == "sync" || t.PkgPath() == "sync/atomic" || t.Kind() == reflect.Chan
		isRawMemory := t.Kind() == reflect.UnsafePointer || t.Kind() == reflect.Uintptr
		return synchronizes || isRawMemory || hasField(t, pointsToOwner)
	})
}

// leadsTo reports whether root, or a type that it contains or points to, matches. It does not look
// into types for which skip is true. skip may be nil.
func leadsTo(root reflect.Type, skip, match func(reflect.Type) bool) bool {
	seen := map[reflect.Type]bool{}
	var visit func(t reflect.Type) bool
	visit = func(t reflect.Type) bool {
		if seen[t] || skip != nil && skip(t) {
			return false
		}
		seen[t] = true
		switch t.Kind() {
		case reflect.Map:
			return match(t) || visit(t.Key()) || visit(t.Elem())
		case reflect.Pointer, reflect.Slice, reflect.Array:
			return visit(t.Elem())
		}
		return match(t) || hasField(t, func(f reflect.StructField) bool { return visit(f.Type) })
	}
	return visit(root)
}

func isLock(t reflect.Type) bool {
	return t == reflect.TypeFor[sync.Mutex]() || t == reflect.TypeFor[sync.RWMutex]()
}

// isProtobuf recognizes generated messages. Their unexported fields only look like synchronization.
func isProtobuf(t reflect.Type) bool {
	return hasField(t, func(f reflect.StructField) bool {
		return f.IsExported() && f.Tag.Get("protobuf") != "" || strings.HasPrefix(f.Tag.Get("protogen"), "open.")
	})
}

func hasField(t reflect.Type, match func(reflect.StructField) bool) bool {
	return t.Kind() == reflect.Struct && slices.ContainsFunc(slices.Collect(t.Fields()), match)
}

// Fields returns the exported fields that a struct shows, under their names in text.
func Fields(t reflect.Type) []reflect.StructField { return newLayout(t).public }

func tagName(f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
	return name
}

// WithoutPointers returns T for *T, **T and so on.
func WithoutPointers(t reflect.Type) reflect.Type {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return t
}

// CanFormat reports whether values of the type can be shown. For a channel or a plain function,
// only the type could be.
func CanFormat(t reflect.Type) bool { return isData(t) || isIterator(t) }

func isData(t reflect.Type) bool {
	return t.Kind() != reflect.Chan && t.Kind() != reflect.Func && t.Kind() != reflect.UnsafePointer
}

func printsItself(t reflect.Type) bool {
	return implements[fmt.Stringer](t) || implements[fmt.Formatter](t) || implements[slog.LogValuer](t) ||
		implements[json.Marshaler](t) || implements[encoding.TextMarshaler](t)
}

// hasCodec reports whether a type both prints and parses itself.
func hasCodec(t reflect.Type) bool {
	return implements[json.Marshaler](t) && implements[json.Unmarshaler](t) ||
		implements[encoding.TextMarshaler](t) && implements[encoding.TextUnmarshaler](t)
}

func implements[I any](t reflect.Type) bool {
	return reflect.PointerTo(t).Implements(reflect.TypeFor[I]())
}
