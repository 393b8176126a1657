package fast

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestPeersShareALookAtTheStacks(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var s sharedStacks
		looks := func() bool {
			before := s.read
			s.waitLines()
			return s.read > before
		}
		if !looks() || looks() {
			t.Error("want one look in the first moment")
		}
		if <-time.After(time.Second); !looks() {
			t.Error("no look in the next moment")
		}
		s.read = maxStacks
		if <-time.After(time.Second); looks() {
			t.Error("a look beyond the limit")
		}
	})
}
