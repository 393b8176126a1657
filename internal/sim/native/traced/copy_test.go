//go:build linux && amd64

package traced

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/sim/machine"
)

// switchToCopy replaces the world by its copy, if that is possible. The original first runs on, so
// that it damages all that both still share.
func (l *lab) switchToCopy() error {
	copied := l.Fork()
	if err := copied.Err(); err != nil {
		copied.Close()
		return err
	}
	l.StopReporting()
	l.engine.Log = nil
	l.Run(l.Now() + 100*time.Microsecond)
	l.Close()
	l.World, l.alice, l.engine.Log = copied, copied.Machine(l.alice.IP), &l.log
	return nil
}

// runWithCopies returns the calls, the memory and the output of a program.
func runWithCopies(t *testing.T, program, arg string, copying bool) (lines []string, copies int) {
	l := newLab(t, 1, program)
	l.SanitizerReported = func(_ *machine.World, _ *machine.Process, report string) { l.out.WriteString(report) }
	l.start("/bin/sleep", "1h") // alone on its machine, a short program would end in its first turn
	id := l.start(strings.Fields("/program " + arg)...).ID
	for logged := 0; l.Process(id) != nil && l.Now() < time.Hour; {
		if logged < l.log.Len() {
			if copying && l.switchToCopy() == nil {
				copies++
			}
			fmt.Fprintln(&l.log, "memory", must(l.Process(id).Weigh()))
			logged = l.log.Len()
		}
		l.log.WriteString(l.after(t, l.Now()/50+10*time.Microsecond))
	}
	return strings.Split(l.log.String()+"end", "\n"), copies
}

func TestCopyHasTheSameRun(t *testing.T) {
	t.Parallel()
	for _, source := range must(filepath.Glob("testdata/calls/*.c")) {
		t.Run(strings.TrimSuffix(filepath.Base(source), ".c"), func(t *testing.T) {
			t.Parallel()
			wantSameRun(t, compile(t, source), "")
		})
	}
}

func TestCopyOfABuggyProgram(t *testing.T) {
	t.Parallel()
	for bug, flag := range map[string]string{"freed": "-fsanitize=address", "race": "-fsanitize=thread", "spin": "-O0", "recovers": "-O0"} {
		t.Run(bug, func(t *testing.T) { wantSameRun(t, compile(t, "testdata/bugs.c", flag), bug) })
	}
}

func wantSameRun(t *testing.T, program, arg string) {
	want, _ := runWithCopies(t, program, arg, false)
	got, copies := runWithCopies(t, program, arg, true)
	if copies == 0 {
		t.Error("the world was never copied")
	}
	for i := range min(len(want), len(got)) {
		if got[i] != want[i] {
			t.Fatalf("after %s\ngot  %s\nwant %s", want[max(0, i-1)], got[i], want[i])
		}
	}
}

func TestCopyWithoutProcesses(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, compile(t, "testdata/copies.c"))
	for i := range 3 {
		l.log.Reset()
		l.start("/program", "count")
		l.want(t, time.Second, fmt.Sprintln(i))
		must(0, l.switchToCopy())
	}
	if strings.Contains(l.log.String(), "libc.so") {
		t.Error("the copy has lost the preload")
	}
}

func TestKilledCopyReleasesItsLocks(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, compile(t, "testdata/copies.c"))
	id := l.start("/program", "lock").ID
	l.want(t, time.Second, "")
	must(0, l.switchToCopy())
	l.Process(id).Tree()[1].Die(9)
	l.want(t, time.Second, "owner died\n")
}

func TestCopyKeepsItsAllowance(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, compile(t, "testdata/copies.c"))
	id := l.start("/program", "inherit").ID
	l.want(t, time.Second, "")
	must(0, l.switchToCopy())
	const limit = 8 << 20
	child := tracedProcess(l.Process(id).Tree()[1])
	if child.CheckMemory(machine.MemoryLimits{Memory: limit}); child.Resident() > limit {
		t.Errorf("the child has %d bytes of its own", child.Resident())
	}
}

func TestInheritedPagesCountForEachProcess(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, compile(t, "testdata/copies.c"))
	p := l.start("/program", "inherit")
	l.want(t, time.Second, "")
	alone := must(p.Weigh())
	checkpoint := l.Fork()
	defer checkpoint.Close()
	must(0, checkpoint.Err())
	if got := must(p.Weigh()); got != alone || got>>20 != 2*16 {
		t.Errorf("got %d bytes, and %d with a checkpoint, want 16 MiB for each of two processes", alone, got)
	}
}

func TestRareStatesAreNotCopied(t *testing.T) {
	t.Parallel()
	program := compile(t, "testdata/copies.c")
	for _, state := range []string{"vfork", "epoll", "message"} {
		l := newLab(t, 1, program)
		l.start("/program", state)
		l.want(t, time.Second, "")
		if err := l.switchToCopy(); err == nil || !strings.Contains(err.Error(), state) {
			t.Errorf("%s: got the error %v", state, err)
		}
		l.want(t, time.Minute, "done\n")
	}
}
