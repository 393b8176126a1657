// Package nodes runs programs in several languages with "peerlab maelstrom test" and with suites.
package nodes

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// run runs a command, and returns its output and exit code.
func run(t *testing.T, cmd *exec.Cmd) (out string, code int) {
	t.Helper()
	if cmd.Args[1] == "maelstrom" {
		cmd.Dir = t.TempDir() // for the directory "store"
	}
	text, err := cmd.CombinedOutput()
	exited := &exec.ExitError{}
	if err != nil && !errors.As(err, &exited) {
		t.Fatal(err)
	}
	return string(text), cmd.ProcessState.ExitCode()
}

// TestVerdicts checks the verdict on each node in testdata. The wrong ones are named after their
// mistake. With -short, it runs one right and one wrong node for each workload.
func TestVerdicts(t *testing.T) {
	need.Programs(t, "python3", "node")
	peerlab := program.Peerlab(t)
	tried := map[string]bool{} // by verdict and workload
	for line := range strings.Lines(testfile.Read(t, "testdata/cases.txt")) {
		words := strings.Fields(line)
		if words[0] == "#" || testing.Short() && tried[words[0]+words[3]] {
			continue
		}
		tried[words[0]+words[3]] = true
		t.Run(strings.Join(words[1:4], " "), func(t *testing.T) {
			t.Parallel()
			bin, err := filepath.Abs(filepath.Join("testdata", words[1]))
			if err != nil {
				t.Fatal(err)
			}
			if strings.HasSuffix(bin, ".go") {
				source := bin
				bin = filepath.Join(t.TempDir(), "node")
				if out, err := exec.Command("go", "build", "-o", bin, source).CombinedOutput(); err != nil {
					t.Fatalf("%v\n%s", err, out)
				}
			}
			args := []string{"maelstrom", "test", "--recovery", "3", "--seed", "2", "--bin", bin} // the seed fixes the faults
			out, code := run(t, exec.Command(peerlab, append(args, words[2:]...)...))
			want := map[string]int{"valid": 0, "invalid": 1}[words[0]]
			if code != want || strings.Contains(out, "is not ready") {
				t.Errorf("got exit code %d, want %d from nodes that have started:\n%s", code, want, out)
			}
		})
	}
}

// TestWrongPrograms checks that each program which is no node gets a clear message.
func TestWrongPrograms(t *testing.T) {
	peerlab := program.Peerlab(t)
	const ready = "#!/bin/sh\nread init\necho '{\"src\": \"n0\", \"dest\": \"c0\", \"body\": {\"type\": \"init_ok\", \"in_reply_to\": 1}}'\n"
	for name, test := range map[string]struct {
		text string
		mode os.FileMode
		want string
	}{
		"missing":        {"", 0, "there is no program"},
		"not executable": {ready, 0o600, "is not executable; run: chmod +x"},
		"no script":      {"\x00\x01", 0o700, "is neither a program for this machine nor a script"},
		"no interpreter": {"#!/no/such/program\n", 0o700, "the program in its first line, after #!, does not exist"},
		"silent":         {"#!/bin/sh\nexec sleep 100\n", 0o700, `the request "init" failed`},
		"nonsense":       {"#!/bin/sh\nread init\necho hello\nexec sleep 100\n", 0o700, "invalid JSON; write logs to stderr), such as hello"},
		"crash":          {"#!/bin/sh\nread init\necho out of memory >&2\nexit 3\n", 0o700, "exit status 3"},
		"stack trace":    {"#!/bin/sh\nread init\necho TypeError: x is not a function >&2\nseq 20 >&2\nexit 3\n", 0o700, "TypeError: x is"},
		"long line":      {ready + "head -c 100000000 /dev/zero | tr '\\0' x\necho\nexec sleep 100\n", 0o700, "a line of more than 16 MB"},
		"flood":          {ready + "while :; do for c in 1 2 3 4 5; do echo '{\"src\": \"n0\", \"dest\": \"c'$c'\", \"body\": {\"type\": \"x\", \"in_reply_to\": 1}}'; done; done\n", 0o700, "is flooding a client with replies"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bin := filepath.Join(t.TempDir(), "node")
			if test.mode != 0 {
				if err := os.WriteFile(bin, []byte(test.text), test.mode); err != nil {
					t.Fatal(err)
				}
			}
			out, code := run(t, exec.Command(peerlab, "maelstrom", "test", "-w", "echo", "--node-count", "1", "--time-limit", "1", "--bin", bin))
			if code == 0 || !strings.Contains(out, test.want) {
				t.Errorf("got exit code %d, want a failure and %q:\n%s", code, test.want, out)
			}
		})
	}
}

// TestFlags checks the message for flags that are wrong, or have no effect.
func TestFlags(t *testing.T) {
	peerlab := program.Peerlab(t)
	for flags, test := range map[string]struct {
		code int
		want string
	}{
		"-w ecko":                    {254, `unknown workload "ecko"; use one of broadcast, echo`},
		"-w lin-kv":                  {254, "lin-kv needs two concurrent requests for each node, or a multiple: set concurrency to 2n, not 1n"},
		"-w echo --nemesis ill":      {254, `--nemesis "ill": use kill, partition, pause`},
		"-w echo --nemesis-interval": {254, "the value of --nemesis-interval is missing"},
		"-w echo --nemesis kill --nemesis-interval 0.0001": {254, "must be between 0.012 and 1000000 seconds"},
		"-w echo --nemesis kill --nemesis-interval inf":    {254, "must be between 0.012 and 1000000 seconds"},
		"-w echo --concurrency 1000000n":                   {254, "means 5000000 concurrent requests; the maximum is 10000"},
		"-w echo --latency inf":                            {254, "is not a duration"},
		"-w echo --availability nan":                       {254, "a number from 0 to 1"},
		"-w echo --print-suite --nemesis-interval 1":       {0, "--nemesis-interval has no effect without --nemesis"},
	} {
		out, code := run(t, exec.Command(peerlab, append([]string{"maelstrom", "test", "--bin", "x"}, strings.Fields(flags)...)...))
		if code != test.code || !strings.Contains(out, test.want) {
			t.Errorf("%s: got exit code %d, want %d and %q:\n%s", flags, code, test.code, test.want, out)
		}
	}
}

// TestSimulated checks that a node in Go also runs in the simulation, and that a run is repeatable.
// The suite names a script that starts the node, and stands for the source next to it.
func TestSimulated(t *testing.T) {
	peerlab := program.Peerlab(t, program.Simulates)
	source := testfile.Read(t, "testdata/g-counter-read-then-write.go")
	dir := t.TempDir()
	suite := "program ./run\npeers n[0..2]\nworkload g-counter rate 100 concurrency 2n for 8s\n"
	for name, text := range map[string]string{
		"counter.go": strings.TrimPrefix(source, "//go:build ignore\n"), "go.mod": "module counter\n\ngo 1.26\n",
		"run": "#!/bin/sh\nexec go run .\n", "c.lab": suite,
	} {
		testfile.Write(t, filepath.Join(dir, name), text)
	}
	cmd := exec.Command(peerlab, "coordinator", "run", "--runner", "sim", "--seed", "5", "--verify", filepath.Join(dir, "c.lab"))
	cmd.Dir = "../.." // the simulation needs the source of peerlab
	out, code := run(t, cmd)
	if code != 1 || !strings.Contains(out, "final reads are wrong") || strings.Contains(out, "differ") {
		t.Errorf("got exit code %d, want a wrong sum, twice the same:\n%s", code, out)
	}
}

// TestServers checks the examples with servers that know nothing of peerlab.
func TestServers(t *testing.T) {
	need.Programs(t, "redis-server", "etcd", "etcdctl", "ip")
	need.Root(t)
	peerlab := program.Peerlab(t)
	for _, name := range []string{"redis", "etcd", "etcd-load"} {
		t.Run(name, func(t *testing.T) {
			if testing.Short() && name != "redis" {
				t.Skip("it starts etcd")
			}
			out, code := run(t, exec.Command(peerlab, "coordinator", "run", "--runner", "netns", "../../examples/programs/"+name+".lab"))
			if code != 0 || !strings.Contains(out, "PASS") {
				t.Errorf("exit code %d:\n%s", code, out)
			}
		})
	}
	t.Run("two primaries of redis", func(t *testing.T) {
		out, code := run(t, exec.Command(peerlab, "coordinator", "run", "--runner", "netns", "testdata/two-primaries.lab"))
		if code != 1 || !strings.Contains(out, "one-primary is broken: 2 primaries") {
			t.Errorf("got exit code %d, want a violation:\n%s", code, out)
		}
	})
	t.Run("old reads of etcd", func(t *testing.T) {
		if testing.Short() {
			t.Skip("it starts etcd")
		}
		out, code := run(t, exec.Command(peerlab, "coordinator", "run", "--runner", "netns", "--set", "consistency=s",
			"../../examples/programs/etcd-load.lab"))
		if code != 1 || !strings.Contains(out, "not linearizable") {
			t.Errorf("got exit code %d, want a violation:\n%s", code, out)
		}
	})
}
