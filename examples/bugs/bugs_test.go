package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// build builds a package and returns the path of the executable.
func build(t *testing.T, pkg string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "program.exe")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", path, pkg).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return path
}

// run runs a program, and returns its output and its exit code.
func run(t *testing.T, program string, args ...string) (string, int) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return string(out), cmd.ProcessState.ExitCode()
}

// TestWrittenFaults runs the suites in testdata, whose faults are marked with "# fault N". The last
// step or an invariant of each must fail. It must pass with the twin, and without any one of the faults.
// The steps of ledger wait for the effects of its faults, so none can be left out.
func TestWrittenFaults(t *testing.T) {
	lab := build(t, ".")
	simulate := func(t *testing.T, suite string, flags ...string) (string, int) {
		path := filepath.Join(t.TempDir(), "written.lab")
		if err := os.WriteFile(path, []byte(suite), 0o600); err != nil {
			t.Fatal(err)
		}
		return run(t, lab, append([]string{"coordinator", "run", "--seed=1", path}, flags...)...)
	}
	for name, faults := range map[string]int{"index": 1, "tombstone": 1, "ticket": 2, "hints": 3, "ledger": 0, "mirror": 4} {
		t.Run(name, func(t *testing.T) {
			text, err := os.ReadFile(filepath.Join("testdata", name+".lab"))
			if err != nil {
				t.Fatal(err)
			}
			suite := string(text)
			failure := regexp.MustCompile(fmt.Sprintf(`(?m)^FAIL +\S+ +(%d |\d+ +invariant )`, strings.Count(suite, "\n")))
			// The order of goroutines depends on the seed, so a single run may miss the bug.
			if out, code := simulate(t, suite, "--until-failure", "--repeat=50"); code != 1 || !failure.MatchString(out) {
				t.Errorf("the bug: exit code %d; want a failure of the last step or an invariant\n%s", code, out)
			}
			if out, code := simulate(t, suite, "--set=twin=fixed"); code != 0 {
				t.Errorf("the twin: exit code %d; want 0\n%s", code, out)
			}
			for i := 1; i <= faults; i++ {
				fewer := regexp.MustCompile(fmt.Sprintf(`.*# fault %d`, i)).ReplaceAllString(suite, "")
				if out, code := simulate(t, fewer); code != 0 {
					t.Errorf("without fault %d: exit code %d; want 0\n%s", i, code, out)
				}
			}
		})
	}
}

// TestLateAccept shows with written faults that a mistake of paxos is real.
func TestLateAccept(t *testing.T) {
	lab, args := build(t, "./paxos"), []string{"coordinator", "run", "--seed=1", "paxos/late-accept.lab"}
	failure := regexp.MustCompile(`(?m)^FAIL .* invariant all agree `)
	if out, code := run(t, lab, append(args, "--until-failure", "--repeat=50")...); code != 1 || !failure.MatchString(out) {
		t.Errorf("the mistake: exit code %d; want a failure of the invariant\n%s", code, out)
	}
	if out, code := run(t, lab, append(args, "--set=mistake=none", "--repeat=3")...); code != 0 {
		t.Errorf("the correct version: exit code %d; want 0\n%s", code, out)
	}
}

// TestBenchmark runs a quick part of the benchmark, in the WebAssembly simulation. Each build has other
// failing seeds, so only a search through many seeds must find a bug.
func TestBenchmark(t *testing.T) {
	if testing.Short() {
		t.Skip("it searches for a known bug")
	}
	benchmark := build(t, "./benchmark")
	for _, c := range []struct{ args, want string }{
		{"--seeds 2 --shrink 0 backup", `backup +(\d of 2 fail +[0-9.]+ .* 2 pass .*exit code 0|2 pass +0.0 .* 2 pass .*backup: no seed has shown the bug.*exit code 1)`},
		{
			"--seeds 2000 --count=false --shrink 0 --twins=false set ticket",
			`set +\d+ of \d+ fail .* workload set .*\nticket +\d+ of .*exit code 0`,
		},
		{"--seeds 0 --count=false set", `seeds begin at 1.*exit code 2`},
		{
			"--raft --fast --first 1001 --budget 1h --seeds 3 local-read",
			`local-read .* found: seed \d{4}, workload .*found 1 of 1 .*none +packet +5 +3 .*exit code 0`,
		},
		{"--raft --fast --budget 1ns --twins=false figure-8", `found 0 of 1 .*exit code 0`},
		{"--raft figure-9", `there is no mistake "figure-9".*exit code 2`},
		{"--services pool", `there is no service "pool".* pool-leak, .*exit code 2`},
		{"--services --raft", `run it without --raft.*exit code 2`},
		{"--shrink -1", `use 0 or more.*exit code 2`},
		{"leash", `there is no program "leash".* lease, .*exit code 2`},
	} {
		out, code := run(t, benchmark, strings.Fields(c.args)...)
		if got := fmt.Sprint(out, "exit code ", code); !regexp.MustCompile("(?s)" + c.want).MatchString(got) {
			t.Errorf("benchmark %s: want %s in\n%s", c.args, c.want, got)
		}
	}
}

// TestSuitesAreValid also covers the suites that TestBenchmark does not run.
func TestSuitesAreValid(t *testing.T) {
	suites, _ := filepath.Glob("*.lab")
	if out, code := run(t, build(t, "."), append([]string{"coordinator", "check"}, suites...)...); code != 0 {
		t.Errorf("exit code %d; want 0\n%s", code, out)
	}
}
