// Package house checks the architecture of peerlab. Most rules are in tables. To change a rule, edit
// its table and explain why.
package house

import (
	"slices"
	"strings"
	"testing"
)

// arrows lists the packages of this module that each package may import, in addition to generated
// protobuf code. Paths are relative to the module. The root package is "". A "*" at the end matches
// all paths with that prefix. Every package must be in this table. Tests may import anything.
var arrows = map[string][]string{
	// These packages connect the others.
	"internal/cli":             {"*"},
	"internal/cli/coordinator": {"*"},
	"internal/cli/maelstrom":   {"app", "internal/lib/atomicfile", "internal/cli/cmdline", "internal/cli/coordinator", "internal/command", "internal/system/gobuild", "internal/report", "internal/sim", "internal/record", "internal/runner/docker", "internal/testcoord/words", "internal/lib/textfile", "internal/testcoord/workload"},
	"internal/cli/cmdline":     {"app", "internal/lib/atomicfile", "internal/command", "internal/config", "internal/console", "internal/peer/workbench", "internal/daemon", "internal/lib/sleep"},

	// The coordinator parses suites, runs them with peers, and checks the results. All its packages
	// use one record.
	"internal/record":              {"app", "internal/command", "internal/event", "internal/network"},
	"internal/testcoord/suite":     {"app", "internal/command", "internal/testcoord/maelstrom", "internal/testcoord/workload", "internal/network/nat", "internal/network", "internal/event", "internal/lib/sleep", "internal/testcoord/chaos", "internal/testcoord/crew", "internal/testcoord/expect", "internal/testcoord/fault", "internal/testcoord/invariant", "internal/testcoord/program", "internal/record", "internal/testcoord/rule", "internal/testcoord/words"},
	"internal/testcoord/chaos":     {"internal/network/nat", "internal/network"},
	"internal/testcoord/fault":     {"internal/command", "internal/event", "internal/network/nat", "internal/network", "internal/lib/sleep", "internal/testcoord/chaos", "internal/record"},
	"internal/testcoord/rule":      {"internal/command", "internal/event", "internal/lib/sleep", "internal/testcoord/expect", "internal/record"},
	"internal/testcoord/words":     {"app", "internal/command", "internal/network"},
	"internal/testcoord/expect":    {"app", "internal/command", "internal/event", "internal/network/nat", "internal/network", "internal/record", "internal/testcoord/words"},
	"internal/testcoord/invariant": {"app", "internal/command", "internal/event", "internal/record", "internal/testcoord/words"},
	"internal/testcoord/crew":      {"internal/daemon", "app", "internal/command", "internal/event", "internal/network/nat", "internal/network", "internal/lib/sleep", "internal/record"},
	"internal/peer/agent":          {"app", "internal/command", "internal/event"}, // used by the peer
	"internal/report/terminal":     {"internal/command", "internal/console", "internal/record"},

	// Runners supply machines, and import no program. The coordinator does not import runners.
	"internal/runner":            {"internal/lib/atomicfile", "internal/bootstrap/dial", "internal/daemon", "internal/system/gobuild", "internal/system/proctree", "internal/testcoord/crew", "internal/record", "internal/testcoord/suite"},
	"internal/runner/process":    {"internal/system/disk", "internal/system/gobuild", "internal/system/proctree", "internal/network", "internal/testcoord/crew", "internal/testcoord/lab", "internal/runner", "internal/testcoord/suite"},
	"internal/runner/netns":      {"internal/event", "internal/system/netns", "internal/network/nat", "internal/network", "internal/testcoord/crew", "internal/testcoord/lab", "internal/runner", "internal/runner/process", "internal/testcoord/suite"},
	"internal/runner/attach":     {"internal/runner/supervised", "internal/command", "internal/network", "internal/testcoord/crew", "internal/testcoord/lab", "internal/runner", "internal/testcoord/suite"},
	"internal/runner/kubernetes": {"internal/command", "internal/network", "internal/lib/sleep", "internal/testcoord/lab", "internal/record", "internal/runner", "internal/runner/supervised", "internal/testcoord/suite", "internal/lib/textfile"},
	"internal/runner/supervised": {"internal/lib/atomicfile", "internal/command", "internal/daemon", "internal/system/gobuild", "internal/network", "internal/system/supervisor", "internal/testcoord/crew", "internal/testcoord/lab", "internal/record", "internal/runner", "internal/testcoord/suite"},
	"internal/system/supervisor": {"internal/network", "internal/system/proctree", "internal/system/supervisor/kernel", "internal/system/supervisor/snapshot", "internal/peer/agent"},
	"internal/runner/docker":     {"internal/lib/atomicfile", "internal/command", "internal/daemon", "internal/system/gobuild", "internal/network", "internal/lib/sleep", "internal/testcoord/lab", "internal/runner", "internal/runner/supervised", "internal/testcoord/suite"},
	"internal/runner/sim":        {"internal/lib/atomicfile", "internal/command", "internal/system/disk", "internal/system/gobuild", "internal/sim", "internal/sim/*", "internal/record", "internal/runner", "internal/testcoord/suite"},

	// A program imports no runner. A lab joins the two.
	"internal/testcoord/program": {"app", "internal/command", "internal/event", "internal/testcoord/maelstrom", "internal/network", "internal/daemon", "internal/peer/agent", "internal/testcoord/crew", "internal/record", "internal/testcoord/words"},
	"internal/testcoord/lab":     {"internal/bootstrap/dial", "internal/event", "internal/peer/workbench", "internal/network", "internal/daemon", "internal/testcoord/crew", "internal/testcoord/program", "internal/runner", "internal/testcoord/suite"},

	// The prompt gets its streams and flags from the command line, and works with every runner.
	"internal/cli/prompt": {"app", "internal/command", "internal/console", "internal/console/term", "internal/event", "internal/sim", "internal/lib/sleep", "internal/testcoord/crew", "internal/testcoord/expect", "internal/testcoord/program", "internal/record", "internal/runner", "internal/testcoord/suite", "internal/testcoord/words"},

	// These packages read the record.
	"internal/report":             {"internal/lib/atomicfile", "internal/command", "internal/event", "internal/record", "internal/lib/textfile"},
	"internal/report/reporttest":  {"internal/record"},
	"internal/experiment/explore": {"internal/command", "internal/sim", "internal/record", "internal/testcoord/suite"},
	"internal/experiment/study":   {"internal/membership", "internal/experiment/predict", "internal/report", "internal/sim", "internal/record", "internal/testcoord/suite"},

	"internal/sim":             {"app", "internal/peer/workbench", "internal/network/nat", "internal/network", "internal/daemon", "internal/lib/sleep", "internal/testcoord/program", "internal/record", "internal/runner", "internal/testcoord/suite"},
	"internal/sim/fast":        {"app", "internal/command", "internal/console", "internal/system/disk", "internal/event", "internal/peer/workbench", "internal/network", "internal/daemon", "internal/peer", "internal/sim", "internal/lib/sleep", "internal/peer/agent", "internal/testcoord/crew", "internal/testcoord/lab", "internal/record", "internal/testcoord/suite"}, // creates complete peers
	"internal/sim/host":        {"internal/event", "internal/network/nat", "internal/network", "internal/sim", "internal/sim/machine", "internal/testcoord/crew", "internal/record"},
	"internal/sim/host/worker": {"internal/sim/host"},
	"internal/sim/inside":      {"app", "internal/command", "internal/network/nat", "internal/network", "internal/daemon", "internal/sim", "internal/testcoord/crew", "internal/testcoord/lab", "internal/testcoord/program", "internal/record", "internal/testcoord/suite"},
	"internal/sim/machine":     {"internal/network/nat", "internal/network", "internal/sim/goabi", "internal/sim/wasm"},
	"internal/sim/wasm":        {"internal/lib/atomicfile", "internal/sim/goabi"},
	"internal/sim/goabi":       {},
	"internal/peer/workbench":  {"app", "internal/bootstrap", "internal/bootstrap/dial", "internal/bootstrap/store/memory", "internal/command", "internal/config", "internal/console", "internal/event", "internal/membership", "internal/network", "internal/daemon", "internal/peer", "internal/lib/sleep"},

	// Programs in other languages.
	"internal/testcoord/maelstrom":    {"app", "internal/command", "internal/network"},
	"internal/testcoord/workload/txn": {},

	// Load for all programs: messages for nodes, and commands for any peer.
	"internal/testcoord/workload": {"app", "internal/command", "internal/event", "internal/testcoord/maelstrom", "internal/testcoord/workload/txn", "internal/network", "internal/lib/sleep", "internal/testcoord/invariant", "internal/record"},

	// A peer inside other programs must not need the coordinator, the simulation or a terminal.
	"peer":                    {"app", "internal/bootstrap/dial", "internal/command", "internal/console", "internal/event", "internal/membership", "internal/network", "internal/daemon", "internal/peer", "internal/peer/agent"},
	"internal/bootstrap/dial": {"internal/bootstrap", "internal/bootstrap/gateway", "internal/network", "internal/daemon"},

	"":                                    {"app", "internal/cli", "internal/cli/cmdline"},
	"labtest":                             {"", "app", "internal/cli/coordinator", "internal/command", "internal/experiment/explore", "internal/system/gobuild", "internal/peer/workbench", "internal/sim", "internal/sim/*", "internal/testcoord/*", "internal/lib/textfile"},
	"cmd/peerlab":                         {"", "app", "internal/chat"},
	"internal/peer":                       {"app", "internal/command", "internal/event", "internal/membership", "internal/network", "internal/daemon", "internal/lib/sleep"},
	"internal/console":                    {"app", "internal/lib/atomicfile", "internal/command", "internal/event", "internal/lib/sleep", "internal/lib/textfile"}, // must not depend on peers or services
	"internal/config":                     {"app", "internal/lib/atomicfile", "internal/command", "internal/lib/textfile"},                                         // must not depend on peers or services
	"internal/bootstrap":                  {"internal/event", "internal/daemon", "internal/lib/sleep"},
	"internal/chat":                       {"app"}, // like any other application
	"internal/testkit/need":               {},      // for tests
	"internal/testkit/notes":              {"app"}, // for tests
	"internal/membership":                 {"app", "internal/network", "internal/lib/sleep"},
	"internal/command":                    {"app", "internal/network"}, // for checking addresses
	"internal/daemon":                     {"internal/lib/atomicfile", "internal/event", "internal/network", "internal/lib/sleep", "internal/lib/textfile"},
	"internal/event":                      {"internal/network/nat", "internal/network"},
	"internal/bootstrap/metrics":          {"internal/bootstrap", "internal/daemon"}, // neither imports metrics
	"internal/network":                    {},
	"internal/network/nat":                {},
	"internal/system/proctree":            {},
	"internal/system/supervisor/snapshot": {},
	"internal/system/disk":                {},
	"internal/system/netns":               {"internal/system/netns/flow", "internal/network/nat", "internal/network"}, // must not depend on peers or services
	"internal/system/netns/flow":          {"internal/network"},
	"internal/system/supervisor/kernel":   {"internal/system/netns/flow", "internal/network"},
	"app":                                 {},
	"internal/lib/atomicfile":             {},
	"internal/lib/textfile":               {},
	"internal/testkit/property":           {}, // for tests
	"internal/lib/sleep":                  {},
	"internal/cli/protonames":             {},
	"internal/sim/guest/overlay":          {},
	"internal/sim/guest":                  {"internal/lib/atomicfile", "internal/system/gobuild", "internal/sim/goabi", "internal/system/gobuild/sockaddr"},
	"internal/sim/guest/pack":             {"internal/sim/guest"},
	"internal/system/gobuild":             {"internal/lib/atomicfile", "internal/lib/sleep", "internal/system/gobuild/sockaddr"},
	"internal/system/gobuild/sockaddr":    {},
	"internal/experiment/predict":         {"internal/membership"}, // for the timings
	"internal/testkit/house":              {},

	"internal/console/term":           {"app", "internal/command", "internal/console", "internal/lib/sleep"},
	"internal/console/term/ptytest":   {},                                                              // for tests of other packages
	"internal/bootstrap/gateway":      {"internal/bootstrap", "internal/daemon", "internal/lib/sleep"}, // converts requests, and does not depend on stores
	"internal/bootstrap/store/bolt":   {"internal/bootstrap", "internal/bootstrap/store/*"},
	"internal/bootstrap/store/etcd":   {"internal/bootstrap", "internal/network", "internal/daemon", "internal/lib/sleep"},
	"internal/bootstrap/store/memory": {"internal/bootstrap", "internal/bootstrap/store/*"},
	// Every store runs these tests.
	"internal/bootstrap/store/storetest": {"internal/bootstrap", "internal/bootstrap/store/*"},
}

// allowed reports whether a package may import another one, given its entry in arrows.
func allowed(arrows []string, short string) bool {
	return slices.ContainsFunc(arrows, func(arrow string) bool {
		folder, all := strings.CutSuffix(arrow, "*")
		return arrow == short || all && strings.HasPrefix(short, folder)
	})
}

// TestArrows checks that packages import only what arrows allows, and that arrows has no removed
// packages.
func TestArrows(t *testing.T) {
	t.Parallel()
	seen := map[string]bool{}
	for _, p := range packages(t) {
		from := p.short()
		seen[from] = true
		if generated(from) {
			continue
		}
		to, ok := arrows[from]
		if !ok {
			t.Errorf("package %q is missing in the table arrows", from)
			continue
		}
		for _, file := range p.code(t) {
			for _, imported := range file.imports() {
				short, ours := strings.CutPrefix(imported, modulePath)
				short = strings.TrimPrefix(short, "/")
				if ours && !generated(short) && !allowed(to, short) {
					t.Errorf("%s imports %s: package %q may import only %q", file.name, imported, from, to)
				}
			}
		}
	}
	for from := range arrows {
		if !seen[from] {
			t.Errorf("the table arrows has the package %q, which does not exist", from)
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
