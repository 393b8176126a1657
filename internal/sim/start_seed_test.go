package sim

import "testing"

func TestRunGetsTheWorkerWithItsStart(t *testing.T) {
	t.Parallel()
	p := &Pool{idle: []*workerProcess{{awaited: 1}, {}, {}, {awaited: 5}}}
	for seed, want := range map[uint64]int{4: 0, 6: 3, 9: 2} {
		if got := p.bestIdle(&Spec{Seed: seed, SharesStarts: true}); got != want {
			t.Errorf("seed %d: got worker %d, want %d", seed, got, want)
		}
	}
}
