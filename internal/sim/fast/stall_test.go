package fast

import (
	"strings"
	"testing"
)

func TestHoldingTime(t *testing.T) {
	t.Parallel()
	const (
		outside = "goroutine 1 [running]:\nmain.main()"
		waits   = "goroutine 7 [select (durable), synctest bubble 1]:\nmain.idle()"
		spins   = "goroutine 8 [runnable, synctest bubble 1]:\nmain.spin()"
		locks   = "goroutine 9 [sync.Mutex.Lock, synctest bubble 1]:\nmain.lock()"
	)
	got := holdingTime(strings.Join([]string{outside, waits, spins, locks}, "\n\n"))
	if want := spins + "\n\n" + locks; got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
