// Package nat runs the suites in examples/nat, in the simulation and in the kernel.
package nat

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/system/netns"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

const (
	examples = "../../examples/nat"
	// wrongPorts is why a hole cannot be punched through a strict router.
	wrongPorts = `(alice|bob)'s router dropped UDP for 100\..* only between other ports`
)

// A trial is one run of a suite. It must pass, unless it names a step that fails.
type trial struct {
	name, suite string
	flags       string
	old, new    string // a change of the suite's text
	step, flow  string // regular expressions for the step that fails, and for a blocked flow that it lists
	newest      bool   // whether that flow must be the last one
}

// lessons has the three suites, and the changes that their comments propose.
func lessons() []trial {
	const one, two, three = "1-no-way-in.lab", "2-punch-a-hole.lab", "3-take-a-relay.lab"
	mustPass := func(name, suite, step, flow string) trial {
		return trial{name: name, suite: suite, old: "! " + step, new: step, step: regexp.QuoteMeta(step), flow: flow, newest: true}
	}
	return []trial{
		{name: "no way in", suite: one},
		mustPass("private address", one, "bob   call alice:4000", `alice's router .* from bob .* private address`),
		mustPass("stranger", one, "bob   call $hers", `alice's router .* from bob .* had sent nothing`),
		mustPass("forgotten", one, "carol call $hers", `alice's router .* from carol .* had ended`),
		{name: "open router", suite: one, old: "behind  home", new: "behind  open", step: `! bob +call \$hers`},
		{name: "punch a hole", suite: two},
		{
			name: "no hole", suite: two, old: "! alice call", new: "# alice call",
			step: `bob +call \$hers`, flow: `alice's router .* from bob .* had sent nothing`,
		},
		{name: "take a relay", suite: three},
		mustPass("another port", three, "bob   call $hers", wrongPorts),
	}
}

// ice has all pairs of routers with STUN. Theory says that a hole cannot be punched if one router
// draws a port for each destination, and the other one filters by port. Those pairs need TURN.
func ice() (all []trial) {
	kinds := []string{"none", "open", "home", "strict"}
	needsRelay := map[string]bool{"home strict": true, "strict home": true, "strict strict": true}
	for _, a := range kinds {
		for _, b := range kinds {
			pair, flags := a+" "+b, fmt.Sprintf("--set a=%s --set b=%s", a, b)
			stun := trial{name: "STUN " + pair, suite: "ice.lab", flags: flags}
			if needsRelay[pair] {
				stun.step, stun.flow = `(alice|bob) +connect`, wrongPorts
				all = append(all, trial{name: "TURN " + pair, suite: "ice.lab", flags: flags + " --set scheme=turn"})
			}
			all = append(all, stun)
		}
	}
	return all
}

func libp2p() []trial {
	return []trial{
		{name: "libp2p", suite: "libp2p.lab"},
		{
			name: "libp2p strict", suite: "libp2p.lab", flags: "--set b=strict",
			step: `alice .* ping bob`, flow: wrongPorts,
		},
	}
}

// TestSimulatedRouters only computes, so CI runs it beside the other tests.
func TestSimulatedRouters(t *testing.T) {
	peerlab, dir := program.Peerlab(t, program.Simulates), t.TempDir()
	for _, name := range []string{"phone", "ice", "libp2p"} {
		source, err := filepath.Abs(filepath.Join(examples, name))
		if err := errors.Join(err, os.Symlink(source, filepath.Join(dir, name))); err != nil {
			t.Fatal(err)
		}
	}
	for _, tt := range slices.Concat(libp2p(), lessons(), ice()) {
		t.Run(tt.name, func(t *testing.T) { tt.run(t, peerlab, dir, "--runner sim --seed 1 --verify") })
	}
}

func TestKernelRouters(t *testing.T) { runInKernel(t, slices.Concat(lessons(), ice()), "phone", "ice") }

// TestKernelLibp2p is a test of its own, because its program takes minutes to build.
func TestKernelLibp2p(t *testing.T) { runInKernel(t, libp2p(), "libp2p") }

func runInKernel(t *testing.T, trials []trial, programs ...string) {
	need.Kernel[*netns.MissingError](t, errors.Join(netns.Try(t.Context()), netns.CheckRouters(t.Context())))
	peerlab, dir := program.Peerlab(t), t.TempDir()
	for _, name := range programs { // from source, each run would link its program again
		build := exec.CommandContext(t.Context(), "go", "build", "-o", filepath.Join(dir, name))
		build.Dir = filepath.Join(examples, name)
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("build %s: %v\n%s", name, err, out)
		}
	}
	// The runs mostly wait, so more of them run at a time than -parallel would allow.
	var running sync.WaitGroup
	places := make(chan struct{}, 8)
	for _, tt := range trials {
		places <- struct{}{}
		running.Go(func() {
			defer func() { <-places }()
			t.Run(tt.name, func(t *testing.T) { tt.run(t, peerlab, dir, "--runner netns") })
		})
	}
	running.Wait()
}

var (
	failedStep = regexp.MustCompile(`(?m)^FAIL .*`)
	blocked    = regexp.MustCompile(`(?m)^ +blocked .*`)
)

// run runs the trial in a directory that has the programs.
func (tt trial) run(t *testing.T, peerlab, dir, runner string) {
	args := append(strings.Fields("coordinator run "+runner+" "+tt.flags), tt.write(t, dir))
	cmd := exec.CommandContext(t.Context(), peerlab, args...)
	out, err := cmd.CombinedOutput()
	if tt.step == "" {
		if err != nil {
			t.Errorf("%v\n%s", err, out)
		}
		return
	}
	if cmd.ProcessState.ExitCode() != 1 || !regexp.MustCompile(tt.step).Match(failedStep.Find(out)) {
		t.Fatalf("%v; want exit code 1, and a failure of the step %s\n%s", err, tt.step, out)
	}
	flows := blocked.FindAll(out, -1)
	if tt.newest {
		flows = flows[max(0, len(flows)-1):]
	}
	if tt.flow != "" && !slices.ContainsFunc(flows, regexp.MustCompile(tt.flow).Match) {
		t.Fatalf("want the blocked flow %q\n%s", tt.flow, out)
	}
}

// write copies the suite into a directory, with the trial's change, and returns the path of the copy.
func (tt trial) write(t *testing.T, dir string) string {
	text, err := os.ReadFile(filepath.Join(examples, tt.suite))
	if err != nil || !strings.Contains(string(text), tt.old) {
		t.Fatalf("%v; want %q in %s", err, tt.old, tt.suite)
	}
	return testfile.Write(t, filepath.Join(dir, tt.name+".lab"), strings.Replace(string(text), tt.old, tt.new, 1))
}
