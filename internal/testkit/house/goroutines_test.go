package house

import (
	"go/ast"
	"testing"
)

// withoutLeakTest lists packages that start goroutines, but whose tests cannot check for leaks.
var withoutLeakTest = map[string]string{
	"internal/bootstrap/store/storetest": "the package contains tests, which each store runs in its own package",
	"internal/console/term/ptytest":      "the tests of internal/console/term use it, and look for leaks",

	"internal/cli":             "its goroutines end with the process, and its tests run the binary (cmd/peerlab)",
	"internal/cli/cmdline":     "its goroutines wait for signals, and end with the process",
	"internal/cli/coordinator": "its tests run the binary (cmd/peerlab)",

	"internal/sim/guest/overlay": "its files become parts of the standard library",

	"internal/lib/tasks":          "the tests of app and internal/peer run it, and look for leaks",
	"internal/peer/agent":         "the tests of internal/testcoord/interp run it, and look for leaks",
	"internal/testcoord/fault":    "the tests of internal/testcoord/interp run it, and look for leaks",
	"internal/testcoord/rule":     "the tests of internal/testcoord/interp run it, and look for leaks",
	"cmd/peerlab":                 "its tests run the binary as other processes",
	"internal/sim/native/rebuilt": "its only goroutine must live as long as the process",
}

// TestLeaksAreLookedFor checks that every package that starts goroutines calls
// goleak.VerifyTestMain in its tests.
func TestLeaksAreLookedFor(t *testing.T) {
	t.Parallel()
	for _, p := range packages(t) {
		started := ""
		for _, file := range p.code(t) {
			if ast.IsGenerated(file.ast) {
				continue
			}
			if at := startsGoroutine(file); at != "" {
				started = at
				break
			}
		}
		if started == "" || withoutLeakTest[p.short()] != "" || looksForLeaks(p.tests(t)) {
			continue
		}
		t.Errorf("%s starts a goroutine: call goleak.VerifyTestMain in the tests of package %s", started, p.short())
	}
}

// startsGoroutine returns the place where a file starts a goroutine, or "". It recognizes the go
// statement, time.AfterFunc, context.AfterFunc, and the method Go of errgroup.Group and
// sync.WaitGroup.
func startsGoroutine(f goFile) string {
	at := ""
	time, context := f.localName("time", "time"), f.localName("context", "context")
	ast.Inspect(f.ast, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.GoStmt:
			at = f.line(n)
		case *ast.CallExpr:
			sel, ok := n.Fun.(*ast.SelectorExpr)
			if ok && (sel.Sel.Name == "Go" || refersTo(sel, time, "AfterFunc") || refersTo(sel, context, "AfterFunc")) {
				at = f.line(n)
			}
		}
		return at == ""
	})
	return at
}

// looksForLeaks reports whether any of the files calls goleak.VerifyTestMain.
func looksForLeaks(files []goFile) bool {
	found := false
	for _, f := range files {
		goleak := f.localName("go.uber.org/goleak", "goleak")
		ast.Inspect(f.ast, func(n ast.Node) bool {
			found = found || refersTo(n, goleak, "VerifyTestMain")
			return !found
		})
	}
	return found
}
