package valuetext

import (
	"cmp"
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"sync"
)

// layout sorts the fields of a struct. They have the names that they have in text.
type layout struct {
	public  []reflect.StructField
	private []reflect.StructField // unexported or shadowed
	locks   []reflect.StructField
	handle  bool // other goroutines may write the fields, and no single mutex stops them
}

// layouts is a cache.
type layouts map[reflect.Type]*layout

func (cache layouts) of(t reflect.Type) *layout {
	l := cache[t]
	if l != nil {
		return l
	}
	l = &layout{public: Fields(t)}
	cache[t] = l
	if t.Kind() == reflect.Struct {
		l.addPrivate(t, nil, nil)
		l.handle = len(l.locks) > 1 || isConcurrent(t, map[reflect.Type]bool{})
	}
	return l
}

// addPrivate adds the fields of t, which the types in outer embed at index.
func (l *layout) addPrivate(t reflect.Type, index []int, outer []reflect.Type) {
	if isLock(t) || isProtobuf(t) {
		return
	}
	outer = append(outer, t)
	for f := range t.Fields() {
		f.Index = slices.Concat(index, f.Index)
		sameField := func(other reflect.StructField) bool { return slices.Equal(other.Index, f.Index) }
		sameName := func(other reflect.StructField) bool { return strings.EqualFold(other.Name, f.Name) }
		switch base := WithoutPointers(f.Type); {
		case isLock(base):
			l.locks = append(l.locks, f)
		case f.Name == "_", tagName(f) == "-", slices.ContainsFunc(l.public, sameField):
		case f.Type.Kind() == reflect.Func, f.Type.Kind() == reflect.Chan:
		case isFlattened(f) && !hasCodec(base) && !slices.Contains(outer, base):
			l.addPrivate(base, f.Index, outer)
		default:
			f.Name = strings.ToLower(f.Name)
			for slices.ContainsFunc(l.public, sameName) || slices.ContainsFunc(l.private, sameName) {
				f.Name += "_"
			}
			l.private = append(l.private, f)
		}
	}
}

// isConcurrent reports whether t leads to a channel, raw memory, or synchronization other than a mutex.
func isConcurrent(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] || isLock(t) || hasCodec(t) || isProtobuf(t) {
		return false
	}
	seen[t] = true
	if t.PkgPath() == "sync" || t.PkgPath() == "sync/atomic" {
		return true
	}
	switch t.Kind() {
	case reflect.Chan, reflect.UnsafePointer, reflect.Uintptr:
		return true
	case reflect.Map:
		return isConcurrent(t.Key(), seen) || isConcurrent(t.Elem(), seen)
	case reflect.Pointer, reflect.Slice, reflect.Array:
		return isConcurrent(t.Elem(), seen)
	case reflect.Struct:
		for f := range t.Fields() {
			// A part that points to its owner is often guarded by the owner's mutex.
			if f.Type.Kind() == reflect.Pointer && !seen[f.Type.Elem()] && hasLock(f.Type.Elem()) || isConcurrent(f.Type, seen) {
				return true
			}
		}
	}
	return false
}

func isLock(t reflect.Type) bool {
	return t == reflect.TypeFor[sync.Mutex]() || t == reflect.TypeFor[sync.RWMutex]()
}

func hasLock(t reflect.Type) bool {
	return !isLock(t) && hasField(t, func(f reflect.StructField) bool { return isLock(WithoutPointers(f.Type)) })
}

// isProtobuf recognizes generated messages. Their unexported fields are caches, in which equal messages differ.
func isProtobuf(t reflect.Type) bool {
	return hasField(t, func(f reflect.StructField) bool {
		return f.IsExported() && f.Tag.Get("protobuf") != "" || strings.HasPrefix(f.Tag.Get("protogen"), "open.")
	})
}

func hasField(t reflect.Type, match func(reflect.StructField) bool) bool {
	return t.Kind() == reflect.Struct && slices.ContainsFunc(slices.Collect(t.Fields()), match)
}

// Fields returns the exported fields that a struct shows, under their names in text. As in JSON, an
// embedded struct without a tag stands for its fields.
func Fields(t reflect.Type) (fields []reflect.StructField) {
	if t.Kind() != reflect.Struct {
		return nil
	}
	var whole []int // the index of the latest field that does not stand for its fields
	for _, f := range reflect.VisibleFields(t) {
		inWhole := whole != nil && len(f.Index) > len(whole) && slices.Equal(f.Index[:len(whole)], whole)
		if inWhole || isFlattened(f) {
			continue
		}
		whole = f.Index
		if f.IsExported() && tagName(f) != "-" && isData(f.Type) {
			f.Name = cmp.Or(tagName(f), strings.ToLower(f.Name))
			fields = append(fields, f)
		}
	}
	return fields
}

func tagName(f reflect.StructField) string {
	name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
	return name
}

func isFlattened(f reflect.StructField) bool {
	return f.Anonymous && tagName(f) == "" && WithoutPointers(f.Type).Kind() == reflect.Struct
}

// WithoutPointers returns T for *T, **T and so on.
func WithoutPointers(t reflect.Type) reflect.Type {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return t
}

// CanFormat reports whether the text of a value says more than its type.
func CanFormat(t reflect.Type) bool { return isData(t) || isIterator(t) }

func isData(t reflect.Type) bool {
	return t.Kind() != reflect.Chan && t.Kind() != reflect.Func && t.Kind() != reflect.UnsafePointer
}

// hasCodec reports whether a type both prints and parses itself.
func hasCodec(t reflect.Type) bool {
	return implements[json.Marshaler](t) && implements[json.Unmarshaler](t) ||
		implements[encoding.TextMarshaler](t) && implements[encoding.TextUnmarshaler](t)
}

func implements[I any](t reflect.Type) bool {
	return reflect.PointerTo(t).Implements(reflect.TypeFor[I]())
}
