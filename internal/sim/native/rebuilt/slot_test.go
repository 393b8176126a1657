//go:build linux && amd64

package rebuilt

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native/slot"
)

func onlyInSlots(t *testing.T) {
	t.Helper()
	if !inSlot || !slot.Prepare() {
		t.Skip("this test needs slots")
	}
}

func (s *spy) isInSlot() bool {
	_, is := s.latest.guestRuntime.(slotRuntime)
	return is
}

func TestSlotAndProcessHaveTheSameRun(t *testing.T) {
	onlyInSlots(t)
	p := &spy{Program: build(t, "tools")}
	for _, name := range []string{"addresses", "work", "addresses"} {
		var outputs []string
		for _, p.InSlot = range []bool{false, true} {
			l := start(t, p, nil, name)
			if outputs = append(outputs, l.output(t)); p.isInSlot() != p.InSlot || l.process.Exit != nil {
				t.Fatalf("with InSlot = %t, got %T and %v after:\n%s", p.InSlot, p.latest.guestRuntime, l.process.Exit, &l.out)
			}
			l.Close()
		}
		if outputs[0] != outputs[1] {
			t.Errorf("a process prints\n%.2000s\nbut a slot\n%.2000s", outputs[0], outputs[1])
		}
	}
}

func TestRestartBeginsAfresh(t *testing.T) {
	p := build(t, "tools")
	l := start(t, p, map[string]string{"WORD": "a long word"}, "dirty")
	l.Run(time.Second)
	l.process.Machine.Start(p, machine.Command{Args: []string{"program", "dirty"}})
	l.want(t, "7 0 0 0 a long word\n7 0 0 0 ")
}

func TestCrashEndsOnlyItsProcess(t *testing.T) {
	p := build(t, "tools")
	for name, want := range map[string]string{
		"panic": "nil pointer dereference", "overflow": "stack overflow", "jump": "SIGSEGV",
	} {
		for traceback, exit := range map[string]machine.ExitCode{"single": 2, "crash": machine.KilledBy(6)} {
			l := start(t, p, map[string]string{"GOTRACEBACK": traceback}, name)
			if got := l.output(t); !strings.Contains(got, want) || l.process.Exit != exit { //nolint:errorlint // it is not wrapped
				t.Errorf("%s with %s: got %v after:\n%.500s", name, traceback, l.process.Exit, got)
			}
		}
	}
	start(t, p, nil, "dirty").want(t, "7 0 0 0 ")
}

// TestForksKeepTheirMemory lets two processes and their copies take turns. All have a huge mapped file.
func TestForksKeepTheirMemory(t *testing.T) {
	p := build(t, "tools")
	l := start(t, p, nil, "tick", "a")
	l.process.Machine.Start(p, machine.Command{Args: []string{"program", "tick", "b"}})
	l.Run(1500 * time.Millisecond)
	checkpoint := l.Fork()
	defer checkpoint.Close()
	fork := checkpoint.Fork()
	defer fork.Close()
	fork.Run(2500 * time.Millisecond)
	l.Run(2500 * time.Millisecond)
	fork.Run(time.Hour)
	l.Close()
	checkpoint.Run(time.Hour)
	var want strings.Builder
	for _, n := range "122323" {
		want.WriteString(strings.Repeat(fmt.Sprintf("%c %[1]c %[1]c %[1]c %[1]c\n", n), 2))
	}
	if got := l.out.String(); got != want.String() || l.Err() != nil || fork.Err() != nil {
		t.Errorf("got %v and %v after:\n%s", l.Err(), fork.Err(), got)
	}
}

func TestWhatDoesNotFitUsesAProcess(t *testing.T) {
	onlyInSlots(t)
	withC, p := &spy{Program: build(t, "withc")}, &spy{Program: build(t, "tools")}
	if start(t, withC, nil, "wait").want(t, "0 1s\n-1 11s"); withC.isInSlot() {
		t.Error("C runs in a slot")
	}

	small := start(t, p, nil, "dirty")
	small.process.Machine.Memory = 100 << 20
	if small.want(t, "7 0 0 0 "); p.isInSlot() {
		t.Error("a machine with little memory has a slot")
	}

	full := start(t, p, nil, "block")
	full.Run(time.Second)
	if start(t, p, nil, "dirty").want(t, "7 0 0 0 "); p.isInSlot() {
		t.Error("two worlds share a slot")
	}

	for i := range 200 {
		full.process.Seat(fmt.Sprint("another program ", i))
	}
	full.process.Machine.Start(p, machine.Command{Args: []string{"program", "dirty"}})
	if full.want(t, "7 0 0 0 \ntrue"); p.isInSlot() {
		t.Error("there are more slots than the guard covers")
	}
}

func TestSystemCallsSpareTheMemoryOfTheHost(t *testing.T) {
	onlyInSlots(t)
	page := must(unix.Mmap(-1, 0, machine.PageSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS))
	defer func() { _ = unix.Munmap(page) }()
	page[0] = 1
	p := &spy{Program: build(t, "tools")}
	if start(t, p, nil, "stray", fmt.Sprintf("%p", page)).want(t, "bad address\ncannot allocate memory\nerrno 0"); page[0] != 1 || !p.isInSlot() {
		t.Errorf("the page has %d after a run in %T", page[0], p.latest.guestRuntime)
	}
}

func TestVsyscallMissesTheRealClock(t *testing.T) {
	onlyInSlots(t)
	if !bytes.Contains(must(os.ReadFile("/proc/self/maps")), []byte("[vsyscall]")) {
		t.Skip("this kernel has no page vsyscall")
	}
	start(t, build(t, "tools"), nil, "vsyscall").want(t, fmt.Sprint(-int(unix.ENOSYS)))
}

func TestGuestGivesUpItsSlot(t *testing.T) {
	onlyInSlots(t)
	p := build(t, "tools")
	for name, want := range map[string]string{"protect": "<nil>", "much": "mapped", "remap": "true"} {
		p.InSlot = true
		l := start(t, p, nil, name)
		if l.Run(time.Hour); !errors.Is(l.Err(), ErrNeedsProcess) || l.out.Len() > 0 {
			t.Errorf("%s: got %v after %q", name, l.Err(), &l.out)
		}
		l.Close()
		p.InSlot = false
		start(t, p, nil, name).want(t, want)
	}
}

// TestWorldsInParallel also collects garbage all the time, whose signals interrupt the guests.
func TestWorldsInParallel(t *testing.T) {
	onlyInSlots(t)
	p := build(t, "tools")
	want := work(t, p, "100")
	var all sync.WaitGroup
	for range 3 {
		all.Go(func() {
			for range 3 {
				if got := work(t, p, "100"); got != want {
					t.Errorf("got:\n%.500s", got)
				}
			}
		})
	}
	done := make(chan struct{})
	go func() { all.Wait(); close(done) }()
	for !isClosed(done) {
		runtime.GC()
	}
}

func isClosed(c chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// runAside runs a world in another goroutine. The channel is closed when it is done.
func (l *lab) runAside() chan struct{} {
	done := make(chan struct{})
	go func() { l.Run(time.Hour); close(done) }()
	return done
}

// TestLoopInSlot checks that the host collects its garbage beside a loop, finds its stack, and can end it.
func TestLoopInSlot(t *testing.T) {
	onlyInSlots(t)
	p := &spy{Program: build(t, "tools")}
	l := start(t, p, nil, "loop")
	done := l.runAside()
	for loop := (machine.Loop{}); !strings.Contains(loop.Why, "calls:\nmain.loop at "); runtime.GC() {
		_, loop = l.Progress()
	}
	p.latest.CheckMemory(machine.MemoryLimits{Memory: 1})
	if <-done; !p.isInSlot() || l.process.Running() {
		t.Errorf("got %T, which still runs", p.latest.guestRuntime)
	}
}

func TestMemoryLimitEndsGrowth(t *testing.T) {
	l := start(t, build(t, "tools"), nil, "grow")
	var exceeded bytes.Buffer
	l.Exceeded = func(_ *machine.World, e *machine.LimitError) { fmt.Fprint(&exceeded, e) }
	l.process.Machine.Memory = 1 << 30
	for done, ticks := l.runAside(), time.Tick(10*time.Millisecond); !isClosed(done); <-ticks {
		l.CheckMemory()
	}
	if got := exceeded.String(); got != "alice uses more than 1 GiB of memory" {
		t.Errorf("got %q and %v", got, l.process.Exit)
	}
}

func TestFirstCollection(t *testing.T) {
	p := build(t, "tools")
	start(t, p, nil, "heap", "10").want(t, "false")
	start(t, p, nil, "heap", "100").want(t, "true")
	start(t, p, map[string]string{"GOGC": "100"}, "heap", "10").want(t, "true")
	small := start(t, p, nil, "heap", "10")
	small.process.Machine.Memory = 20 << 20
	small.want(t, "true")
}
