package servers

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

var engines = []struct{ name, flag string }{{"default", "--runner=sim"}, {"native", "--fast"}}

// BenchmarkEngines compares native machines with the WebAssembly simulation. The engines take turns, so that
// they meet the same load.
func BenchmarkEngines(b *testing.B) {
	peerlab := program.Peerlab(b, program.Simulates)
	suites := map[string]string{"etcd": "--out " + b.TempDir() + " etcd/chaos.lab", "gossipsub": "--set d=2 gossipsub/split.lab"}
	for name, suite := range suites {
		b.Run(name, func(b *testing.B) {
			for _, e := range engines {
				const seeds = 6
				search := fmt.Sprintf("explore --jobs 1 %s %s --seeds 1..", e.flag, suite)
				cost(b, peerlab, search+"2") // fills the caches
				one, _ := cost(b, peerlab, search+"1")
				all, peak := cost(b, peerlab, fmt.Sprint(search, 1+seeds))
				b.ReportMetric((all-one)/seeds, e.name+"-s/seed")
				b.ReportMetric(peak, e.name+"-MB")
			}
		})
	}
	b.Run("edit", func(b *testing.B) {
		const warmUps, edits = 2, 3 // only the second version of a module makes a core
		dir, sums := b.TempDir(), map[string]float64{}
		if err := os.CopyFS(dir, os.DirFS("../../examples/register")); err != nil {
			b.Fatal(err)
		}
		for i := range warmUps + edits {
			code := fmt.Sprintf("package main\n\nfunc init() { println(%d) }\n", time.Now().UnixNano())
			testfile.Write(b, filepath.Join(dir, "server", "edit.go"), code)
			for _, e := range engines {
				if seconds, _ := cost(b, peerlab, fmt.Sprintf("run --seed 1 %s %s/register.lab", e.flag, dir)); i >= warmUps {
					sums[e.name] += seconds
				}
				b.ReportMetric(sums[e.name]/edits, e.name+"-s/edit")
			}
		}
	})
}

// cost returns the CPU seconds and the peak memory of a command of the coordinator, with all its processes.
func cost(b *testing.B, peerlab, args string) (seconds, peakMB float64) {
	b.Helper()
	var out strings.Builder
	cmd := exec.CommandContext(b.Context(), peerlab, strings.Fields("coordinator "+args)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = "../../examples", &out, &out
	if err := cmd.Start(); err != nil {
		b.Fatal(err)
	}
	pid := fmt.Sprint(cmd.Process.Pid)
	stop := sleep.Repeat(b.Context(), 300*time.Millisecond, func(context.Context) { peakMB = max(peakMB, pss(pid)) })
	err := cmd.Wait()
	if stop(); err != nil {
		b.Fatalf("%s: %v\n%s", args, err, &out)
	}
	return (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds(), peakMB
}

// pss returns the proportional set size of a process and its descendants in MB, without the go command.
func pss(pid string) (sum float64) {
	if name, _ := os.ReadFile("/proc/" + pid + "/comm"); string(name) == "go\n" {
		return 0
	}
	text, _ := os.ReadFile("/proc/" + pid + "/smaps_rollup") // fails if the process has ended
	_, kib, _ := strings.Cut(string(text), "Pss:")
	_, _ = fmt.Sscan(kib, &sum)
	sum *= 1024 / 1e6
	lists, _ := filepath.Glob("/proc/" + pid + "/task/*/children")
	for _, list := range lists {
		children, _ := os.ReadFile(list)
		for child := range strings.FieldsSeq(string(children)) {
			sum += pss(child)
		}
	}
	return sum
}

// TestEtcdIsDeterministic compares the output and the logs of 20 runs of a seed, whose peers collect
// their garbage at different times. Only the addresses that a program prints may differ.
func TestEtcdIsDeterministic(t *testing.T) {
	peerlab, dir := program.Peerlab(t, program.Simulates), t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../../examples/etcd")); err != nil {
		t.Fatal(err)
	}
	file, logs := filepath.Join(dir, "chaos.lab"), filepath.Join(dir, "logs")
	suite, address, first := testfile.Read(t, file), regexp.MustCompile(`0x[0-9a-f]{8,}`), ""
	for i := range 20 {
		gogc := []string{"100", "30", "400", "off"}[i%4]
		testfile.Write(t, file, "env GOGC = "+gogc+"\n"+suite)
		cmd := exec.CommandContext(t.Context(), peerlab, "coordinator", "run", "-v", "--fast", "--seed=1", "--logs", logs, file)
		cmd.Dir = "../.."
		out, err := cmd.Output()
		files, _ := filepath.Glob(filepath.Join(logs, "*.log"))
		if err != nil || len(files) < 3 {
			t.Fatalf("%v, with the logs %q\n%s", err, files, out)
		}
		for _, log := range files {
			out = append(out, testfile.Read(t, log)...)
		}
		if run := address.ReplaceAllString(string(out), ""); i == 0 {
			first = run
		} else if diff := cmp.Diff(first, run); diff != "" {
			t.Fatalf("run %d with GOGC=%s:\n%.2000s", i, gogc, diff)
		}
		_ = os.RemoveAll(logs)
	}
}
