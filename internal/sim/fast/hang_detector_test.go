package fast

import (
	"strings"
	"testing"
)

func TestOnlyABlockedRunIsAStandstill(t *testing.T) {
	t.Parallel()
	stack := func(state, function string) string {
		return "\n\ngoroutine 7 [" + state + "]:\n" + function + "()\n\texample.com/lib@v1.0.0/lib.go:1"
	}
	always := "goroutine 1 [running]:" + stack("select (durable), synctest bubble 1", "lib.idle") +
		stack("sync.Mutex.Lock, synctest bubble 1", "lib.lock")
	for more, want := range map[string]bool{
		"": true,
		stack("IO wait, synctest bubble 1", "internal/poll.(*FD).Accept"): true,
		stack("IO wait, synctest bubble 1", "internal/poll.(*FD).Read"):   false,
		stack("syscall, synctest bubble 1", "os.(*Process).Wait"):         false,
		stack("runnable, synctest bubble 1", "lib.compute"):               false,
		stack("runnable", "lib.workerOfInit"):                             false,
	} {
		verdict := ""
		p := hangDetector{checksPerSample: 1, onDeadlock: func(why string) { verdict = why }}
		p.bubble.Store(new("1"))
		for p.checksWithoutProgress = 1; p.checksWithoutProgress <= 2; p.checksWithoutProgress++ {
			p.sample(always + more)
		}
		why := verdict + p.why
		if got := verdict != ""; got != want || !strings.Contains(why, "lib.lock") || strings.Contains(why, "lib.idle") {
			t.Errorf("with %q: got standstill %t, want %t, and only goroutines that hold time in\n%s", more, got, want, why)
		}
	}
}

func TestReadFromASocketIsAStandstillAfterALongWait(t *testing.T) {
	t.Parallel()
	const stacks = "goroutine 1 [running]:\n\ngoroutine 7 [IO wait, synctest bubble 1]:\ninternal/poll.(*FD).Read()"
	ended := false
	p := hangDetector{checksPerSample: 1, endsSocketWaits: true, onDeadlock: func(string) { ended = true }}
	p.bubble.Store(new("1"))
	for n := 1; n <= socketSamples; n++ {
		p.sample(stacks)
		if want := n == socketSamples; ended != want {
			t.Fatalf("after %d samples: got standstill %t, want %t", n, ended, want)
		}
	}
}
