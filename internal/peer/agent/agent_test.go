package agent

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

// sentText is a stream that collects the output of commands.
type sentText struct {
	testcoordv1.CoordinatorService_AttachClient
	text string
}

func (s *sentText) Send(m *testcoordv1.AttachRequest) error {
	s.text += m.GetOutput().GetText()
	return nil
}

// TestLongOutput checks that no character is lost where a long output is split.
func TestLongOutput(t *testing.T) {
	t.Parallel()
	s, want := &sentText{}, strings.Repeat("€", maxChunk)
	if n, err := (output{agent: &agent{stream: s, sending: make(chan struct{}, 1)}}).Write([]byte(want)); n != len(want) || err != nil {
		t.Errorf("Write returned %d and %v, want %d", n, err, len(want))
	}
	if s.text != want {
		t.Errorf("the coordinator received another text; it contains %d wrong characters", strings.Count(s.text, "\ufffd"))
	}
}

// TestQuestionsAreQuiet checks that quiet commands of the coordinator are not logged.
func TestQuestionsAreQuiet(t *testing.T) {
	t.Parallel()
	count := func(context.Context, *app.Env, app.Args) (any, error) { return 3, nil }
	table, err := command.New(app.Spec{Name: "count", Summary: "for tests", Example: "count", Run: count})
	if err != nil {
		t.Fatal(err)
	}
	logged := 0
	a := &agent{exec: &command.Executor{Table: table, Done: func(string, command.Outcome, time.Duration) { logged++ }}}
	o := a.execute(t.Context(), &testcoordv1.Run{Line: "count", Quiet: true}) // commands with output would need a stream
	if o.Err != nil || o.JSON != "3" || logged > 0 {
		t.Errorf("got outcome %+v, logged %d times, want the result 3 and no log", o, logged)
	}
}

// TestOutcomesFitTheStream checks that no result or error makes gRPC end the stream of a peer.
func TestOutcomesFitTheStream(t *testing.T) {
	t.Parallel()
	huge := strings.Repeat("x", 6<<20)
	for name, o := range map[string]command.Outcome{
		"a huge result": {JSON: huge}, "a huge error": {Err: errors.New(huge)}, "Latin-1": {Err: errors.New("Schl\xfcssel")},
	} {
		done := doneOf(o)
		if data, err := proto.Marshal(done); err != nil || len(data) > 4<<20 || done.GetError() == "" {
			t.Errorf("%s: got %d bytes and error %v, want a failed command in at most 4 MiB", name, len(data), err)
		}
	}
}
