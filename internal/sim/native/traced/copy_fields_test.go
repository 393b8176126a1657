//go:build linux && amd64

package traced

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"reflect"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const immutable = "its content never changes, so copies can share it"

// leftOut has the fields that copy.go does not assign, each with the reason.
var leftOut = map[string]string{
	"process.program":     "newProcess sets it",
	"process.kernel":      "newProcess sets it",
	"process.Child":       "CopyUsage and copyReal fill it",
	"process.report":      "copyReal rejects a process that has one",
	"process.reporter":    "it counts only with a report",
	"process.vforkParent": "copyReal rejects a process that has one",
	"process.runnable":    "it is a buffer",
	"process.computing":   "a paused process does not compute",

	"programImage.argv":     immutable,
	"programImage.env":      immutable,
	"programImage.auxv":     immutable,
	"programImage.code":     immutable,
	"programImage.codeDirs": immutable,

	"thread.nextStep": "it reaches all state through its argument",
	"thread.ready":    "it reaches all state through its argument",
	"thread.callText": "it does not affect the run",

	"Call.PendingSync": immutable,
	"Call.SignalMask":  immutable,
	"Call.held":        immutable,
	"Call.lockWait":    immutable,
	"Call.waits":       immutable,
}

func TestEachFieldIsCopiedOrLeftOut(t *testing.T) {
	t.Parallel()
	assigned := assignedFields(must(parser.ParseFile(token.NewFileSet(), "copy.go", nil, 0)))
	got := slices.Concat(
		uncopiedFields(reflect.TypeFor[process](), false, assigned),
		uncopiedFields(reflect.TypeFor[thread](), true, assigned),
	)
	slices.Sort(got)
	if d := cmp.Diff(slices.Sorted(maps.Keys(leftOut)), got); d != "" {
		t.Errorf("copy each field with + in copy.go, or add it to leftOut; remove those with - from leftOut\n%s", d)
	}
}

// assignedFields returns the names of the fields on the left of assignments.
func assignedFields(file *ast.File) map[string]bool {
	names := map[string]bool{}
	for node := range ast.Preorder(file) {
		assignment, ok := node.(*ast.AssignStmt)
		if !ok {
			continue
		}
		for _, left := range assignment.Lhs {
			for part := range ast.Preorder(left) {
				if field, ok := part.(*ast.SelectorExpr); ok {
					names[field.Sel.Name] = true
				}
			}
		}
	}
	return names
}

// uncopiedFields returns the fields of a struct that a copy would lack, or share with its original.
// If the whole struct is assigned, only references need their own assignment.
func uncopiedFields(of reflect.Type, whole bool, assigned map[string]bool) (names []string) {
	for f := range of.Fields() {
		isAssigned := assigned[f.Name]
		switch {
		case f.Type.Kind() == reflect.Struct && (whole || f.Type.PkgPath() == of.PkgPath()):
			names = append(names, uncopiedFields(f.Type, whole || isAssigned, assigned)...)
		case !isAssigned && (!whole || hasReferences(f.Type)):
			names = append(names, of.Name()+"."+f.Name)
		}
	}
	return names
}

func hasReferences(of reflect.Type) bool {
	switch of.Kind() {
	case reflect.Array:
		return hasReferences(of.Elem())
	case reflect.Struct:
		return len(uncopiedFields(of, true, nil)) > 0
	case reflect.Pointer, reflect.UnsafePointer, reflect.Slice, reflect.Map, reflect.Func, reflect.Chan, reflect.Interface:
		return true
	default:
		return false
	}
}
