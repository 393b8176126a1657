package prompt

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/console"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testkit/need"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// recorded is a place with a given record.
type recorded struct {
	fakeRunner
	run *record.Run
}

func (r *recorded) Record() *record.Run { return r.run }

func emitted(at time.Duration, peer, kind string) record.Event {
	own := &eventv1.Custom{Kind: kind, Fields: map[string]string{"term": "2"}}
	return record.Event{At: at, Event: &eventv1.Event{Node: peer, What: &eventv1.Event_Custom{Custom: own}}}
}

// election returns a run with an event of an application, traced messages and log lines.
func election() *record.Run {
	sent := func(at time.Duration, from, text string) record.Event {
		m := &eventv1.Message{From: from, Text: text, Via: "send"}
		return record.Event{At: at, Event: &eventv1.Event{Node: from, What: &eventv1.Event_Sent{Sent: m}}}
	}
	logged := func(at time.Duration, peer, level, text string) record.Event {
		l := &eventv1.LogLine{Level: level, Text: text}
		return record.Event{At: at, Event: &eventv1.Event{Node: peer, What: &eventv1.Event_LogLine{LogLine: l}}}
	}
	return &record.Run{Peers: []string{"alice", "bob"}, Duration: time.Minute, Events: []record.Event{
		sent(time.Second, "alice", "vote"), sent(3*time.Second, "bob", "yes"), emitted(5*time.Second, "alice", "elected"),
		logged(4*time.Second, "bob", "warn", "slow\x1b\ndisk"), logged(2*time.Second, "alice", "", "started"),
	}}
}

// opened returns an open prompt for the record of an election, and its output.
func opened(t *testing.T, peers string) (*Prompt, *recorded, *strings.Builder) {
	t.Helper()
	run := func(context.Context, *app.Env, app.Args) (any, error) { return nil, nil }
	table, err := command.New(
		app.Spec{Name: "status", Summary: "show it", Example: "status", Run: run},
		app.Spec{
			Name: "msg", Summary: "send it", Example: "msg hi", Run: run,
			Params: []app.Param{{Name: "text", Kind: app.Text, Repeated: true}},
		},
	)
	if err != nil {
		t.Fatal(err)
	}
	s, err := suite.Parse("x.lab", []byte("peers "+peers), suite.Options{Table: table, Runners: []suite.Runner{{Name: "plain"}}})
	if err != nil {
		t.Fatal(err)
	}
	out, place := &strings.Builder{}, &recorded{run: election()}
	p := New(Config{Out: out, Err: out}, &lab.Job{Suite: s})
	p.runner, p.open = place, true
	p.faults.Store(&[]string{})
	return p, place, out
}

func TestOwnWords(t *testing.T) {
	t.Parallel()
	need.Unix(t, "shell")
	for line, want := range map[string]string{
		"events":                       "5.000s alice: elected term=2",
		"events bob":                   "no such event so far",
		"events all elected term=2":    "5.000s alice: elected term=2",
		"events sent from=bob":         "3.000s bob: sent from=bob text=yes via=send",
		"events sent | grep -c .":      "2",
		"logs":                         "2.000s alice: started\n4.000s bob: warn slow disk",
		"logs alice":                   "2.000s alice: started",
		"logs | grep slow | cut -c1-3": "4.0",
		"logs carol":                   `error: unknown peer "carol"`,
		"logs | grep nothing":          "error: grep nothing: exit status 1",
		"view --watch":                 `error: "view --watch" needs a terminal and cannot be piped; use "view"`,
		"lab restart alice bob as new": `hint: after a restart, run "alice,bob init" to rejoin`,
		"lab restart any":              `hint: after a restart, run "WHO init" to rejoin`,
	} {
		p, _, out := opened(t, "alice bob")
		if p.Execute(t.Context(), line, nil); out.String() != want+"\n" {
			t.Errorf("%s: got %q, want %q", line, out, want)
		}
	}
}

// TestLinesOfSuitesStay checks that neither pipes nor the prompt's words take a line from the suite.
func TestLinesOfSuitesStay(t *testing.T) {
	t.Parallel()
	p, place, _ := opened(t, "alice bob events logs")
	want := []string{
		"lab partition alice | bob", "alice msg a | b", "events status", "logs !bob msg a | b", "view = alice status",
	}
	for _, line := range append(want, "logs alice", "events", "! alice within 1s status | cat") {
		p.Execute(t.Context(), line, nil)
	}
	if want = append(want, "! alice within 1s status"); !slices.Equal(place.lines, want) {
		t.Errorf("got %q, want %q", place.lines, want)
	}
}

// TestStorm checks that frequent events are summed up, and hide no rare one.
func TestStorm(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p, _, out := opened(t, "alice bob")
		period := func(events ...record.Event) string {
			out.Reset()
			for _, e := range events {
				p.Follow(record.Change{Event: &e})
			}
			<-time.After(limitPeriod)
			p.flushNotices(noticeBatchDelay)
			return out.String()
		}
		ticks := slices.Repeat([]record.Event{emitted(time.Second, "bob", "tick")}, 500)
		sum := func(n int) string {
			return fmt.Sprintf("   1.0s  bob | … %d more events tick; \"events\" lists them\n", n)
		}
		const tick, elected = "   1.0s  bob | tick term=2\n", "   5.0s  alice | elected term=2\n"
		for i, c := range []struct{ got, want string }{
			{period(slices.Concat(ticks, election().Events)...), strings.Repeat(tick, maxEventsPerKind) + elected + sum(490)},
			{period(ticks...), sum(500)},
			{period(), ""},
			{period(ticks[0]), tick},
		} {
			if c.got != c.want {
				t.Errorf("period %d: got %q, want %q", i, c.got, c.want)
			}
		}
	})
}

// pictures is a terminal that keeps the latest block.
type pictures struct {
	console.Terminal
	shown chan string
}

func (p pictures) Block(lines []string) {
	if lines != nil {
		p.shown <- strings.Join(lines, "\n")
	}
}

func TestViewWatch(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p, place, out := opened(t, "alice bob")
		screen := pictures{shown: make(chan string)}
		p.out = console.NewOutput(out, out)
		p.out.Attach(screen)
		go p.Execute(t.Context(), "view --watch", nil)
		synctest.Wait()
		place.run.Lives = []record.Life{{Peer: "alice", State: record.Frozen}}
		if before, after := <-screen.shown, <-screen.shown; strings.Contains(before, "frozen") || !strings.Contains(after, "frozen") {
			t.Errorf("got %q and then %q, want alice frozen only in the second picture", before, after)
		}
	})
}

// TestSeekFollowsTracedMessages checks where prev and next go.
func TestSeekFollowsTracedMessages(t *testing.T) {
	t.Parallel()
	m := &replayRunner{run: &sim.Replay{Run: election(), End: time.Minute}}
	for _, c := range []struct {
		text      string
		direction int
		from, to  time.Duration
	}{
		{"sent", -1, time.Minute, 3 * time.Second},
		{"sent", -1, 3*time.Second + eventRecordDelay, time.Second},
		{"sent text~^v", -1, time.Minute, time.Second},
		{"", 1, time.Second + eventRecordDelay, 3 * time.Second},
		{"log_line", 1, 0, 2 * time.Second},
	} {
		m.jumpTarget = c.from
		if e, err := m.nearest(c.text, c.direction); err != nil || e.At != c.to {
			t.Errorf("%+v: got %s, %v", c, e.At, err)
		}
	}
}

// TestListsEndAtTheMoment checks that a moment of a simulation shows nothing of its future.
func TestListsEndAtTheMoment(t *testing.T) {
	t.Parallel()
	p, place, _ := opened(t, "alice bob")
	place.run.LeftOut = map[string]uint64{"log lines": 7}
	p.runner = &replayRunner{run: &sim.Replay{Run: place.run, Now: 2500 * time.Millisecond}}
	const note = "\nnote: 7 log lines were not recorded: limit reached"
	if got, err := p.logs(t.Context(), ""); err != nil || got != "2.000s alice: started"+note {
		t.Errorf("logs: got %q, %v, want only the first line", got, err)
	}
	if got, err := p.events(t.Context(), "sent"); err != nil || got != "1.000s alice: sent from=alice text=vote via=send"+note {
		t.Errorf("events: got %q, %v, want only the first message", got, err)
	}
}

func TestCompleteOwnWords(t *testing.T) {
	t.Parallel()
	p, _, _ := opened(t, "alice bob")
	for line, want := range map[string]string{
		"logs ": "alice bob all", "events bob el": "elected", "expect all event el": "elected", "view ": "--watch",
	} {
		offers, _ := p.Complete(t.Context(), line, len(line))
		if got := strings.Join(phrase.Each(offers, func(o app.Suggestion) string { return o.Text }), " "); got != want {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}

func TestStepsShowTheirOwnMeasures(t *testing.T) {
	t.Parallel()
	p, place, out := opened(t, "alice")
	p.Follow(record.Change{Measure: &record.Measure{Name: "delay"}})
	place.run.Running = []record.Step{{Text: "measure view of metric members"}}
	p.Follow(record.Change{Measure: &record.Measure{Name: "view"}})
	if got, want := out.String(), "delay  nothing was measured\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
