//go:build linux

package image

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// flakyServer serves the ten digits. Each response has the next of its faults; the last one repeats.
type flakyServer struct {
	faults        []string
	ignoresRanges bool
}

func (s *flakyServer) RoundTrip(r *http.Request) (*http.Response, error) {
	fault := s.faults[0]
	if len(s.faults) > 1 {
		s.faults = s.faults[1:]
	}
	stall := func([]byte) (int, error) {
		<-r.Context().Done()
		return 0, context.Cause(r.Context())
	}
	if s.ignoresRanges {
		r.Header.Del("Range")
	}
	w := httptest.NewRecorder()
	http.ServeContent(w, r, "", time.Time{}, strings.NewReader("0123456789"))
	body := io.Reader(w.Body)
	switch {
	case fault == "silent":
		_, err := stall(nil)
		return nil, err
	case fault == "busy":
		w.Code, body = http.StatusServiceUnavailable, strings.NewReader("busy")
	case w.Body.Len() <= 2:
	case fault == "stall":
		body = io.MultiReader(io.LimitReader(body, 2), readFunc(stall))
	case fault == "cut":
		body = readFunc(func(data []byte) (int, error) { return copy(data, w.Body.Next(1)), io.ErrUnexpectedEOF })
	}
	return &http.Response{StatusCode: w.Code, Body: io.NopCloser(body)}, nil
}

func TestDownloadResumesOrGivesUp(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		faults                 string
		ignoresRanges, givesUp bool
	}{
		{faults: "cut"},
		{faults: "stall"},
		{faults: "cut busy silent none"},
		{faults: "cut stall none", ignoresRanges: true},
		{faults: "stall", ignoresRanges: true, givesUp: true},
		{faults: "stall silent", givesUp: true},
		{faults: "cut busy", givesUp: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			limit := time.Hour
			if tt.givesUp {
				limit = 2 * time.Minute
			}
			ctx, cancel := context.WithTimeout(t.Context(), limit)
			defer cancel()
			transport := resumeDownloads{&flakyServer{strings.Fields(tt.faults), tt.ignoresRanges}}
			answer, err := transport.RoundTrip(httptest.NewRequestWithContext(ctx, http.MethodGet, "/blob", nil))
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = answer.Body.Close() }()
			got, err := io.ReadAll(answer.Body)
			isWhole, gaveUp := err == nil && string(got) == "0123456789", strings.Contains(fmt.Sprint(err), "no progress")
			if gaveUp != tt.givesUp || isWhole == tt.givesUp {
				t.Errorf("%+v: got %q and the error %v", tt, got, err)
			}
		})
	}
}
