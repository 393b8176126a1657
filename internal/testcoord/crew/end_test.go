package crew

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// forbidden is a Program that the system does not start.
type forbidden struct{ *mortal }

func (forbidden) Start(context.Context, string, Machine) (Process, error) {
	return nil, os.ErrPermission
}

func TestKindsOfFailedStarts(t *testing.T) {
	t.Parallel()
	lasting := func(d time.Duration) *mortal { return &mortal{lives: []time.Duration{d}} }
	for want, tt := range map[record.FailureKind]struct {
		program Program
		peers   int
		limit   time.Duration
	}{
		"exit-status-1":           {lasting(time.Millisecond), 100, time.Minute}, // more than have their own problem
		"not-ready":               {lasting(time.Hour), 1, time.Millisecond},
		"start-permission-denied": {forbidden{lasting(time.Hour)}, 1, time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			names, book := numbered(tt.peers), record.New(record.Run{})
			c := New(names, Options{Book: book, Program: tt.program, StartTimeout: tt.limit, Machine: func(string) Machine { return Bare{} }})
			defer c.Close()
			c.ReportStart(c.Start(t.Context(), names))
			got := phrase.Each(book.Run().Problems, func(p record.Problem) record.FailureKind { return p.FailureKind })
			if !slices.Equal(slices.Compact(got), []record.FailureKind{want}) {
				t.Errorf("got the kinds %q, want only %s", got, want)
			}
		})
	}
}

func TestRaceOfARealPeerIsAWarning(t *testing.T) {
	t.Parallel()
	for line, warns := range map[string]bool{"WARNING: DATA RACE": true, "shutting down": false} {
		synctest.Test(t, func(t *testing.T) {
			names, book := []string{"a"}, record.New(record.Run{Settings: record.Settings{Race: true}})
			program := talkative{&mortal{lives: []time.Duration{time.Hour}}, line, "signal: terminated"}
			c := New(names, Options{Book: book, Program: program, Machine: func(string) Machine { return Bare{} }})
			err := c.Start(t.Context(), names)
			c.Close()
			if warnings := fmt.Sprint(book.Run().Warnings); err != nil || !book.Run().OK() || strings.Contains(warnings, "data race") != warns {
				t.Errorf("after %q: got the error %v and the warnings %s", line, err, warnings)
			}
		})
	}
}
