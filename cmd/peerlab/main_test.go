package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"peerlab.example/peerlab/internal/sim/goabi"
	"peerlab.example/peerlab/internal/sim/native/traced"
	"peerlab.example/peerlab/internal/testkit/await"
	"peerlab.example/peerlab/internal/testkit/need"
)

func TestMain(m *testing.M) {
	testscript.Main(tests{m}, map[string]func(){"peerlab": main, "troubled": troubled})
}

// pressureEnv names the source of the load. Tests set it, so that a busy machine adds no warnings to their output.
const pressureEnv = "PEERLAB_CPU_PRESSURE"

// tests is a testing.M that prepares the test process. testscript.Main does not call Run in the
// processes of the commands "peerlab" and "troubled".
type tests struct{ *testing.M }

// Run runs the tests.
func (m tests) Run() int {
	// Most tests spend their time waiting for processes, so more of them can run at once. The flag
	// -parallel overrides this value.
	_ = flag.Set("test.parallel", strconv.Itoa(2*runtime.GOMAXPROCS(0)))
	// A shell starts background jobs with SIGINT ignored, and nohup ignores SIGHUP. Child processes
	// inherit that, unless this process has a handler.
	for _, s := range []os.Signal{os.Interrupt, syscall.SIGHUP} {
		if signal.Ignored(s) {
			signal.Notify(make(chan os.Signal, 1), s)
		}
	}
	_ = os.Setenv(pressureEnv, os.DevNull)
	return m.M.Run()
}

// TestScripts runs testdata/script/*.txt with the real binary. Besides the commands of testscript,
// the scripts have:
//
//	node NAME ARGS…     start "peerlab ARGS…" and wait until it prints an address, which becomes
//	                    $NAME; a URL in the same line becomes $NAME_URL
//	endnode NAME CODE   send SIGTERM to it, and expect this exit code;
//	                    interruptnode sends SIGINT instead
//	killnode NAME       send SIGKILL to it
//	hangup NAME         send SIGHUP to it
//	waitnode NAME CODE  wait until it ends without a signal, and expect this exit code
//	exits CODE PROGRAM  run a program, and expect this exit code
//	prints NAME TEXT    wait until the node has printed the text
//	finds NAME VAR RE   wait until the output of the node matches, and set $VAR to the first group
//	until REGEXP PROG…  repeat a program until its output matches
//	shows REGEXP URL    GET a URL until the body matches, and output it
//	follow NAME URL     GET an endless response; read it with "prints NAME" and "finds NAME"
//	hold ADDR…          listen at the addresses of ended nodes, and close each connection
//	fetch CODE URL      GET a URL, expect this HTTP status, and output the body
//	nopeers ADDR        wait until all peers of the coordinator at this address have ended
func TestScripts(t *testing.T) {
	t.Parallel()
	need.Slow(t)
	need.Unix(t, "shell, signals and error messages")
	testscript.Run(t, testscript.Params{
		Dir:                 "testdata/script",
		RequireExplicitExec: true,
		Condition:           condition,
		Setup: func(e *testscript.Env) error {
			e.Setenv("XDG_STATE_HOME", filepath.Join(e.WorkDir, "state"))
			e.Setenv("HOME", e.WorkDir)
			e.Setenv(pressureEnv, os.DevNull)
			e.Setenv("REPO", repository())
			e.Values[nodesKey{}] = nodes{}
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"node":          startNode,
			"endnode":       func(ts *testscript.TestScript, _ bool, args []string) { endNode(ts, args, syscall.SIGTERM) },
			"interruptnode": func(ts *testscript.TestScript, _ bool, args []string) { endNode(ts, args, os.Interrupt) },
			"waitnode":      func(ts *testscript.TestScript, _ bool, args []string) { endNode(ts, args, nil) },
			"killnode": func(ts *testscript.TestScript, _ bool, args []string) {
				endNode(ts, append(args, "-1"), syscall.SIGKILL)
			},
			"hangup":  hangUp,
			"exits":   exits,
			"nopeers": noPeers,
			"prints":  prints,
			"finds":   finds,
			"until":   until,
			"shows":   shows,
			"fetch":   fetch,
			"follow":  followURL,
			"hold":    hold,
		},
	})
}

// condition implements the conditions of scripts.
func condition(name string) (bool, error) {
	switch name {
	case "unshare": // the script can create a network namespace
		return exec.Command("unshare", "--net", "ip", "link", "set", "lo", "up").Run() == nil, nil
	case "unmodified": // this computer can simulate unmodified programs without another Go
		return goabi.Supports(runtime.Version()) && traced.Check() == nil, nil
	}
	return false, fmt.Errorf("unknown condition %q", name)
}

func repository() string {
	dir, err := filepath.Abs("../..")
	if err != nil {
		panic(err)
	}
	return dir
}

type nodesKey struct{}

type nodes map[string]*background

// background is a process that a script started.
type background struct {
	cmd    *exec.Cmd
	output await.Output
	done   chan struct{} // closed when it has ended
}

var (
	address = regexp.MustCompile(`\bon (\S+:\d+)`)
	url     = regexp.MustCompile(`\bhttps?://\S+:\d+`)
)

func startNode(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) < 2 {
		ts.Fatalf("usage: node NAME ARGS…")
	}
	name := args[0]
	b := &background{cmd: exec.Command("peerlab", args[1:]...), done: make(chan struct{})}
	path, err := exec.LookPath("peerlab")
	ts.Check(err)
	b.cmd.Path = path
	b.cmd.Dir = ts.MkAbs(".")
	b.cmd.Env = append(os.Environ(), "XDG_STATE_HOME="+ts.Getenv("XDG_STATE_HOME"), "XDG_CACHE_HOME="+ts.Getenv("XDG_CACHE_HOME"), "HOME="+ts.Getenv("HOME"))
	stdout, err := b.cmd.StdoutPipe()
	ts.Check(err)
	b.cmd.Stderr = &b.output
	ts.Check(b.cmd.Start())
	addr := make(chan [2]string, 1)
	go func() {
		defer close(b.done)
		lines := bufio.NewScanner(io.TeeReader(stdout, &b.output))
		lines.Buffer(nil, 1<<20)
		for lines.Scan() {
			if m := address.FindStringSubmatch(lines.Text()); m != nil {
				select {
				case addr <- [2]string{m[1], url.FindString(lines.Text())}:
				default:
				}
			}
		}
		_ = b.cmd.Wait() // the state is read from ProcessState
	}()
	ts.Value(nodesKey{}).(nodes)[name] = b
	ts.Defer(func() {
		_ = b.cmd.Process.Kill() // it may have ended
		<-b.done
	})
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	select {
	case a := <-addr:
		ts.Setenv(name, a[0])
		ts.Setenv(name+"_URL", a[1])
	case <-b.done:
		ts.Fatalf("%s ended with %v before it printed an address:\n%s", name, b.cmd.ProcessState, b.output.String())
	case <-ctx.Done():
		ts.Fatalf("%s printed no address:\n%s", name, b.output.String())
	}
}

// endNode sends a signal to a node, unless signal is nil, and waits until the node ends. It checks
// the exit code. It prints the node's output, so that scripts can check it with "stdout".
func endNode(ts *testscript.TestScript, args []string, signal os.Signal) {
	if len(args) != 2 {
		ts.Fatalf("a node's name and an exit code are needed")
	}
	b := ts.Value(nodesKey{}).(nodes)[args[0]]
	if b == nil {
		ts.Fatalf("no node %q", args[0])
	}
	if signal != nil {
		if err := b.cmd.Process.Signal(signal); err != nil && !errors.Is(err, os.ErrProcessDone) {
			ts.Fatalf("signal %s: %v", args[0], err)
		}
	}
	select {
	case <-b.done:
	case <-time.After(time.Minute):
		ts.Fatalf("%s does not end:\n%s", args[0], b.output.String())
	}
	_, err := ts.Stdout().Write([]byte(b.output.String()))
	ts.Check(err)
	if code := b.cmd.ProcessState.ExitCode(); strconv.Itoa(code) != args[1] {
		ts.Fatalf("%s ended with %d, want %s:\n%s", args[0], code, args[1], b.output.String())
	}
}

// hangUp makes a node read its files again.
func hangUp(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 1 {
		ts.Fatalf("usage: hangup NAME")
	}
	ts.Check(ts.Value(nodesKey{}).(nodes)[args[0]].cmd.Process.Signal(syscall.SIGHUP))
}

// exits runs a program and expects an exit code. Scripts can check the program's output with
// "stdout" and "stderr".
func exits(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) < 2 {
		ts.Fatalf("usage: exits CODE PROGRAM ARGS…")
	}
	err := ts.Exec(args[1], args[2:]...)
	code := 0
	var e *exec.ExitError
	if errors.As(err, &e) {
		code = e.ExitCode()
	} else {
		ts.Check(err)
	}
	if strconv.Itoa(code) != args[0] {
		ts.Fatalf("exit code %d, want %s", code, args[0])
	}
}

// noPeers waits until no process of this machine has the coordinator's address among its arguments.
func noPeers(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 1 {
		ts.Fatalf("usage: nopeers ADDR")
	}
	peer := regexp.MustCompile(`.*--coordinator ` + regexp.QuoteMeta(args[0]) + `\b.*`)
	left := ""
	if !becomesTrue(func() bool {
		processes, err := exec.Command("ps", "-A", "-ww", "-o", "pid,args").Output()
		ts.Check(err)
		left = peer.FindString(string(processes))
		return left == ""
	}) {
		ts.Fatalf("a peer of %s is left: %s", args[0], left)
	}
}

// prints waits until a node has printed a text.
func prints(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 2 {
		ts.Fatalf("usage: prints NAME TEXT")
	}
	b := ts.Value(nodesKey{}).(nodes)[args[0]]
	if !becomesTrue(func() bool { return strings.Contains(b.output.String(), args[1]) }) {
		ts.Fatalf("%s has not printed %q:\n%s", args[0], args[1], b.output.String())
	}
}

// becomesTrue calls ok every 50 ms until it returns true, for up to two minutes, because a machine
// may be busy.
func becomesTrue(ok func() bool) bool {
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(2 * time.Minute); time.Now().Before(end); <-tick.C {
		if ok() {
			return true
		}
	}
	return false
}
