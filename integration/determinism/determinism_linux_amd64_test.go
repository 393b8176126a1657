package determinism

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// checkout is a copy of testdata, and the surroundings in which peerlab runs there.
type checkout struct {
	dir, setup string // setup is for the shell; it must stay in this module, from which peerlab builds its coordinator
}

func newCheckout(t *testing.T, name, setup string, modified time.Time) checkout {
	t.Helper()
	c := checkout{filepath.Join(t.TempDir(), name), setup}
	if err := os.CopyFS(c.dir, os.DirFS("testdata")); err != nil {
		t.Fatal(err)
	}
	build := exec.CommandContext(t.Context(), "sh", "-c", "cc -pthread -o show show.c && javac -d classes Show.java")
	build.Dir = c.dir
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	touch := func(path string, _ fs.DirEntry, _ error) error { return os.Chtimes(path, modified, modified) }
	if err := filepath.WalkDir(c.dir, touch); err != nil {
		t.Fatal(err)
	}
	return c
}

// run returns the output of a suite, and then all system calls of its programs.
func (c checkout) run(t *testing.T, peerlab, suite string) (lines []string, err error) {
	log := filepath.Join(t.TempDir(), "calls")
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", c.setup+"\nexec \"$@\"", "sh",
		peerlab, "run", "--fast", "--seed", "1", "-v", filepath.Join(c.dir, suite))
	cmd.Env = append(cmd.Environ(), "SIMULATION_CALLS="+log)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%w\n%s%s", err, out, &stderr)
	}
	calls, err := os.ReadFile(log)
	text := strings.ReplaceAll(string(out), "a copy of "+c.dir, "a copy of .") // in a note of peerlab
	return strings.Split(text+string(calls), "\n"), err
}

// TestSameRun runs programs that print all that could differ. More runs than cores at once make the load.
func TestSameRun(t *testing.T) {
	const runs, leastLines = 20, 500
	if testing.Short() {
		t.Skip("takes minutes")
	}
	need.Programs(t, "cc", "/usr/bin/python3", "node", "java", "javac")
	peerlab := program.Peerlab(t, program.Simulates)
	checkouts := []checkout{
		newCheckout(t, "a", "ulimit -S -s 4096; ulimit -S -n 512; umask 022; export TZ=UTC LANG=C", time.Now()),
		newCheckout(t, "another/checkout with a longer path",
			`cd ..; ulimit -S -s "$(ulimit -H -s)"; ulimit -S -c "$(ulimit -H -c)"; umask 002
			export TZ=Asia/Tokyo LANG=C.UTF-8 PYTHONHASHSEED=1 NODE_OPTIONS=--jitless JAVA_TOOL_OPTIONS=-Xint`,
			time.Date(2011, time.March, 4, 5, 6, 7, 8, time.UTC)),
	}
	for _, suite := range []string{"c.lab", "python.lab", "node.lab", "java.lab"} {
		t.Run(suite, func(t *testing.T) {
			want, err := checkouts[0].run(t, peerlab, suite)
			if err != nil || len(want) < leastLines {
				t.Fatalf("got %d lines, and the error %v", len(want), err)
			}
			var all sync.WaitGroup
			slots := make(chan struct{}, runtime.NumCPU()+2)
			for i := 1; i < runs; i++ {
				slots <- struct{}{}
				all.Go(func() {
					defer func() { <-slots }()
					got, err := checkouts[i%2].run(t, peerlab, suite)
					if err := cmp.Or(err, firstDifference(got, want)); err != nil {
						t.Errorf("run %d: %v", i, err)
					}
				})
			}
			all.Wait()
		})
	}
}

func firstDifference(got, want []string) error {
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			return fmt.Errorf("line %d differs:\n got %s\nwant %s", i+1, got[i], want[i])
		}
	}
	if len(got) != len(want) {
		return fmt.Errorf("got %d lines, want %d", len(got), len(want))
	}
	return nil
}

func TestJumpsAndWatchUseCopies(t *testing.T) {
	log := filepath.Join(t.TempDir(), "calls")
	cmd := exec.CommandContext(t.Context(), program.Peerlab(t, program.Simulates), "lab", "--fast", "--at", "2.5s", "testdata/ticks.lab")
	cmd.Env = append(cmd.Environ(), "SIMULATION_CALLS="+log)
	cmd.Stdin = strings.NewReader("alice ticks\nalice wipe\nat 4.5s\nalice ticks\nat 1.5s\nalice ticks\nwatch alice ticks\n")
	out, err := cmd.CombinedOutput()
	got := strings.Join(regexp.MustCompile(`tick\d.*`).FindAllString(string(out), -1), " ")
	const jumps, watched = "tick01,tick02, tick01,tick02,tick03,tick04, tick01, ", "tick04,tick05,"
	if err != nil || !strings.HasPrefix(got, jumps) || !strings.Contains(got, watched) {
		t.Errorf("got %q and the error %v, want %q and later %q\n%s", got, err, jumps, watched, out)
	}
	calls := testfile.Read(t, log)
	first, _, _ := strings.Cut(calls, "\n")
	if starts := strings.Count(calls, first); starts != 1 {
		t.Errorf("the seed has started %d times", starts)
	}
}

func TestEndlessLoopNamesItsProgram(t *testing.T) {
	if testing.Short() {
		t.Skip("computes for 10 s")
	}
	need.Programs(t, "/usr/bin/python3")
	out, err := exec.CommandContext(t.Context(), program.Peerlab(t, program.Simulates), "run", "--fast", "testdata/endless.lab").CombinedOutput()
	if want := "alice is in an endless loop: /usr/bin/python3"; err == nil || !strings.Contains(string(out), want) {
		t.Errorf("got the error %v, want %q\n%s", err, want, out)
	}
}

// TestEarlierSeedsLeaveNothing compares a seed that a worker runs after others with the same seed alone.
// It is the first of its group, so both make the calls of its start.
func TestEarlierSeedsLeaveNothing(t *testing.T) {
	calls := func(seeds string) string {
		log := filepath.Join(t.TempDir(), "calls")
		cmd := exec.CommandContext(t.Context(), program.Peerlab(t, program.Simulates),
			"explore", "--fast", "--jobs", "1", "--seeds", seeds, "testdata/ticks.lab")
		cmd.Env = append(cmd.Environ(), "SIMULATION_CALLS="+log)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		text, err := os.ReadFile(log)
		if err != nil || len(text) == 0 {
			t.Fatalf("got no calls: %v", err)
		}
		return string(text)
	}
	if all, alone := calls("3..5"), calls("5..5"); !strings.HasSuffix(all, alone) {
		t.Error("seed 5 makes other calls after the seeds 3 and 4")
	}
}

// TestMomentsThatCannotBeCopied has such a state at the first step, and then only later.
func TestMomentsThatCannotBeCopied(t *testing.T) {
	need.Programs(t, "/usr/bin/python3")
	peerlab := program.Peerlab(t, program.Simulates)
	for _, delay := range []string{"delay=0", "delay=2"} {
		cmd := exec.CommandContext(t.Context(), peerlab, "lab", "--fast", "--at", "3.5s", "--set", delay, "testdata/passing.lab")
		cmd.Stdin = strings.NewReader("alice tick\nat 1.5s\nalice tick\nat 2.5s\nalice tick\nwatch alice year\n")
		out, err := cmd.CombinedOutput()
		if want := `(?s)tick03.*tick01.*tick02.*year2030`; err != nil || !regexp.MustCompile(want).Match(out) {
			t.Errorf("%s: got the error %v, want %s\n%s", delay, err, want, out)
		}
	}
}
