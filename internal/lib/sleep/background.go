package sleep

import (
	"context"
	"sync"
	"time"
)

// Background runs work until stop is called. stop waits until work has returned.
func Background(ctx context.Context, work func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var working sync.WaitGroup
	working.Go(func() { work(ctx) })
	return func() {
		cancel()
		working.Wait()
	}
}

// Repeat calls work in the background, with a pause after each call, until stop is called.
func Repeat(ctx context.Context, pause time.Duration, work func(context.Context)) (stop func()) {
	return Background(ctx, func(ctx context.Context) {
		for ctx.Err() == nil {
			work(ctx)
			_ = For(ctx, pause)
		}
	})
}

// Remind calls tell every ten seconds with the elapsed time, until stop is called. It shows
// progress while a user waits.
func Remind(ctx context.Context, tell func(waited time.Duration)) (stop func()) {
	const every = 10 * time.Second
	return Background(ctx, func(ctx context.Context) {
		for waited := every; For(ctx, every) == nil; waited += every {
			tell(waited)
		}
	})
}
