package crew

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
)

// reconnecting is a Program whose peer api is not ready before the time back.
type reconnecting struct {
	mortal
	back time.Time
}

func (r *reconnecting) Ready(ctx context.Context, name string, _ Machine) error {
	if name != "api" {
		return nil
	}
	return sleep.For(ctx, time.Until(r.back))
}

func TestReadyAtTheEnd(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		respawn, unready   time.Duration
		kill               []string
		problems, warnings int
	}{
		"it recovers":          {respawn: time.Second, unready: 5 * time.Second},
		"it stays unready":     {respawn: time.Second, unready: time.Hour, problems: 1},
		"its database is down": {respawn: time.Second, unready: time.Hour, kill: []string{"db"}, warnings: 1},
		"it is down":           {respawn: time.Second, unready: time.Hour, kill: []string{"api"}},
		"it has no respawn":    {unready: time.Hour, problems: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, names := t.Context(), []string{"db", "api"}
			book := record.New(record.Run{Peers: names})
			program := &reconnecting{mortal: mortal{lives: []time.Duration{time.Hour}}}
			c := New(names, Options{
				Book: book, Program: program,
				Machine: func(string) Machine { return Bare{} }, Respawn: func(string) time.Duration { return tt.respawn },
			})
			defer c.Close()
			if err := errors.Join(c.Start(ctx, names), sleep.For(ctx, time.Second), c.Kill(ctx, tt.kill, chaos.KillOptions{})); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			program.back = time.Now().Add(tt.unready)
			c.AwaitReady(ctx, c.Servers(), false)
			if got := book.Run(); len(got.Problems) != tt.problems || len(got.Warnings) != tt.warnings {
				t.Errorf("%s: got the problems %v and the warnings %v, want %d and %d", name, got.Problems, got.Warnings, tt.problems, tt.warnings)
			}
		})
	}
}
