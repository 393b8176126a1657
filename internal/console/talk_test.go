package console

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// talkingSession returns a console at a prompt, with a command that begins a conversation.
func talkingSession(t *testing.T, to string, remote bool) *Session {
	t.Helper()
	b := &Builtins{}
	table, err := command.New(append(b.Specs(),
		app.Spec{
			Name: "say", Summary: "say a text", Example: "say hello",
			Params: []app.Param{{Name: "text", Kind: app.Text, Repeated: true}},
			Run: func(_ context.Context, _ *app.Env, args app.Args) (any, error) {
				return "<" + strings.Join(args.All("text"), "|") + ">", nil
			},
		},
		app.Spec{
			Name: "talk", Summary: "begin a conversation", Example: "talk",
			Run: func(_ context.Context, env *app.Env, _ app.Args) (any, error) {
				if env.Talk == nil {
					return nil, errTest
				}
				env.Talk(to)
				return nil, nil
			},
		})...)
	if err != nil {
		t.Fatal(err)
	}
	b.Bind(table)
	exec := &command.Executor{Table: table}
	var engine Engine = exec
	if remote {
		client, _ := dialTable(t, exec)
		engine = remoteOf(t, client)
	}
	s := NewSession(SessionConfig{Engine: engine, Output: NewOutput(io.Discard, io.Discard), Interactive: true})
	t.Cleanup(s.Close)
	return s
}

func TestConversation(t *testing.T) {
	t.Parallel()
	for name, remote := range map[string]bool{"local": false, "remote": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { testConversation(t, remote) }) // completion has a short timeout
		})
	}
}

func testConversation(t *testing.T, remote bool) {
	s := talkingSession(t, "say", remote)
	script := testfile.Temp(t, "script", "echo from a script")
	do := func(line, want string) {
		t.Helper()
		var out bytes.Buffer
		o := s.Execute(t.Context(), line, &out)
		if o.Err != nil {
			out.WriteString(o.Err.Error())
		}
		if o.Quit {
			out.WriteString("quit")
		}
		if got := out.String(); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
	do("talk", "/quit or Ctrl-D ends the conversation")
	for _, text := range []string{
		"hello  you", "it's $HOME; \"quoted | a > b", "-n # no flag", "x = 1", `back\slash`,
	} {
		do(" "+text+" ", "<"+text+">\n")
	}
	do("quit", "<quit>\nThat was sent as a message. To end the conversation, type /quit.")
	do("  ", "")
	do("/echo one two", "one two\n")
	do("/execute "+script, "from a script\n")
	do("/nosuch", `unknown command "nosuch"`)
	if offers, _ := s.Complete(t.Context(), "ec", 2); len(offers) > 0 {
		t.Errorf("a message is completed with %v", offers)
	}
	if offers, _ := s.Complete(t.Context(), "/ech", 4); len(offers) != 1 || offers[0].Text != "/echo" {
		t.Errorf("/ech is completed with %v, want /echo", offers)
	}
	do("/quit", "The conversation has ended")
	do("say again", "<again>")
	do("quit", "quit")
}

func TestConversationNeedsPrompt(t *testing.T) {
	t.Parallel()
	s := talkingSession(t, "say", false)
	s.Interactive = false
	if o := s.Execute(t.Context(), "talk", io.Discard); message(o.Err) != "it failed" {
		t.Errorf("talk without a prompt: got %v, want %v", o.Err, errTest)
	}
}

// TestHostileConversation checks that a remote peer cannot make the console run typed text as a
// local command.
func TestHostileConversation(t *testing.T) {
	t.Parallel()
	for _, to := range []string{"execute", "say x | touch file", "say > file", "nosuch"} {
		s := talkingSession(t, to, true)
		if o := s.Execute(t.Context(), "talk", io.Discard); o.Err != nil || s.Talking() {
			t.Errorf("%s: error %v, conversation %t; want neither", to, o.Err, s.Talking())
		}
	}
}

func TestTimestamps(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	output := NewOutput(io.Discard, &out)
	s := NewSession(SessionConfig{Output: output, Interactive: true})
	output.Show("<bob> one")
	if err := s.SetOption("timestamps", "off"); err != nil {
		t.Fatal(err)
	}
	output.Show("<bob> two")
	first, second, _ := strings.Cut(out.String(), "\n")
	if len(first) != len("15:04:05 <bob> one") || !strings.HasSuffix(first, " <bob> one") || second != "<bob> two\n" {
		t.Errorf("got %q, want a time only before the first line", out.String())
	}
}
