package fault

import (
	"errors"
	"fmt"
	"hash/fnv"

	"peerlab.example/peerlab/internal/testcoord/chaos"
)

// errNoPause is returned by the end of a stall that has paused no goroutine.
var errNoPause = errors.New("no goroutine came to a lock or a sync")

// stall begins a stall at each peer of a fault. A fault of Play leaves out the peers that do not run. Its
// key depends only on its own line, so that it keeps its site if other faults are removed.
func (t *Table) stall(f chaos.Fault, played bool) (end func() error, err error) {
	if !played {
		f.At = t.crew.Now()
	}
	var ends []func() bool
	err = each(f.Peers, func(name string) error {
		if played && !t.crew.Awake(name) {
			return nil
		}
		key := fnv.New64a()
		_, _ = fmt.Fprintln(key, name, f.At, f.Rule.ID)
		end, err := t.crew.Stall(name, key.Sum64(), f.For)
		if err == nil {
			ends = append(ends, end)
		}
		return err
	})
	t.stalls.Add(1)
	return func() error {
		defer t.stalls.Add(-1)
		result := errNoPause
		for _, end := range ends {
			if end() {
				result = nil
			}
		}
		return result
	}, err
}
