package fast

import (
	"fmt"
	"runtime"
	"testing"

	"peerlab.example/peerlab/internal/record"
)

// TestRestartsFreeTheirPeers measures the live heap, so it is not parallel. A whole peer has about 90 kB.
func TestRestartsFreeTheirPeers(t *testing.T) {
	const restarts = 200
	const src = "profile none\npeers p[1..20]\nall init\nrepeat 2\nrepeat %d\nlab restart p3\np3 init\nend\nlab sleep 1m\nend\n"
	spec := specOfText(t, "x.lab", fmt.Sprintf(src, restarts), nil)
	var heap []int64
	runInBubble(t, func() {
		_, _ = runSpec(spec, apps(), func(c record.Change) {
			if c.Step != nil && c.Step.Text == "lab sleep 1m" && c.Step.Status == record.Passed {
				var m runtime.MemStats
				runtime.GC()
				runtime.GC() // empties the pools
				runtime.ReadMemStats(&m)
				heap = append(heap, int64(m.HeapAlloc))
			}
		})
	})
	if len(heap) != 2 {
		t.Fatal("the run has failed")
	}
	each := (heap[1] - heap[0]) / restarts
	t.Logf("the live heap grows by %d bytes for each restart", each)
	if each > 10_000 {
		t.Error("want at most 10 kB")
	}
}
