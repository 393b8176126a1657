//go:build linux && amd64

package rebuilt

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/guest"
	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/system/gobuild"
	"peerlab.example/peerlab/internal/testkit/need"
)

// The tests of package machine cover the system calls.

var (
	inSlot   bool   // the form in which the tests run now
	builtDir string // has each program, which is built once
)

// TestMain runs all tests with processes, and then with slots.
func TestMain(m *testing.M) {
	builtDir = must(os.MkdirTemp("", "rebuilt"))
	code := m.Run()
	inSlot = true
	fmt.Println("in slots:")
	code |= m.Run()
	_ = os.RemoveAll(builtDir)
	os.Exit(code)
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func build(t *testing.T, name string, flags ...string) *Program {
	t.Helper()
	need.Builds(t)
	t.Setenv("CGO_ENABLED", "1")
	dir, p := filepath.Join("testdata", name), &Program{File: filepath.Join(builtDir, name+strings.Join(flags, "")), InSlot: inSlot}
	if _, err := os.Stat(p.File); err == nil {
		return p
	}
	must(os.ReadDir(dir)) // so go test knows that it depends on these files
	source := must(gobuild.Find(t.Context(), dir, "."))
	if err := (gobuild.Builder{}).Build(t.Context(), source, guest.NativeTarget(flags...), p.File); err != nil {
		t.Fatal(err)
	}
	return p
}

// lab is a world with one process.
type lab struct {
	*machine.World
	process *machine.Process
	out     bytes.Buffer
}

func start(t *testing.T, p machine.Program, env map[string]string, args ...string) *lab {
	l := &lab{World: machine.NewWorld(t.Context(), 1)}
	l.Wrote = func(_ *machine.World, _ *machine.Process, b []byte, _ bool) { l.out.Write(b) }
	l.Lacked = func(_ *machine.World, _ *machine.Process, f machine.Feature) { fmt.Fprintln(&l.out, "lacks", f.Call) }
	m := l.Add(machine.Config{Name: "alice", IP: netip.MustParseAddr("10.0.0.1")})
	l.process = m.Start(p, machine.Command{Args: append([]string{"program"}, args...), Env: env})
	t.Cleanup(l.Close)
	return l
}

func (l *lab) output(t *testing.T) string {
	t.Helper()
	if l.Run(time.Hour); l.Err() != nil {
		t.Fatal(l.Err())
	}
	return l.out.String()
}

func (l *lab) want(t *testing.T, pattern string) {
	t.Helper()
	if got := l.output(t); !regexp.MustCompile("(?s)^" + pattern + "\n$").MatchString(got) {
		t.Errorf("got %v after:\n%s\nwant:\n%s", l.process.Exit, got, pattern)
	}
}

// realFile returns a file that must not change until the end of the test.
func realFile(t *testing.T) string {
	file := filepath.Join(t.TempDir(), "real")
	t.Cleanup(func() {
		if text, err := os.ReadFile(file); string(text) != "text" {
			t.Errorf("the real file now has %q, %v", text, err)
		}
	})
	return must(file, os.WriteFile(file, []byte("text"), 0o600))
}

func TestSystemCallsStayOnTheMachine(t *testing.T) {
	p, listener := build(t, "tools"), must(net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}))
	defer func() { _ = listener.Close() }()
	port := fmt.Sprint(listener.Addr().(*net.TCPAddr).Port)
	start(t, p, nil, "escape", realFile(t), port).want(t, "(no such file or directory\n){2}connection refused")
	start(t, p, nil, "lack").want(t, "lacks fanotify_init\nfunction not implemented")
	start(t, p, nil, "panic").want(t, "panic: runtime error: invalid memory address.*main.crash.*")
	if out, _ := exec.CommandContext(t.Context(), p.File, "alice", "lack").CombinedOutput(); !bytes.Contains(out, []byte("runs only in")) {
		t.Errorf("without a host, it prints %q", out)
	}
}

func TestMissingFeaturesAreNamed(t *testing.T) {
	start(t, build(t, "tools"), nil, "features").want(t, strings.Join([]string{
		"lacks setsockopt with SO_MARK", "protocol not available",
		"lacks setsockopt with IP option 0x3e7", "protocol not available",
		"lacks ioctl with SIOCGIFMAP", "inappropriate ioctl for device",
		"lacks sendmsg with MSG_MORE", "lacks sendmsg with SCM_RIGHTS", "<nil>",
		"<nil>", "<nil>", "lacks sendto with IP_MTU_DISCOVER and a packet above the MTU", "<nil>",
		"<nil>", "lacks prlimit64 with RLIMIT_FSIZE", "<nil>",
	}, "\n"))
}

func TestBlockedCallWakesAtOnce(t *testing.T) {
	start(t, build(t, "tools"), nil, "block").want(t, "true")
}

func TestOnlySyncedPagesSurvivePowerLoss(t *testing.T) {
	p := build(t, "tools")
	for _, c := range []struct {
		call  string
		fault machine.Fault
		want  string
	}{
		{"msync", 0, "errno 0\n1 2\n0 2"},
		{"msync", machine.ReadOnly, "read-only file system\n1 2\n0 0"},
		{"msync", machine.Full, "no space left on device\n1 2\n0 0"},
		{"sync", 0, "errno 0\n1 2\n1 2"},
	} {
		l := start(t, p, nil, "msync", c.call)
		m, show := l.process.Machine, machine.Command{Args: []string{"program", "show"}}
		l.Run(time.Second / 2)
		m.Disk.Fail("/", c.fault)
		l.Run(2 * time.Second)
		m.Start(p, show)
		l.Run(3 * time.Second)
		m.Disk.Crash()
		m.Start(p, show)
		l.want(t, c.want)
	}
}

// TestMsyncOnFaultyDisks checks that msync is slow, fails, and loses its page for good.
func TestMsyncOnFaultyDisks(t *testing.T) {
	p := build(t, "tools")
	l := start(t, p, nil, "msync", "msync")
	m := l.process.Machine
	l.Run(time.Second / 2)
	m.Disk.SyncFaults = machine.SyncFaults{Failing: true, Delay: time.Minute}
	if l.Run(time.Minute); l.out.Len() > 0 {
		t.Errorf("got %q before the delay was over", &l.out)
	}
	l.Run(2 * time.Minute)
	m.SyncDisk()
	m.Disk.Crash()
	m.Start(p, machine.Command{Args: []string{"program", "show"}})
	l.want(t, "input/output error\n1 0")
}

func TestSlowDiskInC(t *testing.T) {
	l := start(t, build(t, "withc"), nil, "save")
	l.process.Machine.Disk.Delay = time.Minute
	if l.Run(59 * time.Second); l.out.String() != "written\n" {
		t.Errorf("got %q before the delay was over", &l.out)
	}
	l.want(t, "written\nsynced")
}

// TestSyncsReadFewPages checks that a sync does not get slower as a mapped file fills.
func TestSyncsReadFewPages(t *testing.T) {
	p := &spy{Program: build(t, "tools")}
	l := start(t, p, nil, "append")
	for l.Now() < time.Second {
		if l.Run(l.Now() + time.Millisecond); len(p.latest.WindowSizes()) > 2 {
			t.Fatalf("after %v, a sync reads %d windows", l.Now(), len(p.latest.WindowSizes()))
		}
	}
	l.want(t, "unexpected fault address .*main.appendMapped.*")
}

// TestScatteredWritesStopFaulting checks that one window covers the mapping, and only until its next use.
func TestScatteredWritesStopFaulting(t *testing.T) {
	p := &spy{Program: build(t, "tools")}
	l := start(t, p, nil, "scatter")
	l.Run(time.Second / 2)
	if sizes := p.latest.WindowSizes(); len(sizes) != 1 || sizes[0] < 1<<20 {
		t.Errorf("got %d windows, want the whole region", len(sizes))
	}
	if l.want(t, "4096"); len(p.latest.WindowSizes()) > 0 {
		t.Error("each sync would still read the whole region")
	}
}

func TestC(t *testing.T) {
	p := build(t, "withc")
	start(t, p, map[string]string{"REAL": realFile(t)}, "look").want(t,
		fmt.Sprintf("(lacks clone3?\n)+early -1 -1 -1, file -1, time %d, thread 0", machine.DefaultEpoch.Unix()+60))
	start(t, p, nil, "wait").want(t, "0 1s\n-1 11s")
	start(t, p, nil, "fill").want(t, "200000 1s <nil>")
	start(t, p, nil, "handle").want(t, "1 abc\ncrashed")
	start(t, p, map[string]string{"EARLY": "1"}, "handle").want(t, "1 abc\ncrashed")
	start(t, p, nil, "callbacks").want(t, `\[0 1 2 3 4\]`)

	l := start(t, p, nil, "save")
	l.Run(time.Nanosecond) // until the sync
	if _, err := l.process.LiveHeap(); err != nil {
		t.Error(err)
	}
	fork := l.Fork()
	defer fork.Close()
	l.process.Kill()
	l.want(t, "written")
	fork.Run(time.Hour)
	l.want(t, "written\nsynced")
}

// work returns the output of a run with stalls, and kills its process.
func work(t *testing.T, p *Program, gogc string) string {
	t.Helper()
	l := start(t, p, map[string]string{"GOGC": gogc}, "work")
	defer l.Close()
	for key := range uint64(5) {
		l.process.Stall(machine.Stall{Key: key, Length: 4 * time.Millisecond})
		l.Run(l.Now() + 5*time.Millisecond)
		fmt.Fprintln(&l.out, "stalled at", l.process.StalledAt(key))
	}
	return l.output(t)
}

func TestToolsKeepTheRun(t *testing.T) {
	plain, racing, covered := build(t, "tools"), build(t, "tools", "-race"), build(t, "tools", "-covermode=count")
	covered.CoverDir = t.TempDir()
	want := work(t, plain, "100")
	if strings.Count(want, "\n") != 405 || !strings.Contains(want, "stalled at tools/main.go") {
		t.Fatal(want)
	}
	for name, p := range map[string]*Program{"plain": plain, "race": racing, "cover": covered, "debug": build(t, "tools", "-gcflags=-N -l")} {
		for _, gogc := range []string{"5", "400", "off"} {
			if diff := cmp.Diff(want, work(t, p, gogc)); diff != "" {
				t.Errorf("%s with GOGC=%s:\n%.800s", name, gogc, diff)
			}
		}
	}

	profile := filepath.Join(t.TempDir(), "profile")
	must(exec.CommandContext(t.Context(), "go", "tool", "covdata", "textfmt", "-i", covered.CoverDir, "-o", profile).Output())
	if text := must(os.ReadFile(profile)); !bytes.Contains(text, []byte(" 1200\n")) {
		t.Errorf("three killed processes have each had 400 rounds, but the profile is:\n%s", text)
	}

	start(t, racing, nil, "msync", "msync").want(t, "errno 0") // its faults reach the host
	l := start(t, racing, nil, "race")
	l.output(t)
	race, ok := errors.AsType[*RaceError](l.process.Exit)
	if !ok || !strings.Contains(race.Report, "main.first") || !strings.Contains(race.Report, "main.second") {
		t.Errorf("got %v, want a race with both stacks; the output is:\n%s", l.process.Exit, &l.out)
	}
}

// spy is a program that remembers its latest instance.
type spy struct {
	*Program
	latest *instance
}

func (s *spy) Instance(of *machine.Process) machine.Instance {
	s.latest = s.Program.Instance(of).(*instance)
	return s.latest
}

// TestEndlessLoop lets a worker find the stack of a loop. Then the worker is killed, and its guest must end.
func TestEndlessLoop(t *testing.T) {
	const variable = "LOOPING_GUEST"
	if inSlot {
		t.Skip("see TestLoopInSlot")
	}
	if file := os.Getenv(variable); file != "" {
		p := &spy{Program: &Program{File: file}}
		l := start(t, p, nil, "loop")
		go l.Run(time.Hour)
		for range time.Tick(10 * time.Millisecond) {
			if _, loop := l.Progress(); strings.Contains(loop.Why, "calls:\nmain.loop at ") {
				fmt.Println(p.latest.guestRuntime.(*childProcess).RealPID())
			}
		}
	}
	worker := exec.CommandContext(t.Context(), os.Args[0], "-test.run=TestEndlessLoop", "-test.timeout=1m")
	worker.Env = append(worker.Environ(), variable+"="+build(t, "tools").File, "TMPDIR="+t.TempDir(), "GOMAXPROCS=2", "GOGC=off")
	out, pid := must(worker.StdoutPipe()), 0
	must(fmt.Fscan(must(out, worker.Start()), &pid))
	process := must(unix.PidfdOpen(pid, 0))
	defer func() { _ = unix.Close(process) }()
	_, _ = worker.Process.Kill(), worker.Wait()
	for err := error(unix.EINTR); err != nil; {
		var ended int
		if ended, err = unix.Poll([]unix.PollFd{{Fd: int32(process), Events: unix.POLLIN}}, 60_000); ended == 0 {
			_ = unix.PidfdSendSignal(process, unix.SIGKILL, nil, 0)
			t.Fatal("the guest has outlived its worker")
		}
	}
}
