package fast

import (
	"context"
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/record"
)

// talker logs when it starts.
type talker struct{}

func (talker) Name() string               { return "talker" }
func (talker) Commands() []app.Spec       { return nil }
func (talker) Stop(context.Context) error { return nil }

func (talker) Start(_ context.Context, p app.Peer) error {
	log := p.Logger()
	log.Debug().Msg("hidden")
	log.Info().Msg("here I am")
	return nil
}

func talked(t *testing.T, steps string) *record.Run {
	t.Helper()
	spec, book := specOfText(t, "x.lab", "peers alice\n"+steps, nil), record.New(record.Run{})
	runInBubble(t, func() {
		if _, err := runSpec(spec, []func() app.App{func() app.App { return talker{} }}, book.Write); err != nil {
			t.Error(err)
		}
	})
	return book.Run()
}

func TestLogLinesAreOnlyInTheRecord(t *testing.T) {
	t.Parallel()
	run := talked(t, "lab sleep 3s\nalice init\n")
	lines := slices.DeleteFunc(slices.Clone(run.Events), func(e record.Event) bool { return !e.CapturedOutside() })
	const want = `alice: log_line level=info text="here I am component=talker node=alice"`
	if len(lines) != 1 || !strings.HasSuffix(lines[0].String(), want) || lines[0].At.Seconds() < 3 {
		t.Errorf("got the lines %v, want after 3 s only %s", lines, want)
	}
	if slices.ContainsFunc(run.Until(run.Duration).Events, record.Event.CapturedOutside) {
		t.Error("invariants and explanations see log lines")
	}
}

func TestSuiteAsksForLogLines(t *testing.T) {
	t.Parallel()
	if run := talked(t, "alice init\nexpect alice event log_line text~here x 1\n"); !run.OK() {
		t.Errorf("got the failures %+v, want none", run.Failures())
	}
	if run := talked(t, "expect alice never 5s event log_line text~here &\nalice init\n"); run.OK() {
		t.Error(`"never" has passed in spite of the line`)
	}
	for _, set := range []string{"param k = log\n", "k = log\n"} {
		run := talked(t, set+"expect alice never 5s event ${k}_line text~here &\nalice init\n")
		if failures := run.Failures(); len(failures) == 0 || !strings.Contains(failures[0].Err, "became true") {
			t.Errorf("after %q: got the failures %+v, want one because of the line", set, failures)
		}
	}
}
