package labtest_test

import (
	"flag"
	"os"
	"os/exec"
	"strings"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/chat"
	"peerlab.example/peerlab/labtest"
)

func newChat() app.App { return chat.New() }

func TestRun(t *testing.T) { labtest.Run(t, "testdata/*.lab", newChat) }

// inner is the pattern of TestInner.
var inner = flag.String("inner", "", "run the suites that match this `pattern`")

// TestInner runs suites that fail. TestFailures runs it in other processes.
func TestInner(t *testing.T) {
	if *inner == "" {
		return
	}
	labtest.Run(t, *inner, newChat)
}

func TestFailures(t *testing.T) {
	t.Parallel()
	const failure = `FAIL      0s testdata/wrong/fails.lab:9  expect alice output = "hello"`
	for _, tt := range []struct {
		name, pattern string
		args          []string
		want          []string
	}{
		{"no file", "testdata/*.none", nil, []string{"labtest: no file matches testdata/*.none", "FAIL"}},
		{"wrong pattern", "testdata/[", nil, []string{"labtest: testdata/[: syntax error in pattern", "FAIL"}},
		{"mistake in the suite", "testdata/wrong/mistake.lab", nil, []string{`testdata/wrong/mistake.lab:2:7: unknown command "inti"; did you mean "init"?`}},
		{"failed step", "testdata/wrong/fails.lab", []string{"-test.v"}, []string{
			"--- PASS: TestInner/fails/it_works", "--- FAIL: TestInner/fails/it_fails", "--- SKIP: TestInner/fails/it_is_left_out", failure,
			"go test peerlab.example/peerlab/labtest -run '^TestInner$/^fails$' -labseed 1 ", " -inner=testdata/wrong/fails.lab\n",
		}},
		{"failed step outside the selected section", "testdata/wrong/fails.lab", []string{"-test.run=TestInner/fails/works"}, []string{failure}},
		{"variable that nothing reads", "testdata/wrong/unread.lab", nil, []string{"env MODE had no effect", "--- FAIL: TestInner/unread"}},
		{"regression test with -short", "testdata/wrong/replay.lab", []string{"-test.v", "-test.short"}, []string{"--- SKIP: TestInner/replay"}},
		{"slow suite with -short", "testdata/wrong/slow.lab", []string{"-test.v", "-test.short"}, []string{"--- SKIP: TestInner/slow"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			args := append([]string{"-test.run=^TestInner$", "-inner=" + tt.pattern}, tt.args...)
			out, _ := exec.CommandContext(t.Context(), os.Args[0], args...).CombinedOutput()
			for _, want := range tt.want {
				if !strings.Contains(string(out), want) {
					t.Errorf("the output lacks %q:\n%s", want, out)
				}
			}
		})
	}
}

func TestRegressionTestFailsWithoutItsWorker(t *testing.T) {
	t.Parallel()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestInner$", "-inner=testdata/wrong/replay_fast.lab")
	cmd.Env = append(cmd.Environ(), "PATH="+t.TempDir(), "XDG_CACHE_HOME="+t.TempDir()) // no Go, and no earlier build
	if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), "cannot replay the seed") {
		t.Errorf("got error %v, want a failure that names the replay:\n%s", err, out)
	}
}
