package peer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/membership"
)

// watcher is a recorder that also notes changes of data.
type watcher struct{ *recorder }

func (w watcher) Changed(e app.Entry) {
	if e.Deleted {
		w.note("deleted %s", e.Key)
		return
	}
	w.note("%s=%s", e.Key, e.Value)
}

func watching(_ *Config, d *Deps) { d.Apps = []app.App{watcher{d.Apps[0].(*recorder)}} }

// do runs a command line and returns the result as JSON.
func (p *testPeer) do(line string) (string, error) {
	p.lab.t.Helper()
	table, err := command.New(p.Commands()...)
	if err != nil {
		p.lab.t.Fatal(err)
	}
	o := (&command.Executor{Table: table}).Execute(context.Background(), line, &app.Env{Out: io.Discard})
	return o.JSON, o.Err
}

func (p *testPeer) mustDo(line string) string {
	p.lab.t.Helper()
	result, err := p.do(line)
	if err != nil {
		p.lab.t.Fatalf("%s: %v", line, err)
	}
	return result
}

// dataEvents returns the data events in the log, such as "notes key=value by alice, deleted false".
func (p *testPeer) dataEvents() []string {
	var out []string
	for r := p.deps.Events.Read(0); ; {
		e, _ := r.Try()
		if e == nil {
			return out
		}
		if f := event.Fields(e); event.Kind(e) == "data" {
			out = append(out, fmt.Sprintf("%s %s=%s by %s, deleted %s", f["app"], f["key"], f["value"], f["by"], f["deleted"]))
		}
	}
}

func TestBroadcastCommands(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice, bob := l.joined("alice"), l.joined("bob")
		alice.sees("alice", "bob")
		alice.mustDo("broadcast add colour light blue")
		want := []string{"broadcast colour=light blue by alice, deleted false"}
		for _, p := range []*testPeer{alice, bob} {
			eventually(t, func() error {
				if d := cmp.Diff(want, p.dataEvents()); d != "" {
					return errors.New(d)
				}
				return nil
			})
		}
		if got := bob.mustDo("broadcast list"); !strings.HasPrefix(got, `[{"key":"colour","value":"light blue","by":"alice","written":`) {
			t.Errorf("bob lists %s, want the colour that alice set", got)
		}
		carol := l.joined("carol")
		if got := carol.mustDo("broadcast list"); !strings.Contains(got, "light blue") {
			t.Errorf("after init, carol lists %s, want the colour that alice set", got)
		}
		carol.mustDo("broadcast del colour")
		carol.mustDo("broadcast del never-heard-of")
		eventually(t, func() error {
			if got := alice.dataEvents(); !slices.Contains(got, "broadcast colour= by carol, deleted true") {
				return fmt.Errorf("alice has the data events %q, want the deletion by carol", got)
			}
			return nil
		})
		if got := alice.mustDo("broadcast list"); got != "[]" {
			t.Errorf("after the deletion, alice lists %s", got)
		}
	})
}

func TestBroadcastCompletionAndErrors(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice := l.joined("alice")
		if err := (appData{alice.Peer, consoleData}).Set("evil", []byte("a\x1b[31mred\x1b]0;title\a"+strings.Repeat("x", 99))); err != nil {
			t.Fatal(err)
		}
		table, err := command.New(alice.Commands()...)
		if err != nil {
			t.Fatal(err)
		}
		spec, _ := table.Find([]command.Word{{Text: "broadcast"}, {Text: "del"}})
		offers := spec.Params[0].Complete()
		if len(offers) != 1 || offers[0].Text != "evil" || offers[0].Description != "a[31mred]0;title"+strings.Repeat("x", 99) {
			t.Errorf("broadcast del offers %+v, want the key evil, without control characters", offers)
		}
		if got := alice.mustDo("broadcast list"); !strings.Contains(got, `"a[31mred]0;titlexxx`) {
			t.Errorf("broadcast list shows %s, want the value without control characters", got)
		}
		for line, want := range map[string]string{
			"broadcast add " + strings.Repeat("k", 129) + " v": "the limit is 128",
			"broadcast add key " + strings.Repeat("v", 513):    "the limit is 512",
			"broadcast add key":                          "VALUE is missing",
			"broadcast add \"tab\tin key\" v":            "cannot be printed",
			"member leave --timeout -1s":                 "duration",
			"member configure probe-interval=300ms":      "probe-interval: needs restart: member leave, member configure, init",
			"member configure --profile lan heal-max=1m": "all other changes are in effect now",
			"member configure heal-interval=1h":          "heal-max",
		} {
			if _, err := alice.do(line); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%.40s: got %v, want %q in it", line, err, want)
			}
		}
	})
}

func TestWatcher(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice, bob := l.joined("alice", watching), l.joined("bob", watching)
		alice.sees("alice", "bob")
		of := func(p *testPeer) app.Data { return p.apps[0].Data() }
		notes := func(p *testPeer) []string {
			return slices.DeleteFunc(p.app.heard(), func(s string) bool { return strings.Contains(s, " joined") })
		}
		want := func(p *testPeer, want ...string) {
			t.Helper()
			eventually(t, func() error {
				if d := cmp.Diff(want, notes(p)); d != "" {
					return fmt.Errorf("%s (-want +got):\n%s", p.Name(), d)
				}
				return nil
			})
		}
		set := func(p *testPeer, key, value string) {
			t.Helper()
			if err := of(p).Set(key, []byte(value)); err != nil {
				t.Fatal(err)
			}
		}
		set(alice, "a", "1")
		want(bob, "start", "a=1")
		set(bob, "b", "2")
		want(alice, "start", "b=2") // Changed does not report alice's own write
		bob.mustDo("notes stop")
		if err := of(alice).Delete("a"); err != nil {
			t.Fatal(err)
		}
		set(alice, "c", "3")
		<-time.After(3 * time.Second)
		bob.mustDo("notes start")
		want(bob, "start", "a=1", "stop", "start", "b=2", "c=3")
		alice.mustDo("broadcast add c other") // another application, so not reported
		set(alice, "c", "4")
		want(bob, "start", "a=1", "stop", "start", "b=2", "c=3", "c=4")
		if v, ok := of(bob).Get("c"); !ok || string(v) != "4" {
			t.Errorf("bob has c=%q (found: %t), want 4", v, ok)
		}
		bob.mustDo("member shutdown")
		if err := of(bob).Set("x", nil); !errors.Is(err, app.ErrNotStarted) {
			t.Errorf("Set without membership: got error %v, want ErrNotStarted", err)
		}
		if err := of(bob).Delete("x"); !errors.Is(err, app.ErrNotStarted) {
			t.Errorf("Delete without membership: got error %v, want ErrNotStarted", err)
		}
		if got := of(bob).Entries(); got != nil {
			t.Errorf("Entries without membership: got %v, want nil", got)
		}
		bob.mustInit() // gets the data again when it joins
		want(bob, "start", "a=1", "stop", "start", "b=2", "c=3", "c=4", "stop", "start", "b=2", "c=4")
	})
}

func TestClock(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice := l.joined("alice")
		c := alice.apps[0].Clock()
		first := c.Stamp()
		if first.Node != alice.membership().Self().ID || !first.Time().Equal(c.Now()) {
			t.Errorf("the stamp is %s and the clock shows %s, want the same time and the ID of alice", first, c.Now())
		}
		if err := alice.apps[0].Data().Set("x", nil); err != nil {
			t.Fatal(err)
		}
		written := alice.apps[0].Data().Entries()[0].Stamp
		alice.mustDo("member leave")
		if next := c.Stamp(); written.Compare(first) <= 0 || next.Compare(written) <= 0 {
			t.Errorf("stamps are %s, %s, %s, want each later than the one before", first, written, next)
		}
	})
}

func TestLeaveTimeout(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice, bob, carol := l.joined("alice"), l.joined("bob"), l.joined("carol")
		carol.sees("alice", "bob", "carol")
		for p, want := range map[*testPeer]string{carol: "may not have reached every member", bob: "said"} {
			line := "member leave --timeout 1ms"
			if p == bob {
				line = "member leave"
			}
			if got := p.mustDo(line); !strings.Contains(got, want) || !strings.Contains(got, "configured") {
				t.Errorf("%s: got %s, want %q in it", p.Name(), got, want)
			}
		}
		alice.sees("alice")
		bob.mustInit()
		alice.sees("alice", "bob")
	})
}

func TestMemberShutdown(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice, bob := l.joined("alice"), l.joined("bob")
		alice.sees("alice", "bob")
		bob.mustDo("member shutdown-transport")
		eventually(t, func() error {
			if m, err := alice.find("bob"); err != nil || m.State != app.Lost {
				return fmt.Errorf("alice sees bob as %s, error %w, want lost", m.State, err)
			}
			return nil
		})
		bob.mustDo("memberlistdelete") // the name of the command in the prototype
		if got := bob.Members(); len(got) > 0 {
			t.Errorf("bob still lists %v", got)
		}
		bob.mustInit()
		alice.sees("alice", "bob")
		bob.mustDo("member shutdown")
		eventually(t, func() error {
			if m, err := alice.find("bob"); err != nil || m.State != app.Lost {
				return fmt.Errorf("alice sees bob as %s, error %w, want lost", m.State, err)
			}
			return nil
		})
	})
}

func TestConfigureWhileRunning(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice := l.joined("alice")
		fast := alice.Tuning()
		lan, _ := membership.Profile("lan")
		later, err := alice.Configure(lan)
		if err != nil || slices.Contains(later, "heal-max") || !slices.Contains(later, "probe-interval") {
			t.Errorf("settings that need a restart: %v, error %v", later, err)
		}
		got := alice.Tuning()
		if got.HealMax != lan.HealMax || got.ProbeInterval != fast.ProbeInterval {
			t.Errorf("the tuning is %+v, want the new heal-max and the old probe-interval", got)
		}
		alice.mustDo("member leave")
		if later, err = alice.Configure(lan); err != nil || len(later) > 0 {
			t.Errorf("after leave: settings that need a restart: %v, error %v", later, err)
		}
		alice.mustInit()
		if d := cmp.Diff(lan, alice.membership().Tuning()); d != "" {
			t.Errorf("tuning of the new membership (-want +got):\n%s", d)
		}
		lan.ProbeTimeout = time.Hour
		if _, err := alice.Configure(lan); err == nil {
			t.Error("Configure accepted a probe-timeout of an hour")
		}
	})
}
