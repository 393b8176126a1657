package crew

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
)

// mortal is a Program that needs a second to be ready. Its starts end by themselves after their times in lives.
type mortal struct {
	lives []time.Duration // the last one repeats
	began time.Time

	mu     sync.Mutex
	starts []string
}

func (*mortal) Attaches() bool                                                   { return false }
func (*mortal) Commands(string, Machine) *command.Table                          { return &command.Table{} }
func (*mortal) StaysReady(context.Context, string, Machine, time.Duration) error { return nil }
func (*mortal) Ready(ctx context.Context, _ string, _ Machine) error {
	return sleep.For(ctx, time.Second)
}

func (m *mortal) Start(_ context.Context, name string, _ Machine) (Process, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	l := life{make(chan Signal), make(chan struct{})}
	go l.run(m.lives[min(len(m.starts), len(m.lives)-1)])
	m.starts = append(m.starts, fmt.Sprint(name, "@", time.Since(m.began)))
	return l, nil
}

// life is a process that ends after some time. That time stands still while it is frozen.
type life struct {
	signals chan Signal
	done    chan struct{}
}

func (l life) run(left time.Duration) {
	defer close(l.done)
	for s := Thaw; s == Thaw || s == Freeze; {
		if s == Freeze {
			s = <-l.signals
			continue
		}
		began := time.Now()
		select {
		case s = <-l.signals:
			left -= time.Since(began)
		case <-time.After(left):
			return
		}
	}
}

func (l life) Done() <-chan struct{} { return l.done }
func (life) Status() string          { return "exit status 1" }
func (life) Tail(int) []string       { return nil }
func (l life) Signal(s Signal) error {
	select {
	case l.signals <- s:
	case <-l.done:
	}
	return nil
}

// live runs peers for some time, and returns their starts and the record.
func live(t *testing.T, names []string, opt Options, length time.Duration, lives ...time.Duration) (string, *record.Run) {
	t.Helper()
	m, book := &mortal{lives: lives, began: time.Now()}, record.New(record.Run{})
	opt.Book, opt.Program, opt.Machine = book, m, func(string) Machine { return Bare{} }
	c := New(names, opt)
	if err := c.Start(t.Context(), names); err != nil {
		t.Fatal(err)
	}
	c.ReportDeaths()
	_ = sleep.For(t.Context(), length)
	c.AwaitSteady(t.Context())
	c.Close()
	return strings.Join(m.starts, " "), book.Run()
}

func TestAfter(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		after := map[string][]string{"proxy": {"api"}, "api": {"db"}}
		opt := Options{After: func(name string) []string { return after[name] }}
		if got, _ := live(t, []string{"proxy", "api", "db"}, opt, 0, time.Hour); got != "db@0s api@1s proxy@2s" {
			t.Errorf("got the starts %s, want each after the other", got)
		}
	})
}

func TestRespawn(t *testing.T) {
	t.Parallel()
	opt := Options{Respawn: func(string) time.Duration { return time.Second }}
	synctest.Test(t, func(t *testing.T) {
		starts, run := live(t, []string{"a"}, opt, 3*time.Second, 2*time.Second, 2*time.Second, time.Hour)
		if starts != "a@0s a@3s a@6s" || len(run.Problems) > 0 {
			t.Errorf("got the starts %s and the problems %v, want three starts and no problem", starts, run.Problems)
		}
		if len(run.Warnings) != 2 || run.Warnings[0].Kind != record.Respawned || run.Warnings[0].Topic == "" {
			t.Errorf("got the warnings %v, want one for each crash, with its kind", run.Warnings)
		}
	})
	synctest.Test(t, func(t *testing.T) {
		_, run := live(t, []string{"a"}, opt, 3*time.Second, 2*time.Second)
		if len(run.Problems) != 1 || !strings.HasPrefix(run.Problems[0].Text, "a does not stay up for 10s") {
			t.Errorf("got the problems %v, want one about a crash loop", run.Problems)
		}
	})
}

func TestFaultsHideNoCrashLoop(t *testing.T) {
	t.Parallel()
	a := []string{"a"}
	for name, tt := range map[string]struct {
		first time.Duration // the life of the first start; later ones last 2 s
		steps func(context.Context, *Crew) error
	}{
		"a kill": {2 * time.Second, func(ctx context.Context, c *Crew) error { return c.Kill(ctx, a, chaos.KillOptions{}) }},
		"a freeze": {2 * time.Second, func(ctx context.Context, c *Crew) error {
			return errors.Join(c.Freeze(ctx, a), sleep.For(ctx, time.Minute))
		}},
		"a freeze and a thaw": {2 * time.Second, func(ctx context.Context, c *Crew) error {
			return errors.Join(c.Freeze(ctx, a), sleep.For(ctx, time.Minute), c.Thaw(ctx, a))
		}},
		"a steady version before it": {time.Hour, func(ctx context.Context, c *Crew) error {
			c.NoteVersion(a, "v2")
			return errors.Join(c.Restart(ctx, a), sleep.For(ctx, time.Minute), c.Kill(ctx, a, chaos.KillOptions{}))
		}},
	} {
		synctest.Test(t, func(t *testing.T) {
			book := record.New(record.Run{})
			c := New(a, Options{
				Book: book, Program: &mortal{lives: []time.Duration{tt.first, 2 * time.Second}},
				Machine: func(string) Machine { return Bare{} }, Respawn: func(string) time.Duration { return time.Second },
			})
			defer c.Close()
			ctx := t.Context()
			if err := errors.Join(c.Start(ctx, a), sleep.For(ctx, time.Minute), tt.steps(ctx, c)); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			c.AwaitSteady(ctx)
			if got := book.Run().Problems; len(got) != 1 || !strings.HasPrefix(got[0].Text, "a does not stay up") {
				t.Errorf("%s: got the problems %v, want one about a crash loop", name, got)
			}
		})
	}
}
