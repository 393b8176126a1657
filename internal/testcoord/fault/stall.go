package fault

import (
	"context"
	"fmt"
	"hash/fnv"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// beginStall runs a step that stalls peers: at each, one goroutine pauses at a lock or a file
// write. The place in the code where it pauses is its site. beginStall calls begun once the stalls
// are armed, and then waits until each peer has paused a goroutine, or until the fault is over.
func (t *Table) beginStall(ctx context.Context, f chaos.Fault, begun func()) (StepResult, error) {
	type pause struct{ peer, site string }
	pauses := make(chan pause, len(f.Peers))
	f.At = t.crew.Now()
	end, err := t.stall(f, func(peer, site string) { pauses <- pause{peer, site} })
	if t.EndLater(f.For, end); err != nil {
		return StepResult{}, err
	}
	begun()
	lasts, stop := context.WithTimeout(ctx, f.For)
	defer stop()
	sites := map[string]string{}
	for range f.Peers {
		select {
		case p := <-pauses:
			sites[p.peer] = p.site
		case <-lasts.Done():
			if ctx.Err() != nil {
				return StepResult{}, context.Cause(ctx)
			}
			return stallResult(f.Peers, sites), nil
		}
	}
	return stallResult(f.Peers, sites), nil
}

// stall arms a stall at each peer of f, and returns an error for those that are down. A hash of the
// fault selects the site, so the site stays the same when shrinking removes other faults.
func (t *Table) stall(f chaos.Fault, paused func(peer, site string)) (end func() error, err error) {
	var ends []func()
	err = each(f.Peers, func(name string) error {
		key := fnv.New64a()
		_, _ = fmt.Fprintln(key, name, f.At, f.Rule.ID)
		s := crew.Stall{Key: key.Sum64(), Length: f.For, Sending: f.Sending || t.config.Sending}
		stop, err := t.crew.Stall(name, s, func(site string) { paused(name, site) })
		if err == nil {
			ends = append(ends, stop)
		}
		return err
	})
	t.stalls.Add(1)
	return func() error {
		defer t.stalls.Add(-1)
		for _, stop := range ends {
			stop()
		}
		return nil
	}, err
}
