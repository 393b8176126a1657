//go:build linux

package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// BenchmarkCost measures the CPU time and the peak memory of testdata/bench.lab, beside those of a rival:
//
//   - fast: with --fast, against the same application in TestFloor
//   - earlier: with --fast, against the program in the variable EARLIER, such as a build of the last release
//   - default: without --fast, against a run with it
//   - membership: with --fast and the profile lan, against the profile none
//
// All rows need 12 GB of memory. The second command runs one row.
//
//	go test -run '^$' -bench Cost -benchtime 1x -timeout 2h
//	go test -run '^$' -bench 'Cost/fast/^1000$' -benchtime 1x
func BenchmarkCost(b *testing.B) {
	program := filepath.Join(b.TempDir(), "hyparview")
	measure(b, "go", "build", "-trimpath", "-buildvcs=false", "-o", program, ".")
	simulation := func(flags ...string) command {
		return func(n int) []string {
			line := []string{program, "coordinator", "run", "testdata/bench.lab", "--runner=sim", fmt.Sprint("--set=n=", n)}
			return append(line, flags...)
		}
	}
	floor := func(n int) []string { return []string{os.Args[0], "-test.run=^TestFloor$", fmt.Sprint("-nodes=", n)} }
	fast, machines := simulation("--fast"), simulation()

	measure(b, fast(2)...) // the first run builds the worker
	b.Run("fast", func(b *testing.B) { compare(b, fast, floor, 100, 1000, 10000) })
	if earlier := os.Getenv("EARLIER"); earlier != "" {
		rival := func(n int) []string { return append([]string{earlier}, fast(n)[1:]...) }
		b.Run("earlier", func(b *testing.B) { compare(b, fast, rival, 1000) })
	}
	b.Run("default", func(b *testing.B) {
		measure(b, machines(2)...) // the first run compiles the guest
		compare(b, machines, fast, 100, 1000)
	})
	b.Run("membership", func(b *testing.B) { compare(b, simulation("--fast", "--set=profile=lan"), fast, 300) })
}

// command returns the command line for a number of peers.
type command func(peers int) []string

// compare runs a benchmark for each number of peers.
func compare(b *testing.B, own, rival command, sizes ...int) {
	for _, n := range sizes {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			var ours, theirs cost
			for b.Loop() {
				ours.add(measure(b, own(n)...))
				theirs.add(measure(b, rival(n)...))
			}
			runs := float64(b.N)
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(ours.seconds/runs, "CPU-s")
			b.ReportMetric(ours.megabytes/runs, "MB")
			b.ReportMetric(theirs.seconds/runs, "rival-CPU-s")
			b.ReportMetric(theirs.megabytes/runs, "rival-MB")
			b.ReportMetric(ours.seconds/theirs.seconds, "times-rival")
		})
	}
}

type cost struct{ seconds, megabytes float64 }

func (c *cost) add(more cost) {
	c.seconds += more.seconds
	c.megabytes += more.megabytes
}

// measure runs a command. It returns the CPU time of all its processes, and the sum of their peaks of memory.
func measure(b *testing.B, line ...string) (c cost) {
	b.Helper()
	var out bytes.Buffer
	cmd := exec.CommandContext(b.Context(), line[0], line[1:]...)
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Start(); err != nil {
		b.Fatal(err)
	}
	ended := make(chan error)
	go func() { ended <- cmd.Wait() }()
	peaks := map[string]float64{}
	for ticks := time.Tick(50 * time.Millisecond); ; {
		select {
		case <-ticks:
			notePeaks(peaks, fmt.Sprint(cmd.Process.Pid))
		case err := <-ended:
			if err != nil {
				b.Fatalf("%s: %v\n%s", cmd, err, &out)
			}
			for _, peak := range peaks {
				c.megabytes += peak
			}
			c.seconds = (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
			return c
		}
	}
}

// notePeaks notes the peak memory of a process and of its descendants, in MB. It leaves out pages of
// files, because Linux counts the pages that simulated machines share once for each machine.
func notePeaks(peaks map[string]float64, pid string) {
	status, _ := os.ReadFile("/proc/" + pid + "/status") // fails if the process has ended
	_, rest, _ := strings.Cut(string(status), "RssAnon:")
	var kib float64
	if _, err := fmt.Sscan(rest, &kib); err == nil {
		peaks[pid] = max(peaks[pid], kib*1024/1e6)
	}
	threads, _ := filepath.Glob("/proc/" + pid + "/task/*/children")
	for _, file := range threads {
		children, _ := os.ReadFile(file)
		for child := range strings.FieldsSeq(string(children)) {
			notePeaks(peaks, child)
		}
	}
}
