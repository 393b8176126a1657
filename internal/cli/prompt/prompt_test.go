package prompt

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"go.uber.org/goleak"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// fakeRunner is a lineRunner that records its lines. Only the line "bad" fails.
type fakeRunner struct{ lines []string }

func (n *fakeRunner) Run(_ context.Context, text string) (bool, error) {
	n.lines = append(n.lines, text)
	return text != "bad", nil
}
func (*fakeRunner) Record() *record.Run { return &record.Run{} }
func (*fakeRunner) Waiting() []string   { return nil }
func (*fakeRunner) Close(bool) bool     { return true }

// TestStep checks which lines end a pause, and that the prompt leaves no goroutine behind.
func TestStep(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		input, ran []string
		want       Choice
		failed     bool
	}{
		{input: []string{"", "unread"}, want: Next},
		{input: []string{"good", "c", "unread"}, ran: []string{"good"}, want: Continue},
		{input: []string{"bad", "quit"}, ran: []string{"bad"}, want: Quit, failed: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			lines := make(chan string, len(c.input))
			for _, line := range c.input {
				lines <- line
			}
			var out strings.Builder
			n := &fakeRunner{}
			p := New(Config{Out: &out, Lines: lines, Stepping: true}, &lab.Job{Suite: &suite.Suite{}})
			defer p.Close()
			p.runner = n
			got, err := p.Step(t.Context(), record.Step{Line: 3, Text: "alice init"})
			if err != nil || got != c.want || p.Failed() != c.failed || !slices.Equal(n.lines, c.ran) {
				t.Errorf("%+v: got %v, %v, failed %v, ran %q", c, got, err, p.Failed(), n.lines)
			}
			if want := "3  alice init\nstep> "; !strings.Contains(out.String(), want) {
				t.Errorf("got %q, want %q in it", out.String(), want)
			}
		})
	}
}

func TestSuggestionsFitAServer(t *testing.T) {
	t.Parallel()
	table, _ := command.New()
	s, err := suite.Parse("x.lab", []byte("peers alice bob\nprogram a $PORT\ncommand get key = b"), suite.Options{
		Table: table, Runner: "plain", Runners: []suite.Runner{{Name: "plain", Can: []suite.Ability{suite.CanServer, suite.CanCommand}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	got := strings.Join(strings.Fields(suggestions(s, nil)), " ")
	if want := "alice and bob are running. Try: alice get x run b save my.lab save it as a test"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	help, _ := (&Prompt{suite: s}).help(t.Context(), "")
	if !strings.Contains(help, "alice get x") || strings.Contains(help, "alice help") {
		t.Errorf("got %q, want the commands of the suite instead of help", help)
	}
}
