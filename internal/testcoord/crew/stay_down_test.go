package crew

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
)

// corruptible is a machine with a simulated disk.
type corruptible struct{ Bare }

func (corruptible) FailSyncs(bool)             {}
func (corruptible) DelaySyncs(time.Duration)   {}
func (corruptible) FaultySyncs() FaultySyncs   { return FaultySyncs{} }
func (corruptible) Corrupt(Corruption) *Damage { return &Damage{File: "log"} }
func (corruptible) SyncDisk()                  {}
func (corruptible) Wipe() error                { return nil }

func TestCorruptedPeerStaysDown(t *testing.T) {
	t.Parallel()
	const refuses, brief, forever = time.Millisecond, 2 * time.Second, time.Hour
	type steps = func(context.Context, *Crew) error
	a := []string{"a"}
	restart := func(ctx context.Context, c *Crew) error { return c.Restart(ctx, a) }
	for name, tt := range map[string]struct {
		lives     []time.Duration // of the starts; the last one repeats
		steps     steps           // after the corruption
		noRespawn bool
		want      string // "down", "up" or "fails"
	}{
		"it refuses to start":        {lives: []time.Duration{forever, refuses}, steps: restart, want: "down"},
		"it has no respawn":          {lives: []time.Duration{forever, refuses}, steps: restart, noRespawn: true, want: "fails"},
		"it exits after it is ready": {lives: []time.Duration{forever, brief}, steps: restart, want: "down"},
		"it exits once":              {lives: []time.Duration{forever, refuses, forever}, steps: restart, want: "up"},
		"it exits rarely":            {lives: []time.Duration{steadyUptime + brief, steadyUptime + brief, forever}, steps: restart, want: "up"},
		"it gets a new disk": {lives: []time.Duration{forever, refuses, refuses, forever}, want: "up",
			steps: func(ctx context.Context, c *Crew) error { return errors.Join(c.Restart(ctx, a), c.Renew(ctx, a)) }},
		"it loops on a new disk": {lives: []time.Duration{forever, brief}, want: "fails",
			steps: func(ctx context.Context, c *Crew) error { return c.Renew(ctx, a) }},
		"it returns from a kill": {lives: []time.Duration{forever, refuses}, want: "down",
			steps: func(ctx context.Context, c *Crew) error {
				return errors.Join(c.Kill(ctx, a, chaos.KillOptions{}), c.RestartAfterFault(ctx, "a", 0))
			}},
		"its disk is slow": {lives: []time.Duration{brief}, want: "down",
			steps: func(_ context.Context, c *Crew) error { return c.DelaySyncs("a", 0, time.Second) }},
		"it exits only while its syncs fail": {lives: []time.Duration{brief, brief, brief, forever}, want: "up",
			steps: func(_ context.Context, c *Crew) error { return c.FailSyncs("a", true) }},
	} {
		synctest.Test(t, func(t *testing.T) {
			book, ctx := record.New(record.Run{}), t.Context()
			opt := Options{Book: book, Program: &mortal{lives: tt.lives}, Machine: func(string) Machine { return corruptible{} }}
			if !tt.noRespawn {
				opt.Respawn = func(string) time.Duration { return time.Second }
			}
			c := New(a, opt)
			defer c.Close()
			err := c.Start(ctx, a)
			_, corruptErr := c.Corrupt("a", Corruption{})
			err = errors.Join(err, corruptErr, tt.steps(ctx, c), sleep.For(ctx, time.Minute))
			c.AwaitSteady(ctx)
			c.ReportDeaths()

			run, got := book.Run(), "up"
			if _, status := c.Where("a"); err != nil || len(run.Problems) > 0 {
				got = "fails"
			} else if status.Gone && !status.Wanted {
				got = "down"
			}
			if got != tt.want {
				t.Errorf("%s: got %s with error %v and the problems %v, want %s", name, got, err, run.Problems, tt.want)
			}
			warns := func(g record.Warning) bool { return strings.HasPrefix(g.Text, "a stays down") }
			if got == "down" && !slices.ContainsFunc(run.Warnings, warns) {
				t.Errorf("%s: got the warnings %v, want one that says so", name, run.Warnings)
			}
		})
	}
}
