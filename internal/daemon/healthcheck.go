package daemon

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/lib/sleep"
)

// checkEvery is the time between two checks. A check that takes longer than checkTimeout fails.
const (
	checkEvery   = time.Second
	checkTimeout = time.Second
)

// WatchdogConfig configures a Watchdog.
type WatchdogConfig struct {
	// What is the name of the dependency in messages, such as "store".
	What string
	// Check returns nil if the dependency works. It must return when its context ends.
	Check func(ctx context.Context) error
	// Changed is called after the first check and after each change. It must not block or call the
	// watchdog.
	Changed func(ok bool)
	Log     zerolog.Logger
}

// Watchdog checks a dependency of a daemon once a second, such as its store. It is unhealthy before
// the first check and after Drain.
type Watchdog struct {
	cfg    WatchdogConfig
	every  time.Duration
	log    zerolog.Logger
	ctx    context.Context // ends with Drain or Close
	cancel context.CancelFunc
	tasks  sync.WaitGroup

	mu  sync.Mutex
	err error // guarded by mu; the result of the last check, without secrets
}

// These errors make a watchdog unhealthy without a failed check.
var (
	errNotChecked = errors.New("starting")
	errDraining   = errors.New("draining: this node is shutting down")
)

// NewWatchdog makes a watchdog and starts nothing.
func NewWatchdog(c WatchdogConfig) *Watchdog {
	w := &Watchdog{cfg: c, every: checkEvery, log: c.Log.With().Str("component", "node").Logger(), err: errNotChecked}
	w.ctx, w.cancel = context.WithCancel(context.Background())
	return w
}

// Start checks for the first time, and continues to check until Close.
func (w *Watchdog) Start() {
	w.check()
	w.tasks.Go(func() {
		for sleep.For(w.ctx, w.every-rand.N(w.every/5)) == nil { // spread the checks of many nodes
			w.check()
		}
	})
}

// Close ends the checks and waits for the last one.
func (w *Watchdog) Close() error {
	w.cancel()
	w.tasks.Wait()
	return nil
}

// Drain makes the watchdog unhealthy for good.
func (w *Watchdog) Drain() {
	w.cancel()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.err = errDraining
}

// Healthy returns the error of the last check, without secrets, or nil if it passed.
func (w *Watchdog) Healthy() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.err
}

// check calls cfg.Check once and waits for its result. A result after checkTimeout counts as a
// failure.
func (w *Watchdog) check() {
	ctx, cancel := context.WithTimeout(w.ctx, checkTimeout)
	defer cancel()
	answer := make(chan error, 1)
	w.tasks.Go(func() { answer <- w.cfg.Check(ctx) })
	select {
	case err := <-answer:
		w.recordResult(err)
	case <-ctx.Done():
		w.recordResult(ctx.Err())
		_ = <-answer // too late to count
	}
}

// recordResult stores the result of a check, in words that anybody may see. If it is the first
// result, or health has changed, it calls cfg.Changed.
func (w *Watchdog) recordResult(err error) {
	var publicErr error
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		publicErr = fmt.Errorf("the %s did not answer within %v", w.cfg.What, checkTimeout)
	case err != nil:
		publicErr = fmt.Errorf("the %s fails; see the log", w.cfg.What) // err may name hosts, files and accounts
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ctx.Err() != nil {
		return // the check was cancelled
	}
	first := errors.Is(w.err, errNotChecked)
	wasHealthy, isHealthy := w.err == nil, publicErr == nil
	w.err = publicErr
	if !first && isHealthy == wasHealthy {
		return
	}
	if !isHealthy {
		w.log.Warn().Err(err).Msgf("not healthy: the %s is failing", w.cfg.What)
	} else if !first {
		w.log.Info().Msgf("healthy: the %s has recovered", w.cfg.What)
	}
	w.cfg.Changed(isHealthy)
}

// Handler answers load balancers: 200 and "ok" while the daemon is healthy, else 503 and the reason.
func (w *Watchdog) Handler() http.Handler { return healthHandler(w.Healthy) }

// Alive always answers 200 and "ok", for programs that restart processes that do not respond.
func Alive() http.Handler { return healthHandler(func() error { return nil }) }

func healthHandler(healthy func() error) http.Handler {
	return http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) {
		text, code := "ok", http.StatusOK
		if err := healthy(); err != nil {
			text, code = err.Error(), http.StatusServiceUnavailable
		}
		out.Header().Set("Cache-Control", "no-store")
		http.Error(out, text, code) // for 200 too: it writes plain text
	})
}
