package workload

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/maelstrom"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// lab is a run with nodes.
type lab struct {
	Lab    // for Try and Thawing, which nodes do not need
	t      *testing.T
	wire   *maelstrom.Wire
	book   *record.Book
	nodes  *shared
	ranges Ranges
	notes  []string
	strict bool
	steady bool
	busy   time.Duration // until then, the suite may change faults

	viaClients bool
	delay      time.Duration   // of each answer
	figures    *record.Figures // of the latest workload
}

func newLab(w *maelstrom.Wire) *lab {
	return &lab{wire: w, book: record.New(record.Run{Peers: w.Nodes})}
}

func (l *lab) Write(o record.Operation)      { l.book.Write(record.Change{Operation: &o}) }
func (l *lab) Now() time.Duration            { return l.wire.Now() }
func (l *lab) Changing(bool) bool            { return l.Now() < l.busy }
func (*lab) Calm(context.Context) (f func()) { return func() {} }

func (*lab) LoggedErrors([]string, time.Duration, time.Duration) []record.Event { return nil }

func (l *lab) Clients() []string {
	if !l.viaClients {
		return nil
	}
	return l.wire.Nodes
}

func (l *lab) Record() *record.Run {
	r := l.book.Run()
	r.Extend(l.Now())
	return r
}

// kill records that n0 is killed at a time, and is back at another, unless that is 0.
func (l *lab) kill(at, back time.Duration) {
	l.busy = max(at, back) + time.Millisecond
	time.AfterFunc(at, func() { l.book.Write(record.Change{Life: &record.Life{Peer: "n0", To: at, End: "kill"}}) })
	if back > 0 {
		time.AfterFunc(back, func() { l.book.Write(record.Change{Life: &record.Life{Peer: "n0", From: back, State: record.Up}}) })
	}
}

// fault records a fault of the network that never ends.
func (l *lab) fault(rule string) {
	for _, id := range l.book.Run().Peers {
		fault := &eventv1.Event_Fault{Fault: &eventv1.Fault{Rule: rule, Active: true}}
		l.book.Write(record.Change{Event: &record.Event{Event: &eventv1.Event{Node: id, What: fault}}})
	}
}

// run runs a workload. more has further settings.
func (l *lab) run(name string, more ...[2]string) record.Verdict {
	l.t.Helper()
	settings, err := New(name)
	if err != nil {
		l.t.Fatal(err)
	}
	for _, set := range append([][2]string{{"time-limit", "5"}, {"rate", "80"}, {"concurrency", "2n"}}, more...) {
		if err := settings.Set(set[0], set[1]); err != nil {
			l.t.Fatal(err)
		}
	}
	job := Job{Settings: *settings, Line: 1, Seed: 1, Strict: l.strict, SteadyService: l.steady}
	l.ranges.Assign(&job)
	v, figures, err := Run(l.t.Context(), l, l.wire, job)
	l.figures = figures
	if err != nil {
		l.t.Fatal(err)
	}
	if v.Result == record.CheckViolated && v.Kind == "" {
		l.t.Errorf("%q has no kind", v.Summary)
	}
	return v
}

// said returns the summary of a verdict, and its warnings.
func said(v record.Verdict) string {
	return strings.Join(append([]string{v.Summary}, record.WarningLines(v.Warnings)...), "; ")
}

// withNodes calls test in virtual time, with three nodes for a workload.
func withNodes(t *testing.T, name string, spoil func(s *shared, node string, request, answer object), test func(l *lab)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &shared{keys: map[string]any{}, logs: map[string][]any{}, marks: map[string]any{}, spoil: spoil}
		w := maelstrom.New(maelstrom.Config{Nodes: []string{"n0", "n1", "n2"}, Seed: 1})
		defer w.Close()
		l := newLab(w)
		l.t, l.nodes, w.Note = t, s, func(g record.Warning) { l.notes = append(l.notes, g.Text) }
		for _, id := range w.Nodes {
			in, stdin := io.Pipe()
			stdout := w.Connect(id, stdin)
			go func() {
				for lines := bufio.NewScanner(in); lines.Scan(); {
					var m struct {
						Src  string
						Body object
					}
					if err := json.Unmarshal(lines.Bytes(), &m); err != nil {
						t.Error(err)
					}
					time.Sleep(l.delay) //nolint:forbidigo // virtual time
					answer := s.read(name, id, m.Body, s.answer(id, m.Body))
					if len(answer) == 0 {
						continue
					}
					if err := json.NewEncoder(stdout).Encode(object{"src": id, "dest": m.Src, "body": answer}); err != nil {
						t.Error(err)
					}
				}
			}()
		}
		test(l)
	})
}
