package sleep

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// TestRepeat checks that the work begins at once, and pauses between calls.
func TestRepeat(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		calls := 0
		stop := Repeat(t.Context(), time.Second, func(context.Context) { calls++ })
		_ = For(t.Context(), 2500*time.Millisecond)
		if stop(); calls != 3 {
			t.Errorf("got %d calls, want 3", calls)
		}
	})
}
