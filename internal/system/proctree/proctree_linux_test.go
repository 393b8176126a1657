package proctree

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"go.uber.org/goleak"
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/system/keeper"
)

// background starts a server as a daemon does: in a new session, and as an orphan. The server
// prints its process ID.
const background = `(setsid sh -c 'echo $$; exec sleep 600' &); `

func TestMain(m *testing.M) {
	switch os.Args[len(os.Args)-1] {
	case "parent": // starts a daemon, and waits to be killed
		cmd := exec.Command("sh", "-c", background)
		cmd.Stdout = os.Stdout
		tree, err := Start(cmd, Options{Mode: Daemon, Itself: itself})
		if err != nil {
			panic(err)
		}
		<-tree.Gone()
	default:
		goleak.VerifyTestMain(m)
	}
}

func itself(args ...string) (*exec.Cmd, error) {
	cmd := exec.Command(os.Args[0], args...)
	cmd.Env = append(os.Environ(), "GORACE=atexit_sleep_ms=0")
	return cmd, nil
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// script is a started shell script.
type script struct {
	*Tree
	in  *os.File
	out *bufio.Reader
}

func shell(t *testing.T, opt Options, text string) script {
	t.Helper()
	stdin, in, err := os.Pipe()
	check(t, err)
	out, stdout, err := os.Pipe()
	check(t, err)
	cmd := exec.Command("sh", "-c", text)
	cmd.Stdin, cmd.Stdout = stdin, stdout
	tree, err := Start(cmd, opt)
	check(t, err)
	t.Cleanup(func() {
		tree.Close()
		check(t, errors.Join(stdin.Close(), in.Close(), out.Close(), stdout.Close()))
	})
	return script{tree, in, bufio.NewReader(out)}
}

// proceed lets a read in the script return.
func (s script) proceed(t *testing.T) {
	t.Helper()
	_, err := s.in.WriteString("\n")
	check(t, err)
}

func (s script) ends(t *testing.T, want string) {
	t.Helper()
	if <-s.Done(); s.Status() != want {
		t.Errorf("got status %q, want %q", s.Status(), want)
	}
}

func readPID(t *testing.T, r io.Reader) (pid int) {
	t.Helper()
	_, err := fmt.Fscanln(r, &pid)
	check(t, err)
	return pid
}

// state returns the state of a process, or "" if it does not exist.
func state(pid int) string {
	stat, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	_, rest, _ := strings.Cut(string(stat), ") ")
	return rest[:min(len(rest), 1)]
}

// watchEnd returns a function that waits until a process has ended.
func watchEnd(t *testing.T, pid int) (wait func()) {
	t.Helper()
	fd, err := unix.PidfdOpen(pid, 0)
	check(t, err)
	return func() {
		defer func() { _ = unix.Close(fd) }()
		for n := 0; n < 1; {
			n, _ = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, -1)
		}
	}
}

func TestSignalsReachADaemon(t *testing.T) {
	t.Parallel()
	for _, end := range []Signal{Terminate, Kill} {
		s := shell(t, Options{Mode: Daemon, Itself: itself}, background+"exec sleep 600")
		server := readPID(t, s.out)
		check(t, s.Signal(Freeze))
		if got := state(server); got != "T" && got != "D" {
			t.Errorf("after Freeze: got state %q, want T", got)
		}
		check(t, s.Signal(Thaw))
		if got := state(server); got == "T" || got == "" {
			t.Errorf("after Thaw: got state %q, want a running server", got)
		}
		check(t, s.Signal(end))
		s.ends(t, "signal: "+signals[end].String())
		if got := state(server); got != "" {
			t.Errorf("after signal %d: the server has state %q", end, got)
		}
		if err := s.Signal(Freeze); !errors.Is(err, os.ErrProcessDone) {
			t.Errorf("after the end: got %v, want %v", err, os.ErrProcessDone)
		}
	}
}

func TestWhenTheFirstProcessEnds(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		mode         Mode
		exit, status string
		survives     bool
	}{
		"foreground":    {Foreground, "exit 0", "", false},
		"daemon fails":  {Daemon, "exit 2", "exit status 2", false},
		"kills a group": {Daemon, "kill -9 0", "signal: killed", false},
		"client":        {Client, "exit 3", "exit status 3", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := shell(t, Options{Mode: tt.mode, Itself: itself}, background+"read x; "+tt.exit)
			server := readPID(t, s.out)
			s.proceed(t)
			s.ends(t, tt.status)
			if got := state(server); (got != "") != tt.survives {
				t.Errorf("the server has state %q; want it to survive: %v", got, tt.survives)
			}
			if s.Close(); state(server) != "" {
				t.Error("the server survives Close")
			}
		})
	}
}

// TestDaemonOutlivesItsScript checks that a server runs on after its script has succeeded, and that
// it may save its data after Terminate has ended its script.
func TestDaemonOutlivesItsScript(t *testing.T) {
	t.Parallel()
	for _, terminate := range []bool{false, true} {
		s := shell(t, Options{Mode: Daemon, Itself: itself}, `exec 4<&0; echo $$
			setsid sh -c 'trap "" TERM; echo $$; read x <&4; echo saved' &
			`+map[bool]string{true: "wait"}[terminate])
		first := readPID(t, s.out)
		readPID(t, s.out)
		status := ""
		if terminate {
			wait := watchEnd(t, first)
			check(t, s.Signal(Terminate))
			wait()
			status = "signal: terminated"
		}
		check(t, s.Signal(Thaw)) // the keeper still answers
		s.proceed(t)
		s.ends(t, status)
		if line, _ := s.out.ReadString('\n'); line != "saved\n" {
			t.Errorf("got output %q, want saved", line)
		}
	}
}

func TestFreezeAndKillCatchNewProcesses(t *testing.T) {
	t.Parallel()
	s := shell(t, Options{Mode: Daemon, Itself: itself}, `for i in $(seq 200); do setsid sleep 600 & echo $!; done; wait`)
	pids := []int{readPID(t, s.out)}
	check(t, s.Signal(Freeze))
	for s.out.Buffered() > 0 {
		pids = append(pids, readPID(t, s.out))
	}
	for _, pid := range pids {
		if !keeper.Stopped(pid) {
			t.Errorf("process %d runs after Freeze", pid)
		}
	}
	check(t, s.Signal(Thaw))
	check(t, s.Signal(Kill))
	s.ends(t, "signal: killed")
}

func TestDaemonEndsWithAKilledParent(t *testing.T) {
	t.Parallel()
	parent, _ := itself("parent")
	out, err := parent.StdoutPipe()
	check(t, err)
	check(t, parent.Start())
	wait := watchEnd(t, readPID(t, out))
	check(t, parent.Process.Kill())
	_ = parent.Wait()
	wait()
}

func TestGroup(t *testing.T) {
	t.Parallel()
	s := shell(t, Options{}, "sleep 600 & echo $$; echo $!; wait")
	first := readPID(t, s.out)
	wait := watchEnd(t, readPID(t, s.out))
	check(t, s.Signal(Freeze))
	if got := state(first); got != "T" && got != "D" {
		t.Errorf("after Freeze: got state %q, want T", got)
	}
	check(t, s.Signal(Thaw))
	check(t, syscall.Kill(first, syscall.SIGTERM))
	s.ends(t, "signal: terminated")
	wait()
}

// TestKeeperIsInvisible checks that a program starts in the same way with and without a keeper.
func TestKeeperIsInvisible(t *testing.T) {
	t.Parallel()
	syscall.CloseOnExec(3) // wrappers such as flock and "time -o" pass this descriptor on to the test
	dir := t.TempDir()
	check(t, os.WriteFile(filepath.Join(dir, "text"), []byte("text"), 0o700))
	for _, opt := range []Options{{}, {Mode: Client, Itself: itself}} {
		var out strings.Builder
		cmd := exec.Command("sh", "-c", `echo "$0"; echo "$A$GORACE" >&2; ls; test ! -e /proc/$$/fd/3`, "\xff")
		cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = dir, []string{"A=a", "PATH=" + os.Getenv("PATH")}, &out, &out
		tree, err := Start(cmd, opt)
		check(t, err)
		if <-tree.Gone(); out.String() != "\xff\na\ntext\n" || tree.Status() != "" {
			t.Errorf("got output %q and status %q", &out, tree.Status())
		}
		for file, want := range map[string]error{"missing": os.ErrNotExist, "text": syscall.ENOEXEC, ".": os.ErrPermission} {
			if _, err := Start(exec.Command(filepath.Join(dir, file)), opt); !errors.Is(err, want) {
				t.Errorf("%s: got error %v, want %v", file, err, want)
			}
		}
	}
}

// TestSpare checks that a keeper is used again when its tree is gone, and not before.
func TestSpare(t *testing.T) {
	t.Parallel()
	opt := Options{Mode: Client, Itself: itself, Spare: &Spare{}}
	t.Cleanup(opt.Spare.Close)
	first := shell(t, opt, "echo $PPID; exit 3")
	keeper := readPID(t, first.out)
	first.ends(t, "exit status 3")
	<-first.Gone()

	second := shell(t, opt, "echo $PPID; "+background+"read x")
	if got := readPID(t, second.out); got != keeper {
		t.Errorf("the second tree has the keeper %d, want %d again", got, keeper)
	}
	server := readPID(t, second.out)
	if err := first.Signal(Kill); !errors.Is(err, os.ErrProcessDone) {
		t.Errorf("a signal for the first tree: got %v, want %v", err, os.ErrProcessDone)
	}
	second.proceed(t)
	second.ends(t, "")
	if got := readPID(t, shell(t, opt, "echo $PPID").out); got == keeper || state(server) == "" {
		t.Errorf("the keeper %d was used again while its server ran", keeper)
	}
	if second.Close(); state(server) != "" {
		t.Error("the server of the second tree is left")
	}
}

func TestKilledSpareIsReplaced(t *testing.T) {
	t.Parallel()
	opt := Options{Mode: Client, Itself: itself, Spare: &Spare{}}
	t.Cleanup(opt.Spare.Close)
	first := shell(t, opt, "echo $PPID")
	keeper := readPID(t, first.out)
	<-first.Gone()
	wait := watchEnd(t, keeper)
	check(t, syscall.Kill(keeper, syscall.SIGKILL))
	wait()
	shell(t, opt, "exit 3").ends(t, "exit status 3")
}

// TestSpareClosesFiles checks that a keeper keeps no files of its earlier trees.
func TestSpareClosesFiles(t *testing.T) {
	t.Parallel()
	opt := Options{Mode: Client, Itself: itself, Stop: int(syscall.SIGINT), Spare: &Spare{}}
	t.Cleanup(opt.Spare.Close)
	const trees = 20
	var keeper int
	for range trees {
		s := shell(t, opt, "echo $PPID")
		keeper = readPID(t, s.out)
		<-s.Gone()
	}
	files, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", keeper))
	check(t, err)
	if len(files) >= trees {
		t.Errorf("after %d trees, the keeper has %d open files", trees, len(files))
	}
}
