package program

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/record"
)

const (
	// readyEvery is the pause after a failed probe.
	readyEvery = 50 * time.Millisecond
	// readyPatience is how long the first probe may take before another one starts beside it. A probe
	// may hang because it came too early, or it may just be slow. The time doubles for each such probe.
	readyPatience = 2 * time.Second
)

// Ready repeats the line "ready" until it passes.
func (b *base) Ready(ctx context.Context, name string, m crew.Machine) error {
	if len(b.spec.Ready) == 0 {
		return nil
	}
	var probes sync.WaitGroup
	defer probes.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	results := make(chan error)
	next, patience := time.NewTimer(0), readyPatience
	defer next.Stop()
	last := errors.New("it did not end")
	for {
		select {
		case <-next.C:
			probes.Go(func() {
				_, err := b.call(ctx, name, m, Command{Line: b.spec.Ready}, nil)
				select {
				case results <- err:
				case <-ctx.Done():
				}
			})
			next.Reset(patience)
			patience *= 2
		case err := <-results:
			if err == nil || errors.Is(err, crew.ErrNotRun) {
				return err
			}
			if ctx.Err() == nil {
				last, patience = err, max(patience/2, readyPatience)
			}
			next.Reset(readyEvery)
		case <-ctx.Done():
			return &crew.Failure{Msg: fmt.Sprintf("ready %s: %v", record.Shorten(b.spec.Ready.String()), last)}
		}
	}
}
