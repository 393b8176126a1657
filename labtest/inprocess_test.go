package labtest_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/labtest"
)

func TestSuitesShareNoPooledTimer(t *testing.T) {
	t.Parallel()
	const runs = 4
	timers := sync.Pool{New: func() any { return time.NewTimer(time.Hour) }}
	var naps atomic.Int64
	nap := func() {
		timer := timers.Get().(*time.Timer)
		defer timers.Put(timer)
		timer.Reset(time.Millisecond)
		<-timer.C
		naps.Add(1)
	}
	start := func(context.Context, app.Peer) (*struct{}, error) { return &struct{}{}, nil }
	newApp := app.New("pool", start, app.Func("pool nap", "wait for a pooled timer", nap))
	t.Cleanup(func() {
		if got := naps.Load(); got != runs {
			t.Errorf("got %d naps in this process, want %d", got, runs)
		}
		nap() // ordinary tests use the pool, too
	})
	for range runs {
		t.Run("parallel", func(t *testing.T) {
			t.Parallel()
			labtest.Run(t, "testdata/pool/nap.lab", newApp)
		})
	}
}
