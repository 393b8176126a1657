package console

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"unicode/utf8"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
	consolev1 "peerlab.example/peerlab/proto/peerlab/console/v1"
)

// dialTest serves the test table. It returns a client and a function that stops the server.
func dialTest(t *testing.T) (consolev1.ConsoleServiceClient, func()) {
	t.Helper()
	_, exec := newTestBackend(t)
	return dialTable(t, exec)
}

// dialTable is dialTest for another table.
func dialTable(t *testing.T, exec *command.Executor) (consolev1.ConsoleServiceClient, func()) {
	t.Helper()
	server := grpc.NewServer()
	consolev1.RegisterConsoleServiceServer(server, NewService(exec))
	l := bufconn.Listen(1 << 20)
	served := make(chan error, 1)
	go func() { served <- server.Serve(l) }()
	conn, err := grpc.NewClient("passthrough:test", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return l.DialContext(ctx) }))
	if err != nil {
		t.Fatal(err)
	}
	stop := func() { server.Stop() }
	t.Cleanup(func() {
		stop()
		if err := conn.Close(); err != nil {
			t.Error(err)
		}
		if err := <-served; err != nil && !errors.Is(err, grpc.ErrServerStopped) {
			t.Error(err)
		}
	})
	return consolev1.NewConsoleServiceClient(conn), stop
}

// remoteOf returns the engine for a remote peer.
func remoteOf(t *testing.T, client consolev1.ConsoleServiceClient) *Remote {
	t.Helper()
	r, err := NewRemote(t.Context(), client)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestRemoteExecute(t *testing.T) {
	t.Parallel()
	client, _ := dialTest(t)
	r := remoteOf(t, client)
	for _, tc := range []struct {
		line, out, json, err string
		usage, quit          bool
	}{
		{line: "echo one", out: "one\n", json: `"one"`},
		{line: "member list", out: "NAME\nalice\nbob\n", json: `[{"name":"alice"},{"name":"bob"}]`},
		{line: "part", out: "part of a line"},
		{line: "fail", err: "it failed"},
		{line: "crash", err: "the command panicked: crashed"},
		{line: "ehco", err: `unknown command "ehco"; did you mean "echo"?`, usage: true},
		{line: "log on file", err: "log on works only at the peer's own console"},
		{line: "huge", err: "the result as JSON is longer than 1048576 bytes", out: "*"},
		{line: "quit", quit: true},
		{line: "/exit", quit: true},
		{line: ""},
	} {
		var out bytes.Buffer
		o := newTestSession(t, r).Execute(context.Background(), tc.line, &out)
		if message(o.Err) != tc.err || o.JSON != tc.json || o.Usage() != tc.usage || o.Quit != tc.quit {
			t.Errorf("%s: got %+v, want error %q, JSON %q, usage %t, quit %t", tc.line, o, tc.err, tc.json, tc.usage, tc.quit)
		}
		if out.String() != tc.out && tc.out != "*" {
			t.Errorf("%s: printed %q, want %q", tc.line, out.String(), tc.out)
		}
	}
	o := newTestSession(t, r).Execute(context.Background(), "echo "+strings.Repeat("x", maxRemoteLine), io.Discard)
	if !strings.Contains(message(o.Err), "longer than") {
		t.Errorf("a line that is too long: %v", o.Err)
	}
}

func TestRemoteOutputIsBounded(t *testing.T) {
	t.Parallel()
	client, _ := dialTest(t)
	var out bytes.Buffer
	o := newTestSession(t, remoteOf(t, client)).Execute(context.Background(), "flood 30000", &out) // 3 MB
	if o.Err != nil {
		t.Error(o.Err)
	}
	if out.Len() > maxRemoteOutput+200 || !strings.HasSuffix(out.String(), "… the rest of the output is not shown: it is more than 1 MiB\n") {
		t.Errorf("the output has %d bytes and ends with %q", out.Len(), out.String()[max(0, out.Len()-100):])
	}
	if !utf8.Valid(out.Bytes()) {
		t.Error("the output was cut inside a character")
	}
}

func TestRemoteCancels(t *testing.T) {
	t.Parallel()
	client, _ := dialTest(t)
	ctx, cancel := context.WithCancel(context.Background())
	w := newLineWriter(func(string) { cancel() }) // cancel when the command prints its first line
	if o := newTestSession(t, remoteOf(t, client)).Execute(ctx, "wait", w); !errors.Is(o.Err, context.Canceled) {
		t.Errorf("the command ended with %v, want context.Canceled", o.Err)
	}
}

func TestRemoteWithoutPeer(t *testing.T) {
	t.Parallel()
	client, stop := dialTest(t)
	r := remoteOf(t, client)
	stop()
	o := newTestSession(t, r).Execute(context.Background(), "echo one", io.Discard)
	if !strings.HasPrefix(message(o.Err), "the peer has ended or cannot be reached") || o.Usage() {
		t.Errorf("echo without a peer: error %v", o.Err)
	}
	if offers, _ := r.Complete(context.Background(), "ec", 2); len(offers) != 0 {
		t.Errorf("completion without a peer offers %v", offers)
	}
	if o := newTestSession(t, r).Execute(context.Background(), "quit", io.Discard); !o.Quit {
		t.Errorf("quit does not work: %v", o.Err)
	}
}

func TestRemoteRunsLocalFiles(t *testing.T) {
	t.Parallel()
	client, _ := dialTest(t)
	path := testfile.Temp(t, "script.txt", "echo one\nfail\n")
	r := remoteOf(t, client)
	var out bytes.Buffer
	o := newTestSession(t, r).Execute(context.Background(), "execute "+path, &out)
	if out.String() != "one\n" || message(o.Err) != path+":2:1: it failed" {
		t.Errorf("printed %q, error %v", out.String(), o.Err)
	}
	stream, err := client.Exec(context.Background(), &consolev1.ExecRequest{Line: "execute " + path})
	if err != nil {
		t.Fatal(err)
	}
	m, err := stream.Recv()
	if err != nil || m.GetEnd().GetError() != "execute works only at the peer's own console" {
		t.Errorf("a remote caller can run files on the peer's machine: %v, %v", m, err)
	}
}

func TestRemoteComplete(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { // completion has a short timeout
		client, _ := dialTest(t)
		r := remoteOf(t, client)
		for _, tc := range []struct {
			line   string
			cursor int
			texts  []string
			start  int
		}{
			{"", 0, nil, 0},
			{"e", 1, []string{"echo", "events", "execute"}, 0},
			{"member info b", 13, []string{"bob"}, 12},
			{"member info ", 12, []string{`"two words"`, "--format", "alice", "bob"}, 12},
			{"member info --format lo", 23, []string{"long"}, 21},
			{"trap ", 5, nil, 5},
			{"log o", 5, nil, 4},
			{"mémber", 2, nil, 0},
		} {
			offers, start := r.Complete(context.Background(), tc.line, tc.cursor)
			texts := phrase.Each(offers, func(o app.Suggestion) string { return o.Text })
			if tc.line == "" {
				if len(texts) < 10 || !slices.Contains(texts, "history") || !slices.Contains(texts, "echo") {
					t.Errorf("offers for an empty line: %q", texts)
				}
				continue
			}
			if !slices.Equal(texts, tc.texts) || start != tc.start {
				t.Errorf("%q: offers %q from %d, want %q from %d", tc.line, texts, start, tc.texts, tc.start)
			}
		}
	})
}

// TestRemoteLacks checks that the prompt of a remote console knows when an argument is missing.
func TestRemoteLacks(t *testing.T) {
	t.Parallel()
	table, err := command.New(specOf(&consolev1.Command{
		Name: "tell", Synopsis: "tell NAME TEXT… [--loud]", Summary: "send", Example: "tell bob hi", Rest: consolev1.Rest_REST_TEXT,
	}))
	if err != nil {
		t.Fatal(err)
	}
	s := &Session{SessionConfig: SessionConfig{Engine: &Remote{table: table}}}
	for line, want := range map[string]bool{"tell": true, "tell bob": true, "tell bob hi": false, "tell bob hi there": false} {
		if got := s.Lacks(line); got != want {
			t.Errorf("%q lacks an argument: got %t, want %t", line, got, want)
		}
	}
}

func TestServiceCommands(t *testing.T) {
	t.Parallel()
	client, _ := dialTest(t)
	a, err := client.Commands(context.Background(), &consolev1.CommandsRequest{})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range a.GetCommands() {
		if c.GetName() == "log on" || c.GetName() == "execute" {
			t.Errorf("remote callers should not be offered %s", c.GetName())
		}
	}
	if len(a.GetCommands()) < 10 {
		t.Errorf("only %d commands", len(a.GetCommands()))
	}
	_, err = client.Complete(context.Background(), &consolev1.CompleteRequest{Line: strings.Repeat("x", maxRemoteLine+1)})
	if status.Code(err) != codes.InvalidArgument {
		t.Error("completion of a line that is too long:", err)
	}
	if _, err := client.Complete(context.Background(), &consolev1.CompleteRequest{Line: "echo", Cursor: 1 << 31}); err != nil {
		t.Error("completion with the cursor after the line:", err)
	}
}

// TestSendText checks that output is sent as valid UTF-8.
func TestSendText(t *testing.T) {
	t.Parallel()
	got := ""
	w := sendText(func(s string) error { got += s; return nil })
	for _, p := range []string{"one\n", "\xff\n", "é", "\xc3"} {
		if n, err := io.WriteString(w, p); err != nil || n != len(p) {
			t.Errorf("Write returned %d for %d bytes, error %v", n, len(p), err)
		}
	}
	if want := "one\n\ufffd\né\ufffd"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestRemoteWidth checks that the peer formats the result for the width of the user's terminal.
func TestRemoteWidth(t *testing.T) {
	t.Parallel()
	client, _ := dialTest(t)
	var out bytes.Buffer
	o := remoteOf(t, client).ExecuteAs(context.Background(), "member list", &app.Env{Out: io.Discard}, command.Rendering{Format: command.FormatJSON, Width: 80, To: &out})
	if want := "[\n  {\n    \"name\": \"alice\"\n  },\n  {\n    \"name\": \"bob\"\n  }\n]\n"; o.Err != nil || out.String() != want {
		t.Errorf("error %v, output %s, want %s", o.Err, out.String(), want)
	}
}

// TestRemoteFormats checks that results for programs are separate from the progress of a command.
func TestRemoteFormats(t *testing.T) {
	t.Parallel()
	client, _ := dialTest(t)
	var out, errs bytes.Buffer
	s := NewSession(SessionConfig{Engine: remoteOf(t, client), Output: NewOutput(&out, &errs)})
	defer s.Close()
	for _, tt := range []struct{ line, out, notes, err string }{
		{"set output json", "", "", ""},
		{"member list", "[{\"name\":\"alice\"},{\"name\":\"bob\"}]\n", "", ""},
		{"part", "", "part of a line\n", ""},
		{"set output jsonl", "", "", ""},
		{"member list", "{\"name\":\"alice\"}\n{\"name\":\"bob\"}\n", "", ""},
		{"set output table", "", "", ""},
		{"part", "part of a line", "", ""},
		{"x = member list", "", "", ""},
		{"echo $x", "[{\"name\":\"alice\"},{\"name\":\"bob\"}]\n", "", ""},
		{"member list | tail -1", "bob\n", "", ""},
		{"echo a | b", "a | b\n", "", ""},
		{"time echo a > b", "a > b\n", "took ", ""},
		{"shell echo $x", "", "", "remote callers cannot use shell"},
		{"log on x", "", "", "log on works only at the peer's own console"},
	} {
		out.Reset()
		errs.Reset()
		o := s.Execute(context.Background(), tt.line, &out)
		if got := out.String(); got != tt.out {
			t.Errorf("%s: %q, want %q", tt.line, got, tt.out)
		}
		notes := errs.String()
		if strings.HasPrefix(tt.line, "time") { // the duration differs
			notes = notes[:min(len(tt.notes), len(notes))]
		}
		if notes != tt.notes || !strings.Contains(message(o.Err), tt.err) || tt.err == "" && o.Err != nil {
			t.Errorf("%s: notes %q, error %v, want %q and %q", tt.line, errs.String(), o.Err, tt.notes, tt.err)
		}
	}
	stream, err := client.Exec(context.Background(), &consolev1.ExecRequest{Line: "echo", Format: "xml"})
	if err == nil {
		_, err = stream.Recv()
	}
	if status.Code(err) != codes.InvalidArgument || !strings.Contains(err.Error(), "table, json, jsonl, yaml") {
		t.Error("a line with an unknown format:", err)
	}
}

// TestRemoteShell checks that remote callers can use the shell only if the operator has allowed it.
func TestRemoteShell(t *testing.T) {
	t.Parallel()
	need.Unix(t, "shell")
	for _, allow := range []bool{false, true} {
		b := &Builtins{}
		b.AllowShell = allow
		table, err := command.New(b.Specs()...)
		if err != nil {
			t.Fatal(err)
		}
		b.Bind(table)
		x := &command.Executor{Table: table}
		var out bytes.Buffer
		o := x.Execute(context.Background(), "shell echo hello", &app.Env{Out: &out, Remote: true})
		if allow != (o.Err == nil) || allow != (out.String() == "hello\n") {
			t.Errorf("AllowShell %t: error %v, output %q", allow, o.Err, out.String())
		}
	}
}
