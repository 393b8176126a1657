package machine

import (
	"slices"
	"testing"
)

// sampled is a program with a fixed stack.
type sampled struct {
	Instance
	stack string
}

func (s sampled) Stack() string { return s.stack }

func TestLoopNamesTheProgram(t *testing.T) {
	t.Parallel()
	var r runningProcess
	for _, stack := range []string{
		"runtime.nativeAsk at a.go:1\nsyscall.Write at b.go:2\ninternal/poll.(*FD).Write at c.go:3\nfmt.Println at d.go:4\nmain.complain at e.go:5",
		"runtime.gcDrain at f.go:6\nruntime.gcBgMarkWorker at g.go:7",
		"",
	} {
		r.instance = sampled{stack: stack}
		r.sampleStack()
		if want := []string{"fmt.Println at d.go:4", "main.complain at e.go:5"}; !slices.Equal(r.calls, want) {
			t.Errorf("after %q: got %q, want %q", stack, r.calls, want)
		}
	}
}
