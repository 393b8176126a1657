package program

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// serverWith returns a machine whose server needs some time to end. probe is the nth call of ready.
func serverWith(ending time.Duration, probe func(p *process, c crew.Command, n int64) string) *machine {
	var calls atomic.Int64
	return &machine{run: func(p *process, c crew.Command) string {
		if c.Role == crew.Client {
			return probe(p, c, calls.Add(1))
		}
		<-p.asked
		return p.work(ending)
	}}
}

// withClient returns a spec whose command "do" runs a client.
func withClient(name string) *Spec {
	return &Spec{Commands: []Command{{Name: "do", Action: Action{Line: line(name)}}}}
}

func TestReady(t *testing.T) {
	t.Parallel()
	slow := func(p *process, _ crew.Command, _ int64) string { return p.work(45 * time.Second) }
	for name, tt := range map[string]struct {
		within time.Duration
		probe  func(p *process, c crew.Command, n int64) string
		want   string
	}{
		"hangs once": {probe: func(p *process, _ crew.Command, n int64) string {
			return p.work(map[int64]time.Duration{1: time.Hour}[n])
		}},
		"is slow":     {within: time.Minute, probe: slow},
		"is too slow": {probe: slow, want: "not ready within 30s: alice; alice: ready probe: it did not finish"},
		"fails": {want: "not ready within 30s: alice; alice: ready probe: exit status 1: refused", probe: func(_ *process, c crew.Command, _ int64) string {
			_, _ = io.WriteString(c.Stderr, "refused\n")
			return "exit status 1"
		}},
		"is made later": {probe: func(_ *process, _ crew.Command, n int64) string { return map[int64]string{1: "exit status 127"}[n] }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c, err := startServer(t.Context(), &Spec{Ready: []Probe{{Action: Action{Line: line("probe")}, Within: tt.within}}}, serverWith(0, tt.probe))
				c.Close()
				got := ""
				if f, ok := errors.AsType[*record.Verdict](err); ok {
					got = strings.Join(append([]string{f.Summary}, f.Details...), "; ")
				}
				if (err == nil) != (tt.want == "") || !strings.HasPrefix(got, tt.want) {
					t.Errorf("got error %v and %q, want %q", err, got, tt.want)
				}
			})
		})
	}
}

func TestReadyMustPassInARow(t *testing.T) {
	t.Parallel()
	failsIf := func(fails bool) string { return map[bool]string{true: "exit status 1"}[fails] }
	for name, tt := range map[string]struct {
		probe func(p *process, n int64) string
		ready bool
	}{
		"is slow":              {func(p *process, _ int64) string { return p.work(25 * time.Second) }, true},
		"has dead connections": {func(_ *process, n int64) string { return failsIf(n < 100 && n%2 == 0) }, true},
		"often fails":          {func(_ *process, n int64) string { return failsIf(n%10 == 0) }, false},
		"often hangs": {func(p *process, n int64) string {
			return p.work(map[int64]time.Duration{0: time.Hour}[n%10])
		}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := serverWith(0, func(p *process, _ crew.Command, n int64) string { return tt.probe(p, n) })
			c, err := startServer(t.Context(), &Spec{Ready: []Probe{{Action: Action{Line: line("probe")}}}}, m)
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			defer c.Close()
			c.AwaitReady(t.Context(), c.Servers(), true)
			if got := c.Record().Problems; (len(got) == 0) != tt.ready {
				t.Errorf("%s: got the problems %v, want ready = %t", name, got, tt.ready)
			}
		})
	}
}

func TestEveryReadyLineMustPass(t *testing.T) {
	t.Parallel()
	probe := func(text string, within time.Duration) Probe {
		return Probe{Action: Action{Line: line(text)}, Within: within}
	}
	for want, ready := range map[string][]Probe{
		"<nil>":                {probe("slow", 0), probe("slow", 6*time.Second)},
		"not ready within 30s": {probe("true", 0), probe("false", 0)},
		"alice is not ready: ready slow: it did not":  {probe("slow", time.Second), probe("true", time.Minute)},
		"alice is not ready: the command was not run": {probe("missing", 0)},
	} {
		synctest.Test(t, func(t *testing.T) {
			c, err := startServer(t.Context(), &Spec{Ready: ready}, serverWith(0, func(p *process, c crew.Command, _ int64) string {
				if c.File == "slow" {
					return p.work(5 * time.Second)
				}
				return map[string]string{"false": "exit status 1"}[c.File]
			}))
			if c.Close(); !strings.HasPrefix(fmt.Sprint(err), want) {
				t.Errorf("got error %v, want %s", err, want)
			}
		})
	}
}

func TestStopWaitsOrSaysThatItKilled(t *testing.T) {
	t.Parallel()
	for ending, want := range map[time.Duration]string{20 * time.Second: "<nil>", time.Hour: "alice did not exit within 30s after SIGTERM, and was killed"} {
		synctest.Test(t, func(t *testing.T) {
			c, err := startServer(t.Context(), withClient("cli"), serverWith(ending, nil))
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			if got := fmt.Sprint(c.Stop(t.Context(), []string{"alice"})); !strings.HasPrefix(got, want) {
				t.Errorf("a server that needs %s: got %s, want %s", ending, got, want)
			}
		})
	}
}

func TestRestartKillsAServerThatDoesNotEnd(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		notes := ""
		s := withClient("cli")
		c, err := startServer(t.Context(), s, serverWith(time.Hour, nil), func(c record.Change) {
			if c.Warning != nil { // other changes come from other goroutines
				notes += c.Warning.Text
			}
		})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if err := c.Restart(t.Context(), []string{"alice"}); err != nil || !strings.Contains(notes, "and was killed") {
			t.Errorf("got error %v and the notes %q, want only a note", err, notes)
		}
	})
}

func TestMissingClientFailsInEveryMode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, err := startServer(t.Context(), withClient("missing"), serverWith(0, nil))
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		for _, mode := range []crew.Mode{crew.MustFail, crew.MayFail} {
			if _, err := c.Send(t.Context(), []string{"alice"}, []string{"do"}).Wait(mode); err == nil {
				t.Errorf("%c passes", mode)
			}
		}
	})
}

// input is a standard input that knows whether it is closed.
type input struct {
	io.Writer
	closed atomic.Bool
}

func (i *input) Close() error {
	i.closed.Store(true)
	return nil
}

// TestInputLastsAsLongAsTheProgram checks that the input has an owner. Without one, the garbage collector
// closes it while the program runs.
func TestInputLastsAsLongAsTheProgram(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m, stdin := serverWith(0, nil), &input{}
		m.stdin = stdin
		c, err := startServer(t.Context(), &Spec{}, m)
		synctest.Wait()
		if err != nil || stdin.closed.Load() {
			t.Errorf("got error %v and closed %v, want an open input", err, stdin.closed.Load())
		}
		c.Close()
		synctest.Wait()
		if !stdin.closed.Load() {
			t.Error("the input is open after the end")
		}
	})
}
