//go:build linux && amd64

package traced

import (
	"fmt"
	"os"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// runBug runs a script with testdata/bugs.c at /program. It returns the output, followed by the
// fatal signals and the reports of sanitizers.
func runBug(t *testing.T, program, script string) string {
	t.Helper()
	var found strings.Builder
	l := newLab(t, 1, program)
	l.Lacked = nil
	l.Signaled = func(_ *machine.World, _ *machine.Process, s machine.FatalSignal) {
		fmt.Fprintln(&found, s.Program, s.Name, s.Origin)
	}
	l.SanitizerReported = func(_ *machine.World, _ *machine.Process, text string) { found.WriteString(text) }
	l.UndefinedReported = func(_ *machine.Process, u machine.UndefinedBehavior) { fmt.Fprintln(&found, u.Position, u.Text) }
	l.alice.Disk.WriteFile("/copy", must(os.ReadFile(program)))
	l.alice.Disk.SetMode("/copy", 0o755)
	l.shell("exec 2>/dev/null; " + script)
	return l.after(t, time.Minute) + found.String()
}

func wantBugs(t *testing.T, program string, patterns map[string]string) {
	t.Helper()
	for script, want := range patterns {
		if got := runBug(t, program, script); !regexp.MustCompile(`(?s)^` + want + `\n$`).MatchString(got) {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}
}

func TestFatalSignalsHaveAPlace(t *testing.T) {
	t.Parallel()
	const place = ` at parse \(\w+\+0x\w+\)`
	wantBugs(t, compile(t, "testdata/bugs.c"), map[string]string{
		"/program segv":                           "program SIGSEGV" + place,
		"/copy segv":                              "copy SIGSEGV" + place,
		"/program reraise":                        "program SIGSEGV" + place,
		"/program handler-aborts":                 "program SIGABRT after SIGSEGV" + place,
		"/program recovers":                       `program SIGABRT at .*libc\.so.*`,
		"for i in a b segv; do /program $i; done": "hello\nhello\nprogram SIGSEGV" + place, // from a preload
		"sleep 9 & sleep 1; kill -BUS $!":         `sleep SIGBUS from process \d+`,
		"yes | head -1":                           "y",
	})
	wantBugs(t, compile(t, "testdata/bugs.c", "-s", "-no-pie"), map[string]string{
		"/program segv": `program SIGSEGV at program\+0x40\w{4}`,
	})
}

func TestAddressSanitizer(t *testing.T) {
	t.Parallel()
	const report = `==\d+==ERROR: .*freed by thread.*SUMMARY: AddressSanitizer: heap-use-after-free [^\n]*`
	wantBugs(t, compile(t, "testdata/bugs.c", "-fsanitize=address"), map[string]string{
		"/program a && /program b && /program spin && echo ok": "hello\nhello\nhello\nok",
		"/copy freed": report,
		"ASAN_OPTIONS=exitcode=7:log_path=log /program freed; echo $?": "7\n" + report,
		"ASAN_OPTIONS=print_summary=0 /program freed":                  ".*heap-use-after-free.*",
		"/program child": "options:",
	})
	wantBugs(t, compile(t, "testdata/bugs.c", "-fsanitize=address", "-static-libasan", "-s"), map[string]string{
		"/program a && /program freed": "hello\n" + report,
	})
}

func TestThreadSanitizer(t *testing.T) {
	t.Parallel()
	wantBugs(t, compile(t, "testdata/bugs.c", "-fsanitize=thread"), map[string]string{
		"/program spin && echo ok": "hello\nok",
		"/program race":            "hello\nWARNING: .*Previous write.*SUMMARY: ThreadSanitizer: data race .* in count",
		"/program segv":            ".*SUMMARY: ThreadSanitizer: SEGV .* in parse",
		"echo race:count > known; TSAN_OPTIONS=suppressions=/tmp/known /program race": "hello",
	})
}

func TestUndefinedBehaviorSanitizer(t *testing.T) {
	t.Parallel()
	const report = `hello\n\S*bugs.c:\d+:\d+ signed integer overflow: [^\n]* 'int'`
	for _, flag := range []string{"-fsanitize=undefined", "-fsanitize=address,undefined"} {
		wantBugs(t, compile(t, "testdata/bugs.c", flag), map[string]string{
			"for i in a b overflow; do /program $i; done":            "hello\nhello\n" + report,
			"UBSAN_OPTIONS=color=always:log_path=log /copy overflow": report,
			"echo 'a.c:1:2: runtime error: only text'":               "a.c:1:2: runtime error: only text",
		})
	}
}

func TestLongComputationHasAPlace(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, compile(t, "testdata/bugs.c"))
	first := l.start("/program", "loop")
	l.want(t, time.Second, "")
	p := tracedProcess(first)
	pid := p.RealPID()
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for loop := (machine.Loop{}); !strings.Contains(loop.Why, "last seen at "); runtime.GC() {
			_, loop = l.Progress()
		}
		_ = unix.Kill(pid, unix.SIGKILL)
	})
	l.Run(time.Minute)
	watcher.Wait()
	if _, place := p.Computing(); !strings.HasPrefix(place, "loop (program+0x") {
		t.Errorf("got %q, want the function loop", place)
	}
}
