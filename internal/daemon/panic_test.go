package daemon

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestPanicInCall(t *testing.T) {
	t.Parallel()
	var log bytes.Buffer
	s := &Server{log: zerolog.New(&log)}
	reported := ""
	s.cfg.Panicked = func(value string, _ []byte) { reported = value }
	call := func() (err error) {
		defer s.recovered(&err)
		panic(errors.New("boom"))
	}
	if err := call(); status.Code(err) != codes.Internal || !strings.Contains(err.Error(), "boom") {
		t.Errorf("the caller gets %v, want INTERNAL with the panic", err)
	}
	if reported != "boom" {
		t.Errorf("Panicked got %q, want boom", reported)
	}
	if got := log.String(); !strings.Contains(got, `"panic":"boom"`) || !strings.Contains(got, "panic_test.go") {
		t.Errorf("the log has %s, want the panic and its stack", got)
	}
}
