package interp

import (
	"context"
	"errors"
	"time"

	"peerlab.example/peerlab/internal/testcoord/suite"
)

// BootstrapControl simulates failures of the run's bootstrap service.
type BootstrapControl interface {
	Start(ctx context.Context) error
	Stop(ctx context.Context) error
	// Slow delays each answer. A delay of 0 makes the service fast again.
	Slow(ctx context.Context, delay time.Duration) error
	// Wipe deletes all data of the service.
	Wipe(ctx context.Context) error
}

var errForeignBootstrap = errors.New("this run uses a bootstrap service that the coordinator did not start")

// runBootstrap runs "lab bootstrap wipe" or "lab bootstrap slow". The bootstrap service is the
// registry through which peers find each other.
func (f *stepRunner) runBootstrap(ctx context.Context, a *suite.Bootstrap) error {
	switch control := f.coord.opt.Control; {
	case control == nil:
		return errForeignBootstrap
	case a.Do == "wipe":
		return f.coord.ForgetRoster(ctx, control.Wipe)
	case a.For != nil:
		length, err := a.For.Bind(f.vars)
		if err != nil || length == 0 {
			return err
		}
		// Make the service fast again after that time, unless a later step has set another delay.
		defer f.coord.faults.EndLater(length, func() error {
			if f.coord.slowed.Load() != a {
				return nil
			}
			return control.Slow(context.WithoutCancel(ctx), 0)
		})
		fallthrough
	default:
		f.coord.slowed.Store(a)
		return control.Slow(ctx, a.Delay.V)
	}
}

// switchBootstrap stops the service, or starts it.
func (c *Coordinator) switchBootstrap(ctx context.Context, stop bool) error {
	switch control := c.opt.Control; {
	case control == nil:
		return errForeignBootstrap
	case stop:
		return c.ForgetRoster(ctx, control.Stop)
	default:
		return control.Start(ctx)
	}
}
