//go:build linux && amd64

package traced

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/testkit/need"
)

// wantTwice runs a seed twice, and demands an output and the same calls.
func wantTwice(t *testing.T, want, program string, args ...string) {
	t.Helper()
	var logs [2]string
	for i := range logs {
		l := newLab(t, 1, program)
		l.Lacked = nil
		l.start(args...)
		l.want(t, time.Minute, want)
		logs[i] = l.log.String()
	}
	if diff := cmp.Diff(logs[0], logs[1]); diff != "" {
		t.Errorf("two runs differ:\n%.3000s", diff)
	}
}

func TestBusyWaitsEnd(t *testing.T) {
	t.Parallel()
	program := compile(t, "testdata/spins/spin.c", "-O1")
	for _, mode := range []string{"signal", "flag", "lock", "yield", "clock", "counter", "frames", "bit"} {
		t.Run(mode, func(t *testing.T) { wantTwice(t, "waited\n", program, "/program", mode) })
	}
}

func TestCountingLoopTakesNoTime(t *testing.T) {
	t.Parallel()
	program := compile(t, "testdata/spins/spin.c", "-O1")
	for _, mode := range []string{"memory", "thread", "anywhere", "vector"} {
		t.Run(mode, func(t *testing.T) { wantTwice(t, "computed\n", program, "/program", mode) })
	}
}

func TestCheckForSpinReadsOnlyPagesNearItsOperands(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, compile(t, "testdata/spins/spin.c", "-O1"))
	p := l.start("/program", "lock")
	l.want(t, 10*time.Millisecond, "")
	s := stepper{thread: tracedProcess(p).threads[0]}
	s.real.getRegs(&s.now)
	w := memoryWatch{thread: s.thread, hashes: map[uint64]uint64{}}
	for range 100 {
		w.beforeInstruction(&s.now)
		if !s.step() {
			t.Fatal("the thread does not spin")
		}
	}
	const most = 6 // two each for the stack, the variables and the addresses of functions
	if got := len(w.hashes); got > most {
		t.Errorf("got %d pages, want at most %d", got, most)
	}
}

func TestTimedWorkIsNoBusyWait(t *testing.T) {
	t.Parallel()
	wantTwice(t, "worked\n", compile(t, "testdata/spins/spin.c", "-O1"), "/program", "timed")
}

// A program may compute for seconds before each call, and many calls fit between two pauses.
func TestEachCallIsProgress(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, compile(t, "testdata/spins/spin.c", "-O1"))
	l.start("/program", "calls")
	l.want(t, time.Second, "")
	if steps, _ := l.Progress(); steps < 1000 {
		t.Errorf("got %d steps for 1000 calls", steps)
	}
}

func TestSpinsOfRuntimesEnd(t *testing.T) {
	t.Parallel()
	need.Slow(t)
	if testing.Short() {
		t.Skip("compiles Go and Java")
	}
	build := func(t *testing.T, args ...string) {
		need.Programs(t, args[0])
		if out, err := exec.CommandContext(t.Context(), args[0], args[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	t.Run("Go", func(t *testing.T) {
		program := filepath.Join(t.TempDir(), "program")
		build(t, "go", "build", "-o", program, "testdata/spins/spin.go")
		wantTwice(t, "waited\n", program, "/program")
	})
	t.Run("Python", func(t *testing.T) {
		need.Programs(t, "/usr/bin/python3")
		wantTwice(t, "waited\n", must(filepath.Abs("testdata/spins/spin.py")), "/usr/bin/python3", "/program")
	})
	t.Run("Java", func(t *testing.T) {
		classes := t.TempDir()
		build(t, "/usr/bin/javac", "-d", classes, "testdata/spins/Spin.java")
		// The interpreter counts laps, so only compiled code spins. With -Xbatch, the thread waits for that code.
		wantTwice(t, "waited\n", classes, "/usr/bin/java", "-Xbatch", "-cp", "/program", "Spin")
	})
}

func TestInstructionsShowNothingReal(t *testing.T) {
	t.Parallel()
	program := compile(t, "testdata/instructions.c", "-s")
	run := func(seed uint64, file string) []string {
		l := newLab(t, seed, program)
		l.alice.Disk.WriteFile("/copy", must(os.ReadFile(program)))
		l.alice.Disk.SetMode("/copy", 0o755)
		l.start(file)
		return strings.Split(l.after(t, time.Hour), "\n")
	}
	for _, file := range []string{"/program", "/copy"} {
		lines, other := run(1, file), run(2, file)
		if diff := cmp.Diff(lines, run(1, file)); diff != "" {
			t.Errorf("%s: two runs differ:\n%s", file, diff)
		}
		const want = "carry 111, upper bits 1 0 ffffffffffff, cores 0 0, RDRAND 0, SSE2 1, x2APIC 0"
		if len(lines) != 4 || lines[3] != want || lines[0] == other[0] || lines[1] == other[1] {
			t.Errorf("%s: got %q and %q, want random numbers and %q", file, lines, other, want)
		}
	}
}
