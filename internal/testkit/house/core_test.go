package house

import (
	"go/ast"
	"slices"
	"strings"
	"testing"
)

// core lists the packages that use only time and the network. Their callers provide everything else
// from the operating system, such as files.
var core = []string{
	"app",
	"internal/bootstrap",
	"internal/chat",
	"internal/command",
	"internal/event",
	"internal/lib/linewriter",
	"internal/lib/phrase",
	"internal/lib/tasks",
	"internal/membership",
	"internal/peer",
	"internal/valuetext",
}

// outside lists the packages that core packages must not import, because they access files,
// processes, the environment or sockets directly.
var outside = []string{"io/ioutil", "net/http", "os", "os/exec", "os/signal", "syscall"}

// TestCore checks that core packages neither import a package in outside nor open sockets
// themselves.
func TestCore(t *testing.T) {
	t.Parallel()
	found := 0
	for _, p := range packages(t) {
		if !slices.Contains(core, p.short()) {
			continue
		}
		found++
		for _, file := range p.code(t) {
			for _, imported := range file.imports() {
				if slices.Contains(outside, imported) {
					t.Errorf("%s imports %s: callers of a core package must provide this", file.name, imported)
				}
			}
			net := file.localName("net", "net")
			ast.Inspect(file.ast, func(n ast.Node) bool {
				if opens(n, net) {
					t.Errorf("%s opens a socket: use network.Network instead", file.line(n))
				}
				return true
			})
		}
	}
	if found != len(core) {
		t.Errorf("found %d core packages, want %d: %q", found, len(core), core)
	}
}

// opens reports whether n refers to a function or type of package net that opens sockets or uses
// the system's resolver. The type net.Listener is allowed.
func opens(n ast.Node, net string) bool {
	sel, ok := n.(*ast.SelectorExpr)
	if !ok || !refersTo(n, net, sel.Sel.Name) {
		return false
	}
	name := sel.Sel.Name
	if name == "Listener" {
		return false
	}
	for _, prefix := range []string{"Listen", "Dial", "Lookup", "Interface", "DefaultResolver", "Resolve"} {
		if strings.HasPrefix(name, prefix) {
			return true
		}
	}
	return false
}
