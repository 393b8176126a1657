package program

import (
	"context"
	"fmt"
	"time"

	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// StaysReady repeats each "ready" line until it has passed many times in a row. Ready alone also
// accepts a server that fails nine probes of ten.
func (b *baseProgram) StaysReady(ctx context.Context, name string, m crew.Machine, within time.Duration) error {
	for _, p := range b.specOf(name).Ready {
		if err := b.awaitSeries(ctx, name, m, p, time.Now().Add(within)); err != nil {
			return err
		}
	}
	return nil
}

// awaitSeries starts the series again after each failure, because a correct server may find a dead
// connection only when it uses it. It gives up at the first failure of a probe that began after the
// deadline, so slow probes fail nothing.
func (b *baseProgram) awaitSeries(ctx context.Context, name string, m crew.Machine, p Probe, deadline time.Time) error {
	const length, pauseAfterFailure = 20, 250 * time.Millisecond
	patience := firstProbeWait
	for sent, failed, inARow := 0, 0, 0; inARow < length; {
		late := !time.Now().Before(deadline)
		limited, stop := context.WithTimeoutCause(ctx, patience, fmt.Errorf("not done within %s", patience))
		err := b.probe(limited, name, m, p)
		if limited.Err() != nil { // it may just be slow
			patience *= 2
		}
		stop()
		sent, inARow = sent+1, inARow+1
		pause := readyEvery
		if err != nil {
			failed, inARow, pause = failed+1, 0, pauseAfterFailure
		}
		if err != nil && late {
			return fmt.Errorf("%d of %d probes failed, and never %d in a row passed; %w", failed, sent, length, p.failure(err))
		}
		if err := sleep.For(ctx, pause); err != nil {
			return err
		}
	}
	return nil
}
