package program

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// A header line such as "ready redis-cli ping" is a readiness probe. After each start of a peer,
// its action is repeated until it succeeds, and only then does the peer accept commands.

const (
	// readyEvery is the usual pause after a failed probe.
	readyEvery = 50 * time.Millisecond
	// firstProbeWait is how long the first probe may take before another one starts beside it. A
	// probe may hang because it came too early, or it may just be slow. The time doubles for each
	// such probe.
	firstProbeWait = 2 * time.Second
	// firstRecheck is the first pause of a health check at a peer that has been ready before.
	firstRecheck = 250 * time.Millisecond
	// lastProbeTime is how long before its timeout a health check stops keeping its interval.
	lastProbeTime = 10 * time.Second
)

// Within returns the time that all "ready" lines of this spec may take together, or 0 if none of
// them sets a timeout.
func (s *Spec) Within() (sum time.Duration) {
	if !slices.ContainsFunc(s.Ready, func(p Probe) bool { return p.Within > 0 }) {
		return 0
	}
	for _, p := range s.Ready {
		sum += cmp.Or(p.Within, crew.DefaultStartTimeout)
	}
	return sum
}

// Ready waits until each "ready" line has passed. The timeout of a line begins after the line
// before it.
func (b *baseProgram) Ready(ctx context.Context, name string, m crew.Machine) error {
	probes := b.specOf(name).Ready
	for _, p := range probes {
		limited, stop := ctx, func() {}
		// ctx already ends at the timeout of the whole start, which is b.Within.
		if p.Within > 0 && (len(probes) > 1 || p.Within < b.Within()) {
			limited, stop = context.WithTimeout(ctx, p.Within)
		}
		var err error
		if p.whenUp {
			err = b.awaitUp(limited, name, m, p)
		} else {
			err = b.await(limited, name, p, func(ctx context.Context) error { return b.probe(ctx, name, m, p) })
		}
		stop()
		if err != nil {
			return err
		}
	}
	b.wasReady.Store(name, true)
	return nil
}

func (b *baseProgram) Wiped(peer string) { b.wasReady.Delete(peer) }

// interval returns the pause before the next probe of a health check, or 0 if p keeps no interval.
//
// On new files, that is the whole interval, because entry scripts set them up with a temporary server
// that an early probe would accept. Later, the pauses double up to the interval. Otherwise, a kill
// for 1s would keep the peer away for a whole interval, and the steps that wait for it would fail.
func (b *baseProgram) interval(ctx context.Context, name string, p Probe, waited time.Duration) time.Duration {
	if !b.run.Simulated {
		return 0
	}
	pause := p.Every
	if _, again := b.wasReady.Load(name); again {
		pause = min(pause, max(firstRecheck, waited))
	}
	// A server that is ready in time must not fail because no probe came.
	if end, ok := sleep.Deadline(ctx); ok {
		left := time.Until(end)
		pause = min(pause, max(left-lastProbeTime, left/2))
	}
	return pause
}

// probe runs a probe once.
func (b *baseProgram) probe(ctx context.Context, name string, m crew.Machine, p Probe) error {
	if p.whenUp {
		return b.checkNotedPorts(ctx, name, m)
	}
	_, err := b.call(ctx, name, m, Command{Action: p.Action}, nil)
	return err
}

// await repeats try with the timing of p, until it passes.
func (b *baseProgram) await(ctx context.Context, name string, p Probe, try func(context.Context) error) error {
	var probes sync.WaitGroup
	defer probes.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	results := make(chan error)
	next, patience := time.NewTimer(b.interval(ctx, name, p, 0)), firstProbeWait
	defer next.Stop()
	lastErr, began := errors.New("it did not finish"), time.Now()
	for {
		select {
		case <-next.C:
			probes.Go(func() {
				err := try(ctx)
				select {
				case results <- err:
				case <-ctx.Done():
				}
			})
			next.Reset(max(patience, b.interval(ctx, name, p, time.Since(began))))
			patience *= 2
		case err := <-results:
			// Give up if the client cannot be started at all. Exit status 126 or 127
			// (errExit126or127) is retried, because the server may not have created the client yet.
			if err == nil || errors.Is(err, crew.ErrNotRun) && !errors.Is(err, errExit126or127) {
				return err
			}
			if ctx.Err() == nil {
				lastErr = err
				patience = max(patience/2, firstProbeWait) // this probe did not hang, so undo its doubling
			}
			waited := time.Since(began)
			next.Reset(max(sleep.Backoff(ctx, readyEvery, waited), b.interval(ctx, name, p, waited)))
		case <-ctx.Done():
			return p.failure(lastErr)
		}
	}
}

// failure returns the error for a probe that has not passed in time.
func (p Probe) failure(lastErr error) error {
	if p.whenUp {
		return &record.Verdict{Summary: lastErr.Error()}
	}
	summary := fmt.Sprintf("ready %s: %v", phrase.Shorten(p.Line.String()), lastErr)
	// Trusting the certificate is often not enough, because a run has its own addresses and date.
	if errors.As(lastErr, new(*tls.CertificateVerificationError)) && p.Line.IsRequest() {
		curl := Line{"curl", "--fail", "--insecure", p.Line[1]}
		summary += "; to accept any certificate, write: ready " + curl.String()
	}
	return &record.Verdict{Summary: summary}
}
