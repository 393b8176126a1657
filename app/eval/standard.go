package eval

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/constant"
	"io"
	"maps"
	"reflect"
	"strings"
)

// This file gives interpreted code a part of Go's standard library, such as strings.Split and
// time.Second, without imports. The names are in the generated table standardValues. Functions that
// would be dangerous at a prompt are replaced here.

// standardConstant returns a constant of the generated table. Those of a basic type are untyped.
func standardConstant(v any) value {
	x := valueOf(v)
	if x.Kind() == reflect.String {
		return untyped(constant.MakeString(x.String()), "string")
	}
	hasNamedType := x.Type().PkgPath() != ""
	return valueOf(constValue{exact: constant.MakeInt64(x.Int()), typ: x.Type(), typed: hasNamedType})
}

// standardVariable returns the value of a package's variable, such as io.EOF. It takes a pointer so
// that an interface type is kept. The result is a copy, so code cannot assign to the variable.
func standardVariable(pointer any) value { return snapshot(valueOf(pointer).Elem()) }

// findStandard returns the value of the standard library that e names. It finds nothing if e is
// also a type of the application, or a field or method of a variable.
func (f *frame) findStandard(e ast.Expr) (value, bool) {
	v, found := f.standard[nameOf(e)]
	if !found || f.types.byName[nameOf(e)] != nil || f.isMember(e) {
		return value{}, false
	}
	return v, true
}

// isMember reports whether e is a field or a method of a variable, which may have the name of a package.
func (f *frame) isMember(e ast.Expr) bool {
	selector, ok := e.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	x, found := f.find(selector.X)
	if inInterface := dynamic(x); inInterface.IsValid() {
		x = inInterface
	}
	return found && membersOf(typeOf(x))[selector.Sel.Name] != nil
}

// guardedStandard returns the generated values, with replacements for two kinds of functions. Some
// could crash the process: by allocating too much, or by reading a map that other code writes.
// Others write to standard output, which may carry a protocol. Their replacements print to the
// command that runs in the calling goroutine.
func (in *interpreter) guardedStandard() map[string]value {
	sprint := func(a ...any) string { defer in.beginFormat(a)(); return fmt.Sprint(a...) }
	sprintln := func(a ...any) string { defer in.beginFormat(a)(); return fmt.Sprintln(a...) }
	sprintf := func(format string, a ...any) string { defer in.beginFormat(a)(); return fmt.Sprintf(format, a...) }
	values := maps.Clone(standardValues)
	for name, replacement := range map[string]any{
		"fmt.Sprint": sprint, "fmt.Sprintln": sprintln, "fmt.Sprintf": sprintf,
		"fmt.Print":    func(a ...any) { in.printText(in.currentLine(), sprint(a...)) },
		"fmt.Println":  func(a ...any) { in.printText(in.currentLine(), sprintln(a...)) },
		"fmt.Printf":   func(format string, a ...any) { in.printText(in.currentLine(), sprintf(format, a...)) },
		"fmt.Fprint":   func(w io.Writer, a ...any) (int, error) { return w.Write([]byte(sprint(a...))) },
		"fmt.Fprintln": func(w io.Writer, a ...any) (int, error) { return w.Write([]byte(sprintln(a...))) },
		"fmt.Fprintf": func(w io.Writer, format string, a ...any) (int, error) {
			return w.Write([]byte(sprintf(format, a...)))
		},
		"fmt.Errorf": func(format string, a ...any) error {
			defer in.beginFormat(a)()
			return fmt.Errorf(format, a...)
		},
		"json.Marshal": func(v any) ([]byte, error) { defer in.blockMapWrites()(); return json.Marshal(v) },
		"json.MarshalIndent": func(v any, prefix, indent string) ([]byte, error) {
			defer in.blockMapWrites()()
			return json.MarshalIndent(v, prefix, indent)
		},
		"bytes.Repeat":   func(b []byte, n int) []byte { checkRepeat(len(b), n); return bytes.Repeat(b, n) },
		"strings.Repeat": func(s string, n int) string { checkRepeat(len(s), n); return strings.Repeat(s, n) },
	} {
		values[name] = valueOf(replacement)
	}
	return values
}

func checkRepeat(size, count int) {
	if size > 0 && count > maxBytes/size {
		panic(fmt.Sprintf("the result of Repeat is larger than the limit of %d MiB", maxBytes>>20))
	}
}

// beginFormat prepares for passing args to package fmt. It keeps interpreted code from writing to
// maps until end is called. It panics if an argument contains itself, because fmt would overflow
// the stack.
func (in *interpreter) beginFormat(args []any) (end func()) {
	end = in.blockMapWrites()
	for _, arg := range args {
		if nestsTooDeeply(valueOf(arg), 0) {
			end()
			panic("package fmt cannot format a value that contains itself; use print")
		}
	}
	return end
}

// nestsTooDeeply reports whether v is nested more than maxDepth levels deep, as a cyclic map or
// slice is. Like package fmt, it follows no inner pointers, and skips values that format
// themselves.
func nestsTooDeeply(v value, depth int) bool {
	if depth > maxDepth {
		return true
	}
	if v.IsValid() && v.CanInterface() {
		switch v.Interface().(type) {
		case error, fmt.Stringer, fmt.Formatter:
			return false
		}
	}
	kind := v.Kind()
	hasElements := kind == reflect.Map || kind == reflect.Slice || kind == reflect.Array
	switch {
	case kind == reflect.Interface, kind == reflect.Pointer && depth == 0:
		return nestsTooDeeply(v.Elem(), depth+1)
	case kind == reflect.Struct:
		for _, field := range v.Fields() {
			if nestsTooDeeply(field, depth+1) {
				return true
			}
		}
	case hasElements && !isNumber(v.Type().Elem()):
		for _, element := range v.Seq2() {
			if nestsTooDeeply(element, depth+1) {
				return true
			}
		}
	}
	return false
}
