//go:build linux && amd64

package traced

import (
	"bytes"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/testkit/need"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// compile returns the program for a file of C.
func compile(t *testing.T, source string, flags ...string) string {
	t.Helper()
	need.Slow(t)
	need.Programs(t, "cc")
	must(os.ReadFile(source)) // so go test knows that it depends on this file
	program := filepath.Join(t.TempDir(), "program")
	cc := exec.CommandContext(t.Context(), "cc", append(flags, "-pthread", "-o", program, source)...)
	if out, err := cc.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return program
}

// lab is a world with one machine.
type lab struct {
	*machine.World
	alice    *machine.Machine
	engine   Program
	out, log bytes.Buffer
}

// newLab shows the system directories, and a program at /program unless it is "".
func newLab(t testing.TB, seed uint64, program string, mounts ...machine.Mount) *lab {
	needPtrace(t)
	runtime.LockOSThread()
	t.Cleanup(runtime.UnlockOSThread)
	l := &lab{World: machine.NewWorld(t.Context(), seed)}
	t.Cleanup(func() { l.Close() }) // a test may replace the world
	l.engine.Log = &l.log
	l.Wrote = func(_ *machine.World, _ *machine.Process, b []byte, _ bool) { l.out.Write(b) }
	l.Lacked = func(_ *machine.World, _ *machine.Process, f machine.Feature) { fmt.Fprintln(&l.out, "lacks", f.Call) }
	l.alice = l.Add(machine.Config{Name: "alice", IP: netip.MustParseAddr("10.0.0.1")})
	l.alice.Disk.MakeDir("/tmp")
	mounts = append(mounts, machine.Mount{Path: "/program", From: program})
	l.alice.Disk.Mount(machine.NewRealFiles(append(machine.SystemMounts(), mounts...)))
	return l
}

func (l *lab) start(args ...string) *machine.Process {
	env := map[string]string{"PATH": "/usr/bin:/bin", "PWD": "/tmp"}
	return l.alice.Start(&l.engine, machine.Command{Args: args, Env: env, SeesRealFiles: true})
}

func (l *lab) shell(script string) *machine.Process { return l.start("/bin/sh", "-c", script) }

// after runs the world for some time, and returns the new output.
func (l *lab) after(t testing.TB, d time.Duration) string {
	t.Helper()
	if l.Run(l.Now() + d); l.Err() != nil {
		t.Fatal(l.Err())
	}
	defer l.out.Reset()
	return l.out.String()
}

func (l *lab) want(t *testing.T, d time.Duration, want string) {
	t.Helper()
	if got := l.after(t, d); got != want {
		t.Errorf("at %v, got %q, want %q", l.Now(), got, want)
	}
}

// TestCalls compares the programs in testdata/calls with Linux.
func TestCalls(t *testing.T) {
	t.Parallel()
	for _, source := range must(filepath.Glob("testdata/calls/*.c")) {
		t.Run(strings.TrimSuffix(filepath.Base(source), ".c"), func(t *testing.T) {
			t.Parallel()
			program := compile(t, source)
			onLinux := exec.CommandContext(t.Context(), program)
			onLinux.Dir = t.TempDir()
			want, err := onLinux.CombinedOutput()
			if err != nil || len(want) == 0 || bytes.Contains(want, []byte("WRONG")) {
				t.Fatalf("on Linux: %v\n%s", err, want)
			}
			for seed := range uint64(4) {
				l := newLab(t, seed, program)
				p := l.start("/program")
				if diff := cmp.Diff(string(want), l.after(t, time.Hour)); diff != "" || p.Running() || p.Exit != nil {
					log := l.log.String()
					t.Fatalf("seed %d: exit %v (-Linux +simulation):\n%s\n...%s", seed, p.Exit, diff, log[max(0, len(log)-2000):])
				}
			}
		})
	}
}

func TestSeedDecidesAll(t *testing.T) {
	t.Parallel()
	for _, linking := range []string{"-pie", "-no-pie", "-static", "-static-pie"} {
		t.Run(linking, func(t *testing.T) {
			t.Parallel()
			program := compile(t, "testdata/tools.c", linking, "-fPIE")
			run := func(seed uint64) (lines []string, log string) {
				l := newLab(t, seed, program)
				l.start("/program", "show")
				return strings.Split(l.after(t, time.Hour), "\n"), l.log.String()
			}
			lines, log := run(1)
			if again, logAgain := run(1); !cmp.Equal(again, lines) || logAgain != log {
				t.Errorf("two runs differ:\n%s%s", cmp.Diff(lines, again), cmp.Diff(log, logAgain))
			}
			other, _ := run(2)
			for i, what := range []string{"the order of threads", "getrandom", "AT_RANDOM", "RDTSC"} {
				if lines[i] == other[i] {
					t.Errorf("%s is %s with two seeds", what, lines[i])
				}
			}
		})
	}
}

func TestRealFilesAndSocketsStayUntouched(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := must(filepath.Join(dir, "shown"), os.WriteFile(filepath.Join(dir, "shown"), []byte("same"), 0o644))
	tcp := must(net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}))
	t.Cleanup(func() { _ = tcp.Close() })
	local := must(net.ListenUnix("unix", &net.UnixAddr{Name: filepath.Join(dir, "socket")}))
	t.Cleanup(func() { _ = local.Close() })

	l := newLab(t, 1, compile(t, "testdata/tools.c"), machine.Mount{Path: dir, From: dir})
	l.start("/program", "change", dir, fmt.Sprint(tcp.Addr().(*net.TCPAddr).Port))
	l.want(t, time.Hour, "ok read\nok write\nok map\nok names\nok attributes\nok TCP\nok Unix\n")
	if text, names := must(os.ReadFile(file)), must(os.ReadDir(dir)); string(text) != "same" || len(names) != 2 {
		t.Errorf("the directory has %v, and the file %q", names, text)
	}
	for _, f := range []*os.File{must(tcp.File()), must(local.File())} {
		if must(unix.Poll([]unix.PollFd{{Fd: int32(f.Fd()), Events: unix.POLLIN}}, 0)) > 0 {
			t.Errorf("%s has got a connection", f.Name())
		}
		f.Close()
	}
}

// TestMemoryIsNeverHugeOrLocked has the flags whose success would depend on the settings of this computer.
func TestMemoryIsNeverHugeOrLocked(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, compile(t, "testdata/tools.c"))
	l.start("/program", "reserve")
	l.want(t, time.Second, "(long)reserve(MAP_HUGETLB): errno 12\nmadvise(reserve(MAP_LOCKED), 4096, MADV_DONTNEED): 0\n")
}

func TestMissingProgram(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, "")
	p := l.start("/missing")
	if l.want(t, time.Second, "cannot execute /missing: no such file or directory\n"); p.Exit != machine.ExitCode(127) { //nolint:errorlint // it is not wrapped
		t.Errorf("got %v, want exit status 127", p.Exit)
	}
}

func TestCommandSignalsItsServer(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, "")
	l.shell(`echo $$ >pid; trap "echo reloaded" HUP; sleep 100 & wait`)
	l.want(t, time.Second, "")
	l.shell(`kill -HUP $(cat pid)`)
	l.want(t, time.Second, "reloaded\n")
}

func TestFaultsHitTheWholeTree(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, "")
	p := l.shell(`(while sleep 10; do date -u +%T; done) & wait`)
	l.want(t, 11*time.Second, "00:00:10\n")
	p.Freeze()
	l.want(t, 30*time.Second, "")
	l.alice.SetClock(time.Hour)
	p.Thaw()
	l.want(t, time.Second, "01:00:41\n")
	var pids []int
	for _, q := range p.Tree() {
		pids = append(pids, tracedProcess(q).RealPID())
	}
	p.Kill()
	l.want(t, time.Hour, "")
	for _, pid := range pids {
		if unix.Kill(pid, 0) == nil {
			t.Errorf("the real process %d is left", pid)
		}
	}
}

func TestWallClockEndsAWait(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, compile(t, "testdata/tools.c"))
	l.start("/program", "until")
	l.want(t, time.Second, "")
	l.alice.SetClock(time.Hour)
	l.want(t, time.Second, "late\n")
}

// A preload from after the constructors would be cheaper, but they read some things without a system call.
func TestConstructorsRunAtEachStart(t *testing.T) {
	t.Parallel()
	library := compile(t, "testdata/constructor.c", "-DLIBRARY", "-shared", "-fPIC")
	program := compile(t, "testdata/constructor.c", "-Wl,--no-as-needed", library)
	l := newLab(t, 1, program, machine.Mount{Path: library, From: library})
	l.shell("for i in a b c d; do /program $i; done")
	seen := map[string]bool{}
	words := strings.Fields(l.after(t, time.Second))
	for _, word := range words {
		seen[word] = true
	}
	if len(seen) != 4*4 {
		t.Errorf("got %q, want four different values from each of four starts", words)
	}
}

// TestPreload checks that each start has its own arguments, ID and random bytes, also when it skips the loader.
func TestPreload(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, compile(t, "testdata/tools.c"))
	long, randoms := strings.Repeat("long", 2000), map[string]bool{}
	for i, name := range []string{"alice", "bob", "carol", "eve", long} {
		l.log.Reset()
		l.start("/program", "greet", name)
		random, ok := strings.CutPrefix(l.after(t, time.Second), name+" 1 ")
		if !ok || randoms[random] {
			t.Errorf("start %d has printed %q", i, random)
		}
		randoms[random] = true
		if loads := strings.Contains(l.log.String(), "libc.so"); loads != (i < 2 || name == long) {
			t.Errorf("start %d has run the loader: %v", i, loads)
		}
	}
}

func TestMappedWritesAndFaults(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, compile(t, "testdata/tools.c"))
	l.alice.Disk.Delay = 3 * time.Second
	p := l.start("/program", "append")
	l.want(t, 10*time.Second, "synced at 6\n")
	p.Kill()
	l.shell(`tr -d '\0' </log`)
	l.want(t, time.Second, "abcd")
	l.alice.Disk.Crash()
	l.shell(`tr -d '\0' </log`)
	l.want(t, time.Second, "a")
}

func TestMissingFeaturesAreRecorded(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, compile(t, "testdata/tools.c"))
	l.start("/program", "lack")
	l.want(t, time.Second, "lacks fchmod with a socket\nfchmod(local, 0600): 0\n"+
		"lacks bind with an automatic name\nlacks setxattr\n")
}

// TestCopyNeedsASync uses cp, which calls copy_file_range since coreutils 9.
func TestCopyNeedsASync(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, "")
	l.shell(`echo text >a; touch lost kept; sync; cp a kept; sync kept; cp a lost`)
	l.want(t, time.Second, "")
	l.alice.Disk.Crash()
	l.shell(`grep text lost kept`)
	l.want(t, time.Second, "kept:text\n")
}

func TestStallBeforeCallsThatGoAvoids(t *testing.T) {
	t.Parallel()
	program := compile(t, "testdata/tools.c")
	for _, call := range []string{"creat", "writev", "pwritev2"} {
		l := newLab(t, 1, program)
		p := l.start("/program", "repeat", call)
		l.want(t, time.Second, "")
		p.Stall(machine.Stall{Key: 1, Length: time.Minute})
		l.want(t, 50*time.Second, "")
		if site := p.StalledAt(1); !strings.HasPrefix(site, call+" ") {
			t.Errorf("%s stalls at %q", call, site)
		}
	}
}

func TestStallBeforeAChange(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, "")
	p := l.shell(`while sleep 1; do mkdir dir; rmdir dir; done`)
	p.Stall(machine.Stall{Key: 1, Length: time.Minute})
	l.want(t, 50*time.Second, "")
	if site := p.StalledAt(1); site != "mkdir dir (before mkdir)" && site != "rmdir dir (before remove)" {
		t.Errorf("it stalls at %q", site)
	}
}

// TestMemoryLimit has a program with two threads, whose first one Linux reports last when they are killed.
func TestMemoryLimit(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, compile(t, "testdata/tools.c"))
	l.alice.Memory = 32 << 20
	l.Exceeded = func(_ *machine.World, e *machine.LimitError) { fmt.Fprint(&l.out, e) }
	l.engine.Log = checkingLog{l.World}
	l.start("/program", "grow")
	l.want(t, 10*time.Millisecond, "alice uses more than 32 MiB of memory")
}

// checkingLog checks the memory at each system call.
type checkingLog struct{ *machine.World }

func (l checkingLog) Write(b []byte) (int, error) {
	l.CheckMemory()
	return len(b), nil
}

func TestWeigh(t *testing.T) {
	t.Parallel()
	program := compile(t, "testdata/tools.c")
	weigh := func(d time.Duration) uint64 {
		l := newLab(t, 1, program)
		p := l.start("/program", "grow")
		l.after(t, d)
		return must(p.Weigh())
	}
	early, again, late := weigh(time.Millisecond), weigh(time.Millisecond), weigh(2*time.Millisecond)
	if early != again || late < early+10<<20 {
		t.Errorf("got %d and %d bytes after a millisecond, and %d after two", early, again, late)
	}
}

// TestNoProcessOutlivesTheHost kills a host whose guest loops, and has a child in another session.
func TestNoProcessOutlivesTheHost(t *testing.T) {
	t.Parallel()
	if program := os.Getenv("SPINNING_PROGRAM"); program != "" {
		l := newLab(t, 1, program)
		p := l.start("/program", "spin")
		l.after(t, 900*time.Microsecond)
		fmt.Println(tracedProcess(p).kernel.template, tracedProcess(p).RealPID(), tracedProcess(p.Tree()[1]).RealPID())
		l.after(t, time.Hour)
	}
	host := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	host.Env = append(os.Environ(), "SPINNING_PROGRAM="+compile(t, "testdata/tools.c"))
	out, pids := must(host.StdoutPipe()), [3]int{}
	must(0, host.Start())
	must(fmt.Fscan(out, &pids[0], &pids[1], &pids[2]))
	var guests []unix.PollFd
	for _, pid := range pids {
		guests = append(guests, unix.PollFd{Fd: int32(must(unix.PidfdOpen(pid, 0))), Events: unix.POLLIN})
	}
	_, _ = host.Process.Kill(), host.Wait()
	for i, guest := range guests {
		n, err := -1, error(nil)
		for n < 0 && err == nil || err == unix.EINTR { //nolint:errorlint // it is not wrapped
			n, err = unix.Poll(guests[i:i+1], 60_000)
		}
		if _ = unix.Close(int(guest.Fd)); n != 1 {
			t.Errorf("the process %d is left: %v", pids[i], err)
		}
	}
}
