package program

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// simulate returns a crew of servers whose programs are named like them. The test must close it.
func simulate(m *machine, image Image, parts ...Part) *crew.Crew {
	s := &Spec{Kind: Server, Start: line("{SELF}"), Image: "app", Parts: parts}
	r := &Run{Simulated: true, Images: map[string]Image{"app": image}, Machine: func(string) crew.Machine { return m }}
	for _, part := range parts {
		r.Peers = append(r.Peers, part.Peers...)
	}
	p := New(s, r)
	return crew.New(r.Peers, crew.Options{
		Book: record.New(record.Run{Peers: r.Peers}), Program: p, Machine: r.Machine, StartTimeout: p.Within(),
		Jobs: s.Jobs(r.Peers), Wiped: p.Wiped, After: func(name string) []string { return s.Of(name).After },
	})
}

func part(peer string, s Spec) Part { return Part{[]string{peer}, &s} }

func (*machine) Wipe() error { return nil }

func TestHealthCheckInterval(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		boot, within time.Duration
		want         string // the probes after a start, a restart, and a restart as new
	}{
		{time.Second, 90 * time.Second, "| 30s | 250ms 500ms 1s | 30s "},
		{24 * time.Second, 30 * time.Second, "| 20s 25s | 250ms 500ms 1s 2s 4s 8s 16s 23s 26.5s | 20s 25s "},
	} {
		synctest.Test(t, func(t *testing.T) {
			var mu sync.Mutex
			var began time.Time
			got := ""
			m := &machine{run: func(p *process, c crew.Command) string {
				mu.Lock()
				if c.Role != crew.Client {
					began, got = time.Now(), got+"| "
					mu.Unlock()
					<-p.asked
					return ""
				}
				defer mu.Unlock()
				got += time.Since(began).String() + " "
				if time.Since(began) < tt.boot {
					return "exit status 1"
				}
				return ""
			}}
			probe := Probe{Action: Action{Line: line("check")}, Every: 30 * time.Second, Within: tt.within}
			c := simulate(m, Image{}, part("db", Spec{Ready: []Probe{probe}}))
			defer c.Close()
			ctx, db := t.Context(), c.Names()
			if err := errors.Join(c.Start(ctx, db), c.Restart(ctx, db), c.Renew(ctx, db)); err != nil || got != tt.want {
				t.Errorf("got %q, %v; want %q", got, err, tt.want)
			}
		})
	}
}

// exiting returns a machine on which the program "first" exits after some time, and probes fail.
func exiting(after time.Duration, status string) *machine {
	return &machine{run: func(p *process, c crew.Command) string {
		switch {
		case c.Role == crew.Client:
			return "exit status 1"
		case c.File == "first":
			return p.work(after) + status
		}
		<-p.asked
		return ""
	}}
}

func TestJobRunsToCompletion(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		job := []string{"first"}
		c := simulate(exiting(time.Minute, ""), Image{}, part("first", Spec{Once: true}), part("db", Spec{}), part("api", Spec{After: job}))
		defer c.Close()
		if err := errors.Join(c.Start(t.Context(), c.Names()), c.Restart(t.Context(), job)); err != nil {
			t.Fatal(err)
		}
		history := c.Record().Until(c.Now())
		got := fmt.Sprintln(history.Lives["api"][0].From, c.Now(), c.Servers(), c.ReportDeaths(), len(history.Episodes()))
		if want := "1m0s 2m0s [db api] false 0\n"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestStartFailsSoon(t *testing.T) {
	t.Parallel()
	waits := Spec{Ready: []Probe{{Action: Action{Line: line("check")}, Within: time.Hour}}}
	for _, tt := range []struct {
		first        Spec
		after        time.Duration
		status, want string
	}{
		{Spec{Once: true}, time.Minute, "exit status 3", "1m0s first failed: exit status 3"},
		{Spec{Once: true}, time.Hour, "", "5m0s first did not finish"},
		{Spec{}, time.Second, "exit status 3", "6s first died: exit status 3"},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := simulate(exiting(tt.after, tt.status), Image{}, part("first", tt.first), part("api", waits))
			defer c.Close()
			err := c.Start(t.Context(), c.Names())
			if got := fmt.Sprint(c.Now(), err); !strings.HasPrefix(got, tt.want) {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}
