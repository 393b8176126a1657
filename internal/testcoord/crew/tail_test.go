package crew

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// wrote is a process with fixed output.
type wrote struct {
	Process
	lines []string
}

func (w wrote) Tail(n int) []string { return w.lines[max(0, len(w.lines)-n):] }

// placed is a process whose Tail begins with the place where the process runs. Pods do this.
type placed struct{ wrote }

func (p placed) Tail(n int) []string { return append([]string{"on node 7"}, p.wrote.Tail(n)...) }

func TestTailOfCrash(t *testing.T) {
	t.Parallel()
	lines := func(format string, n int) (out []string) {
		for i := range n {
			out = append(out, fmt.Sprintf(format, i+1))
		}
		return out
	}
	log, frames := lines("log %d", 30), lines("frame %d", 100)
	died := func(first string) []string {
		all := append(append(append([]string{}, log...), first), frames...)
		return all
	}
	want := func(first string) []string {
		return append(append([]string{first}, frames[:23]...), "… and 77 more lines")
	}
	for name, tt := range map[string]struct{ wrote, want []string }{
		"no output":                   {nil, nil},
		"few lines":                   {log[:5], log[:5]},
		"a log":                       {log, log[18:]},
		"a panic":                     {died("panic: boom [recovered]"), want("panic: boom [recovered]")},
		"a runtime error":             {died("fatal error: all goroutines are asleep - deadlock!"), want("fatal error: all goroutines are asleep - deadlock!")},
		"a signal":                    {died("SIGQUIT: quit"), want("SIGQUIT: quit")},
		"an earlier panic":            {append([]string{"panic: recovered long ago"}, died("panic: now")...), want("panic: now")},
		"a panic without a log":       {append([]string{"panic: boom"}, frames[:24]...), append(append([]string{"panic: boom"}, frames[:23]...), "… and 1 more line")},
		"a log that mentions a panic": {append(died("no panic: here"), log...), log[18:]},
	} {
		if d := cmp.Diff(tt.want, tail(wrote{lines: tt.wrote}, tailShown)); d != "" {
			t.Errorf("%s (-want +got):\n%s", name, d)
		}
	}
	if got := tail(placed{wrote{lines: log}}, tailShown); len(got) != 13 || got[0] != "on node 7" {
		t.Errorf("a process that says where it runs: got %q, want the place and 12 lines", got)
	}
	if got := tail(nil, tailShown); got != nil {
		t.Errorf("no process: %s", strings.Join(got, " "))
	}
}
