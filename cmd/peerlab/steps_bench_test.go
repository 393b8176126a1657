package main

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	runrecord "peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// stepRounds is the number of timed steps of each kind. It is enough for a 99th percentile.
const stepRounds = 1000

// BenchmarkSteps measures how much time the coordinator adds to each command. One operation runs a
// suite with 1,000 short commands at one peer and 1,000 at all peers, and takes the times from its
// report. The peers are processes. They are measured before they join and again in a group, because
// gossip also takes time.
func BenchmarkSteps(b *testing.B) {
	path := buildBinary(b)
	for _, n := range []int{1, 10, 50} {
		for _, joined := range []bool{false, true} {
			b.Run(fmt.Sprintf("peers=%d/joined=%t", n, joined), func(b *testing.B) { benchmarkSteps(b, path, n, joined) })
		}
	}
}

func benchmarkSteps(b *testing.B, path string, n int, joined bool) {
	times := map[string][]time.Duration{}
	spans := map[string]time.Duration{}
	for b.Loop() {
		run := runForReport(b, path, stepsSuite(n, joined))
		for _, s := range run.Steps {
			if strings.HasPrefix(s.Text, "p1 echo") || strings.HasPrefix(s.Text, "all echo") {
				times[s.Section] = append(times[s.Section], s.Duration)
			}
		}
		for _, s := range run.Sections {
			spans[s.Title] += s.Duration
		}
	}
	for _, what := range []string{"one", "all"} {
		took := times[what]
		if len(took) == 0 || len(took)%stepRounds != 0 {
			b.Fatalf("got %d steps in section %q, want a multiple of stepRounds", len(took), what)
		}
		slices.Sort(took)
		b.ReportMetric(ms(took[len(took)/2]), what+"-p50-ms")
		b.ReportMetric(ms(took[len(took)*99/100]), what+"-p99-ms")
		b.ReportMetric(float64(len(took))/spans[what].Seconds(), what+"-steps/s")
	}
}

// stepsSuite returns the suite of benchmarkSteps. Its first section is a warm-up and is not
// counted.
func stepsSuite(n int, joined bool) string {
	var s strings.Builder
	fmt.Fprintf(&s, "peers p[1..%d]\n", n)
	if joined {
		fmt.Fprintf(&s, "all init\nexpect all within 1m members alive = %d\n", n)
	}
	s.WriteString("section \"first\"\nrepeat 20\n  all echo x\nend\n")
	for _, who := range [][2]string{{"one", "p1"}, {"all", "all"}} {
		fmt.Fprintf(&s, "section %q\nrepeat %d\n  %s echo x\nend\n", who[0], stepRounds, who[1])
	}
	return s.String()
}

// runForReport runs a suite with processes, and returns the record from its report.
func runForReport(b *testing.B, path, suite string, flags ...string) *runrecord.Run {
	b.Helper()
	dir := b.TempDir()
	file := testfile.Write(b, filepath.Join(dir, "bench.lab"), suite)
	args := append([]string{"coordinator", "run", "--report", filepath.Join(dir, "report")}, flags...)
	if out, err := exec.Command(path, append(args, file)...).CombinedOutput(); err != nil {
		b.Fatalf("%v\n%s", err, out)
	}
	run, err := report.Read(filepath.Join(dir, "report"))
	if err != nil {
		b.Fatal(err)
	}
	return run
}

func ms(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
