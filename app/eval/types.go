package eval

import (
	"context"
	"go/ast"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// This file resolves the types that interpreted code names, such as []byte or raft.Server, to
// reflect.Types. A hint is the type that the surrounding code expects, or nil.

var (
	anyType     = reflect.TypeFor[any]()
	errorType   = reflect.TypeFor[error]()
	contextType = reflect.TypeFor[context.Context]()
)

var basicTypes = func() map[string]reflect.Type {
	types := map[string]reflect.Type{
		"any": anyType, "error": errorType, "byte": reflect.TypeFor[byte](), "rune": reflect.TypeFor[rune](),
	}
	for _, zero := range []any{
		false, "", 0, int8(0), int16(0), int32(0), int64(0), float32(0), 0.0, time.Duration(0),
		uint(0), uint8(0), uint16(0), uint32(0), uint64(0), uintptr(0),
	} {
		types[reflect.TypeOf(zero).String()] = reflect.TypeOf(zero)
	}
	return types
}()

// typeIndex has the named types that are reachable from the variables, through fields, methods and
// elements. Interpreted code has no imports, so this is how it finds a type by name.
type typeIndex struct {
	byName  map[string][]reflect.Type
	visited map[reflect.Type]bool
}

func (x *typeIndex) add(t reflect.Type) {
	if x.visited[t] {
		return
	}
	x.visited[t] = true
	if t.PkgPath() != "" {
		x.byName[t.String()] = append(x.byName[t.String()], t)
	}
	for _, part := range slices.AppendSeq(partsOf(t), maps.Values(membersOf(t))) {
		x.add(part)
	}
}

// partsOf returns the types of which t is composed: its element and key, or its parameters and
// results.
func partsOf(t reflect.Type) []reflect.Type {
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Chan:
		return []reflect.Type{t.Elem()}
	case reflect.Map:
		return []reflect.Type{t.Elem(), t.Key()}
	case reflect.Func:
		return slices.AppendSeq(slices.Collect(t.Ins()), t.Outs())
	}
	return nil
}

func pointee(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer {
		return t.Elem()
	}
	return t
}

func fieldsOf(t reflect.Type) map[string]reflect.Type {
	fields := map[string]reflect.Type{}
	if t = pointee(t); t.Kind() == reflect.Struct {
		for _, field := range reflect.VisibleFields(t) {
			if field.IsExported() {
				fields[field.Name] = field.Type
			}
		}
	}
	return fields
}

// membersOf returns the types of the exported fields and methods of a variable of the type t, by
// name. The type of a method omits the receiver.
func membersOf(t reflect.Type) map[string]reflect.Type {
	members := fieldsOf(t)
	if t.Kind() != reflect.Interface && t.Kind() != reflect.Pointer {
		t = reflect.PointerTo(t)
	}
	for m := range t.Methods() {
		if t.Kind() != reflect.Interface {
			members[m.Name] = reflect.Zero(t).Method(m.Index).Type()
		} else if m.IsExported() {
			members[m.Name] = m.Type
		}
	}
	return members
}

// signatureOf returns a function type without its name, and any other type unchanged.
func signatureOf(t reflect.Type) reflect.Type {
	if t.Kind() != reflect.Func {
		return t
	}
	return reflect.FuncOf(slices.Collect(t.Ins()), slices.Collect(t.Outs()), t.IsVariadic())
}

func typeText(t reflect.Type) string {
	return strings.NewReplacer("[]uint8", "[]byte", "interface {}", "any", "*eval.closure", "func").Replace(t.String())
}

// isType reports whether e names a type, so that e(x) is a conversion and not a call. Variables
// come first, because one may have the name of a package.
func (f *frame) isType(e ast.Expr) bool {
	if _, found := f.find(e); found {
		return false
	}
	switch e := e.(type) {
	case *ast.ParenExpr:
		return f.isType(e.X)
	case *ast.StarExpr:
		return f.isType(e.X)
	case *ast.ArrayType, *ast.MapType, *ast.ChanType, *ast.FuncType, *ast.InterfaceType, *ast.StructType:
		return true
	case *ast.SelectorExpr:
		return (f.types.byName[nameOf(e)] != nil || standardTypes[nameOf(e)] != nil) && !f.isMember(e)
	}
	return basicTypes[nameOf(e)] != nil || f.types.byName["main."+nameOf(e)] != nil
}

var channelDirs = map[ast.ChanDir]reflect.ChanDir{
	ast.SEND: reflect.SendDir, ast.RECV: reflect.RecvDir, ast.SEND | ast.RECV: reflect.BothDir,
}

// resolveType returns the type that e spells. hint may be nil.
func (f *frame) resolveType(e ast.Expr, hint reflect.Type) reflect.Type {
	switch e := e.(type) {
	case *ast.Ident, *ast.SelectorExpr, *ast.IndexExpr:
		return f.namedType(e, hint)
	case *ast.ParenExpr:
		return f.resolveType(e.X, hint)
	case *ast.StarExpr:
		return reflect.PointerTo(f.resolveType(e.X, hint))
	case *ast.Ellipsis:
		return reflect.SliceOf(f.resolveType(e.Elt, hint))
	case *ast.MapType:
		return reflect.MapOf(f.resolveType(e.Key, nil), f.resolveType(e.Value, hint))
	case *ast.ChanType:
		return reflect.ChanOf(channelDirs[e.Dir], f.resolveType(e.Value, hint))
	case *ast.ArrayType:
		elemType := f.resolveType(e.Elt, hint)
		if e.Len == nil {
			return reflect.SliceOf(elemType)
		}
		if _, isNumber := e.Len.(*ast.BasicLit); !isNumber {
			panic(f.errorf(e.Len, "write the length of an array as a number"))
		}
		return reflect.ArrayOf(f.index(e.Len, maxElements(elemType)), elemType)
	case *ast.FuncType:
		resolve := func(p parameter) reflect.Type { return f.resolveType(p.typeExpr, nil) }
		in, variadic := parametersOf(e.Params), false
		if len(in) > 0 {
			_, variadic = in[len(in)-1].typeExpr.(*ast.Ellipsis)
		}
		return reflect.FuncOf(phrase.Each(in, resolve), phrase.Each(parametersOf(e.Results), resolve), variadic)
	case *ast.InterfaceType:
		if e.Methods.NumFields() == 0 {
			return anyType
		}
	case *ast.StructType:
		if e.Fields.NumFields() == 0 {
			return reflect.TypeFor[struct{}]()
		}
	}
	panic(f.errorf(e, "this type is not supported; declare it in the application"))
}

// namedType returns the type with the name e. hint decides if several packages of the same name
// have such a type. It also decides if the code uses an import alias, such as bolt.Tx for bbolt.Tx.
func (f *frame) namedType(e ast.Expr, hint reflect.Type) reflect.Type {
	name := f.text(e)
	if t := basicTypes[name]; t != nil {
		return t
	}
	found := slices.Concat(f.types.byName[name], f.types.byName["main."+name])
	// Find the named type inside the hint, such as T in []*T.
	for hint != nil && hint.Name() == "" && len(partsOf(hint)) > 0 {
		hint = partsOf(hint)[0]
	}
	// bolt.Tx is unknown, but ends in the name of the expected bbolt.Tx.
	isAliasOfHint := len(found) == 0 && hint != nil && strings.HasSuffix("."+name, "."+hint.Name())
	switch {
	case len(found) == 1:
		return found[0]
	case slices.Contains(found, hint), isAliasOfHint:
		return hint
	case len(found) > 1:
		panic(f.errorf(e, "several packages have a type %s; use it directly in an argument or a field", name))
	case standardTypes[name] != nil:
		return standardTypes[name]
	}
	if near := phrase.DidYouMean(name, slices.Sorted(maps.Keys(f.types.byName))); near != "" {
		panic(f.errorf(e, "unknown type %s%s", name, near))
	}
	panic(f.errorf(e, "unknown type %s; pass a value of it to eval.Command", name))
}
