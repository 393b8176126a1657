package sim

import (
	"os"
	"runtime"
	"testing"
	"time"
)

// TestHangs checks that a run is stopped only after many checks without progress.
func TestHangs(t *testing.T) {
	t.Parallel()
	w := &workerProcess{cpuTime: func() time.Duration { return 0 }}
	ticks, over, result := make(chan time.Time), make(chan struct{}), make(chan bool, 1)
	look := func(n int) {
		for range n {
			ticks <- time.Time{}
		}
	}
	watch := func() { result <- w.waitOrDetectHang(ticks, over, maxIdleChecks, loopAfter) }

	go watch()
	look(maxIdleChecks - 1)
	w.progress.Store(true)
	look(maxIdleChecks - 1)
	w.writing.Store(true)
	look(3 * maxIdleChecks) // only the reader of the record is slow
	w.writing.Store(false)
	close(over)
	if <-result {
		t.Error("a run with progress was stopped")
	}

	over = make(chan struct{})
	go watch()
	look(maxIdleChecks)
	if !<-result {
		t.Error("a run without progress is not stopped")
	}
}

// TestHangsByCPU checks that the CPU time of a worker counts, however slowly it gets it.
func TestHangsByCPU(t *testing.T) {
	t.Parallel()
	ticks := make(chan time.Time)
	close(ticks) // always ready
	for _, tt := range []struct{ perTick, loop, want time.Duration }{
		{time.Second, loopAfter, loopAfter},
		{10 * time.Millisecond, loopAfter, loopAfter},
		{time.Second, 0, maxIdleChecks * time.Second},
	} {
		used := -tt.perTick
		w := &workerProcess{cpuTime: func() time.Duration { used += tt.perTick; return used }}
		if !w.waitOrDetectHang(ticks, nil, maxIdleChecks, tt.loop) || used != tt.want {
			t.Errorf("%s per tick, limit %s: stopped after %s, want %s", tt.perTick, tt.loop, used, tt.want)
		}
	}
}

func TestCPUTime(t *testing.T) {
	t.Parallel()
	if got := cpuTime(-1); got != 0 {
		t.Errorf("got %s for no process", got)
	}
	for i := 0; runtime.GOOS == "linux" && cpuTime(os.Getpid()) == 0; i++ {
		if i == 1e6 {
			t.Fatal("a busy process uses no CPU time")
		}
	}
}
