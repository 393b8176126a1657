// Package house checks the architecture of peerlab. Most rules are in tables. To change a rule, edit
// its table and explain why.
package house

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// floors lists the directories of the module. A package may import from its own directory, and from those
// below it. So no two directories import each other, not even by way of a third. Tests may import anything.
var floors = []string{
	"cmd",
	"labtest",
	"", // peerlab.Main
	"internal/cli",
	"internal/experiment",
	"internal/runner",
	"internal/sim",
	"internal/testcoord",
	"internal/system",
	"internal/report",
	"internal/measure",
	"internal/record",
	"internal/chaos",
	"peer",
	"internal/peer",
	"internal/bootstrap",
	"internal/membership",
	"internal/chat",
	"internal/console",
	"internal/config",
	"internal/daemon",
	"internal/command",
	"internal/event",
	"internal/network",
	"internal/testkit",
	"app",
	"internal/valuetext",
	"proto",
	"internal/lib",
}

// A wall forbids imports that floors would allow. Its paths include their subdirectories.
type wall struct {
	from, to []string
	doors    []string // importers or imported packages that the wall does not apply to
	reason   string
}

var walls = []wall{
	{
		from:   []string{"internal/testcoord", "internal/system", "internal/report", "internal/measure", "internal/record"},
		to:     []string{"internal/peer", "internal/membership", "internal/bootstrap", "internal/chat"},
		doors:  []string{"internal/testcoord/lab", "internal/peer/agent"},
		reason: "the coordinator sees peers only through gRPC",
	},
	{
		from:   []string{"internal/runner"},
		to:     []string{"internal/testcoord/program"},
		reason: "a runner supplies machines, and knows nothing of the program",
	},
	{
		from:   []string{"internal/bootstrap/gateway"},
		to:     []string{"internal/bootstrap/store"},
		reason: "the gateway only converts requests",
	},
	{
		from:   []string{"internal/chat"},
		to:     []string{"internal"},
		reason: "the chat is an application like any other",
	},
	{
		from:   []string{"app"},
		to:     []string{"internal"},
		doors:  []string{"internal/lib/phrase", "internal/lib/quantity", "internal/lib/tasks", "internal/valuetext"},
		reason: "what applications implement does not depend on the rest",
	},
	{
		from:   []string{"internal"},
		to:     []string{"peer"},
		reason: "the public package only wraps internal/peer",
	},
	{
		from:   []string{"cmd", "labtest", "", "peer", "internal"},
		to:     []string{"internal/testkit"},
		reason: "only tests use the test kit",
	},
}

// within reports whether a package is in one of the directories. The directory "" has only the root package.
func within(short string, dirs ...string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool {
		return short == dir || strings.HasPrefix(short, dir+"/")
	})
}

// floorOf returns the index of a package's directory in floors, or -1.
func floorOf(short string) int {
	return slices.IndexFunc(floors, func(dir string) bool { return within(short, dir) })
}

// checkImport returns an error if one package must not import the other.
func checkImport(from, to string) error {
	if floorOf(to) < floorOf(from) {
		return fmt.Errorf("%q is not below %q in the table floors", to, from)
	}
	for _, w := range walls {
		if within(from, w.from...) && within(to, w.to...) && !within(from, w.doors...) && !within(to, w.doors...) {
			return fmt.Errorf("a wall is in the way: %s", w.reason)
		}
	}
	return nil
}

// TestArrows checks all imports, and that floors has exactly the directories of the module.
func TestArrows(t *testing.T) {
	t.Parallel()
	seen := map[int]bool{}
	for _, p := range packages(t) {
		floor := floorOf(p.short())
		seen[floor] = true
		if floor < 0 {
			t.Errorf("the directory of %s is missing in the table floors", p.ImportPath)
		}
		for _, file := range p.code(t) {
			for _, imported := range file.imports() {
				short, ours := strings.CutPrefix(imported, modulePath)
				if err := checkImport(p.short(), strings.TrimPrefix(short, "/")); ours && err != nil {
					t.Errorf("%s imports %s: %v", file.name, imported, err)
				}
			}
		}
	}
	for i, dir := range floors {
		if !seen[i] {
			t.Errorf("the table floors has the directory %q, which does not exist", dir)
		}
	}
}

// TestNames checks that no package has a name without a meaning, such as util.
func TestNames(t *testing.T) {
	t.Parallel()
	noSubject := []string{"base", "common", "helper", "helpers", "misc", "shared", "types", "util", "utils"}
	for _, p := range packages(t) {
		if slices.Contains(noSubject, p.Name) {
			t.Errorf("package %s: the name %q does not describe its purpose", p.ImportPath, p.Name)
		}
	}
}
