package sim

import (
	"bytes"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestReaderPausesOnlyAfterCatchingUp(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := &pacedReader{ReadCloser: io.NopCloser(bytes.NewReader(make([]byte, 2*fullRead+1)))}
		began := time.Now()
		for i, want := range []time.Duration{0, 0, 0, readPause} {
			_, _ = r.Read(make([]byte, fullRead))
			if got := time.Since(began); got != want {
				t.Errorf("read %d returns after %s, want %s", i, got, want)
			}
		}
	})
}
