package fast

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
)

// painter emits the variable COLOUR when it starts.
type painter struct{}

func (painter) Name() string               { return "painter" }
func (painter) Commands() []app.Spec       { return nil }
func (painter) Stop(context.Context) error { return nil }

func (painter) Start(_ context.Context, p app.Peer) error {
	app.Emit(p, "painted", "colour", app.Getenv(p, "COLOUR"))
	return nil
}

func TestEnv(t *testing.T) {
	t.Setenv("COLOUR", "of-the-shell")
	for _, tt := range []struct{ name, header, colour, wantErr string }{
		{"each peer has its own value", "env COLOUR = $SELF-$HOST", "bob-" + sim.PeerIP(1), ""},
		{"the shell is hidden", "", `""`, ""},
		{"nothing reads a variable", "env COLOUR = red\nenv SIZE = 3\nenv SHAPE = round", "red", "env SIZE, SHAPE had no effect"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			expect := "expect bob event painted colour=" + tt.colour + "\n"
			text := tt.header + "\npeers alice bob\nall init\n" + expect + "lab restart bob\nbob init\n" + expect
			spec, book := specOfText(t, "x.lab", text, nil), record.New(record.Run{})
			var err error
			runInBubble(t, func() {
				_, err = runSpec(spec, []func() app.App{func() app.App { return painter{} }}, book.Write)
			})
			if (err == nil) != (tt.wantErr == "") || !strings.Contains(fmt.Sprint(err), tt.wantErr) {
				t.Errorf("got the error %v, want %q", err, tt.wantErr)
			}
			if over := book.Run().Over; over != (err == nil) {
				t.Errorf("the record has an end: %v, but the error is %v", over, err)
			}
			if failures := book.Run().Failures(); len(failures) > 0 {
				t.Errorf("got failures %+v", failures)
			}
		})
	}
}

func TestUnreadEnvInFailedRun(t *testing.T) {
	const fails = "expect alice within 1s event painted colour=red\n"
	for _, tt := range []struct {
		name, steps string
		refused     bool
	}{
		{"before an application has started", fails + "alice init\n", false},
		{"after it has started", "alice init\n" + fails, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			spec, book := specOfText(t, "x.lab", "env SIZE = 3\npeers alice\n"+tt.steps, nil), record.New(record.Run{})
			var err error
			runInBubble(t, func() {
				_, err = runSpec(spec, []func() app.App{func() app.App { return painter{} }}, book.Write)
			})
			if run := book.Run(); (err != nil) != tt.refused || run.Over == tt.refused || run.OK() {
				t.Errorf("got the error %v, and a record with Over %v and OK %v", err, run.Over, run.OK())
			}
		})
	}
}
