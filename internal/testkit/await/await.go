// Package await lets a test follow what runs beside it, such as a server or another process.
//
//	await.Success(t, time.Minute, func() error { return ping(addr) })
package await

import (
	"strings"
	"sync"
	"testing"
	"time"
)

// Success repeats a check until it returns nil. After the limit, it ends the test with the last error.
func Success(t testing.TB, limit time.Duration, check func() error) {
	t.Helper()
	var err error
	for end := time.Now().Add(limit); time.Now().Before(end); <-time.After(10 * time.Millisecond) {
		if err = check(); err == nil {
			return
		}
	}
	t.Fatal(err)
}

// Output collects text that a test reads while other goroutines write it.
type Output struct {
	mu   sync.Mutex
	text strings.Builder // guarded by mu
}

// Write never fails.
func (o *Output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(p)
}

// String returns the text so far.
func (o *Output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}
