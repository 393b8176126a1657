package sleep

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestOverlappingPausesCountOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		late, want := errors.New("late"), time.Now().Add(2*time.Minute+time.Second)
		ctx, cancel := WithPausableTimeout(t.Context(), time.Second, late)
		defer cancel()
		for _, resume := range []func(){PauseTimeout(ctx), PauseTimeout(ctx)} {
			_ = For(ctx, time.Minute)
			resume()
		}
		if got, _ := Deadline(ctx); !got.Equal(want) || TimedOut(ctx) {
			t.Errorf("got the deadline %v and the error %v, want %v and none", got, ctx.Err(), want)
		}
		if err := For(ctx, time.Hour); !errors.Is(err, late) || !TimedOut(ctx) || !time.Now().Equal(want) {
			t.Errorf("got %v at %v, want the timeout at %v", err, time.Now(), want)
		}
	})
}
