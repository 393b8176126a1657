package sleep

import (
	"context"
	"slices"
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

func TestRemind(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var got []string
		stop := Remind(t.Context(), func(waited time.Duration) { got = append(got, waited.String()) })
		_ = For(t.Context(), 25*time.Second)
		stop()
		if want := []string{"10s", "20s"}; !slices.Equal(got, want) {
			t.Errorf("got reminders after %v, want %v", got, want)
		}
	})
}
