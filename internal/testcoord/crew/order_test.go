package crew

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
)

func TestDepends(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		after := map[string][]string{"late": {"db"}}
		depends := map[string][]Dependency{
			"eager": {{"db", false}}, "api": {{"db", true}}, "worker": {{"api", false}}, "last": {{"late", true}},
		}
		opt := Options{
			After:        func(name string) []string { return after[name] },
			Depends:      func(name string) []Dependency { return depends[name] },
			StartTimeout: 1500 * time.Millisecond, // enough for one peer
		}
		starts, run := live(t, []string{"last", "late", "worker", "api", "eager", "db"}, opt, 0, time.Hour)
		want := map[string]int{"db": 0, "eager": 0, "api": 1, "worker": 1, "late": 2, "last": 3}
		for _, l := range run.Lives {
			if int(l.From.Seconds()) != want[l.Peer] {
				t.Errorf("got the starts %s, want %s in second %d", starts, l.Peer, want[l.Peer])
			}
		}
	})
}

// apiAway starts db and then api, which depends on it, and kills api as chaos does.
func apiAway(t *testing.T, respawn time.Duration, lives ...time.Duration) *Crew {
	t.Helper()
	depends := map[string][]Dependency{"api": {{"db", true}}}
	c := New([]string{"db", "api"}, Options{
		Book: record.New(record.Run{}), Program: &mortal{lives: lives}, Machine: func(string) Machine { return Bare{} },
		Depends: func(name string) []Dependency { return depends[name] },
		Respawn: func(string) time.Duration { return respawn },
	})
	t.Cleanup(c.Close)
	if err := errors.Join(c.Start(t.Context(), c.Names()), c.Kill(t.Context(), []string{"api"}, chaos.KillOptions{})); err != nil {
		t.Fatal(err)
	}
	c.Away("api")
	return c
}

func freezeDB(t *testing.T, c *Crew, length time.Duration) {
	t.Helper()
	if err := c.Freeze(t.Context(), []string{"db"}); err != nil {
		t.Fatal(err)
	}
	c.group.Go(func() { _ = c.ThawAfter(t.Context(), "db", length) })
}

func TestRestartWaitsForDependencies(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ respawn, frozen, want time.Duration }{
		"until they are back": {0, 5 * time.Second, 5 * time.Second},
		"not forever":         {0, time.Hour, DefaultStartTimeout},
		"not with respawn":    {time.Second, 5 * time.Second, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := apiAway(t, tt.respawn, time.Hour)
			freezeDB(t, c, tt.frozen)
			began := c.Now()
			c.AwaitDependencies(t.Context(), "api", 0)
			if got := (c.Now() - began).Round(time.Second); got != tt.want {
				t.Errorf("%s: waited for %s, want %s", name, got, tt.want)
			}
		})
	}
}

func TestOnlyADisturbedStartIsRepeated(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		life                      time.Duration
		disturbed, unprobed, dies bool
	}{
		"disturbed":             {time.Millisecond, true, false, false},
		"undisturbed":           {time.Millisecond, false, false, true},
		"already ready":         {2 * time.Second, true, false, true},
		"no probe":              {2 * time.Second, true, true, false},
		"no probe, undisturbed": {2 * time.Second, false, true, true},
		"no probe, steady":      {time.Second + steadyUptime, true, true, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := apiAway(t, 0, time.Hour, time.Hour, tt.life, time.Hour)
			c.opt.Unprobed = func(string) bool { return tt.unprobed }
			if tt.disturbed {
				freezeDB(t, c, 5*time.Second)
			}
			err := errors.Join(c.RestartAfterFault(t.Context(), "api", 0), sleep.For(t.Context(), time.Minute))
			if got := c.ReportDeaths(); got != tt.dies {
				t.Errorf("%s: got a death: %t (%v), want %t", name, got, err, tt.dies)
			}
		})
	}
}

// secondTry is a mortal whose second start exits with status 0.
type secondTry struct{ *mortal }

type success struct{ Process }

func (success) Status() string { return "" }

func (s secondTry) Start(ctx context.Context, name string, m Machine) (Process, error) {
	p, err := s.mortal.Start(ctx, name, m)
	if len(s.starts) == 2 {
		p = success{p}
	}
	return p, err
}

func TestRespawnOnFailure(t *testing.T) {
	t.Parallel()
	for _, mayFinish := range []bool{true, false} {
		for _, length := range []time.Duration{time.Millisecond, 2 * time.Second} { // before and after it is ready
			synctest.Test(t, func(t *testing.T) {
				m := &mortal{lives: []time.Duration{length}, began: time.Now()}
				c := New([]string{"a"}, Options{
					Book: record.New(record.Run{}), Program: secondTry{m}, Machine: func(string) Machine { return Bare{} },
					Respawn:   func(string) time.Duration { return 100 * time.Millisecond },
					OnFailure: func(string) bool { return true }, Unprobed: func(string) bool { return mayFinish },
				})
				err := c.Start(t.Context(), c.Names())
				_ = sleep.For(t.Context(), time.Second+length/2) // the second start may still run
				c.AwaitSteady(t.Context())
				c.ReportDeaths()
				c.Close()
				passed := err == nil && len(c.Record().Problems) == 0
				if len(m.starts) != 2 || passed != mayFinish || (len(c.Servers()) == 0) != mayFinish {
					t.Errorf("may finish: %t: got the starts %s, the servers %v, %v and %v",
						mayFinish, strings.Join(m.starts, " "), c.Servers(), err, c.Record().Problems)
				}
			})
		}
	}
}
