package app

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"peerlab.example/peerlab/internal/lib/tasks"
)

// Every calls f once per period, in the background. The first call comes at a random time within one
// period, so that peers do not act in lockstep. Calls never overlap: a slow one delays the next, and
// missed calls are dropped. Every panics if period is not positive.
//
// Pass the context of New's start function, of App.Start, or of a handler of [Remote]. The calls then go
// on until the application stops, which cancels the context of f, and waits for f before it calls Close
// or Stop. A panic in f is handled like one in Receive. A derived context also ends the calls when it is
// done; in App.Start, derive it from context.WithoutCancel(ctx).
//
// With any other context, such as a command's, the calls end when it is done. Nothing waits for them
// or recovers from their panics.
func Every(ctx context.Context, period time.Duration, f func(context.Context)) {
	if period <= 0 {
		panic(fmt.Sprintf("app.Every: the period is %v; it must be positive", period))
	}
	// The context of an application carries the group of its background goroutines.
	group, ctx := tasks.Of(ctx)
	group.Go(func() {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(group.Context(), cancel)()
		timer := time.NewTimer(rand.N(period))
		defer timer.Stop()
		for {
			select {
			case <-timer.C:
			case <-ctx.Done():
			}
			if ctx.Err() != nil || group.Context().Err() != nil {
				return
			}
			timer.Reset(period)
			group.Guard("a function of app.Every", func() { f(ctx) })
		}
	})
}
