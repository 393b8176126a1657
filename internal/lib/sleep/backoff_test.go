package sleep

import (
	"testing"
	"time"
)

func TestLongerIntervalsPollLess(t *testing.T) {
	t.Parallel()
	for slow, want := range map[time.Duration]int{0: 600, time.Second: 69, 5 * time.Second: 61, time.Minute: 54} {
		got := 0
		for calm := time.Duration(0); calm < time.Minute; got++ {
			calm += Slowed(t.Context(), 100*time.Millisecond, slow, calm)
		}
		if got != want {
			t.Errorf("every %s: got %d polls in the first minute, want %d", slow, got, want)
		}
	}
}
