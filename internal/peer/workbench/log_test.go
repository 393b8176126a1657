package workbench

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rs/zerolog"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/event"
)

func TestLogCommands(t *testing.T) {
	t.Parallel()
	logs, err := daemon.NewLogs(&bytes.Buffer{}, "json", "info", false, false, "membership", "peer")
	if err != nil {
		t.Fatal(err)
	}
	for _, component := range []string{"membership", "peer"} {
		log := logs.Logger().With().Str("component", component).Logger()
		log.Info().Msg("hello \u009b31m")
	}
	table, err := command.New(logCommands{Logs: logs}.specs()...)
	if err != nil {
		t.Fatal(err)
	}
	x := command.Executor{Table: table}
	// run returns the output of a line, or its error.
	run := func(line string) string {
		var out bytes.Buffer
		if o := x.Execute(context.Background(), line, &app.Env{Out: &out}); o.Err != nil {
			return "error: " + o.Err.Error()
		}
		return out.String()
	}
	file := filepath.Join(t.TempDir(), "some.log")
	for _, tt := range []struct{ line, want string }{
		{"log", "level  info\n"},
		{"log level loud", `error: log level: level: "loud" is not one of trace, debug, info, warn, error, disabled; usage: log level [trace|debug|info|warn|error|disabled]`},
		{"log component membership debug", ""},
		{"log components", "COMPONENT   LEVEL  OWN\nmembership  debug  true\npeer        info   false\n"},
		{"log component membershp debug", `error: log component: component: "membershp" is not one of membership, peer; did you mean "membership"?`},
		{"log tail 2 --component pear", `error: log tail: component: "pear" is not one of membership, peer; did you mean "peer"?`},
		{"log component membership default", ""},
		{"log components", "COMPONENT   LEVEL  OWN\nmembership  info   false\npeer        info   false\n"},
		{"log level debug", ""},
		{"log", "level  debug\n"},
		{"log on " + file, ""},
	} {
		if d := cmp.Diff(tt.want, run(tt.line)); d != "" {
			t.Errorf("%s:\n%s", tt.line, d)
		}
	}
	if _, err := os.Stat(file); err != nil || logs.File() != file {
		t.Errorf("log on: got the file %q and error %v, want %s", logs.File(), err, file)
	}
	if got := run("log off"); got != "" || logs.File() != "" {
		t.Errorf("log off: got %q and the file %q, want neither", got, logs.File())
	}
	for line, want := range map[string]int{"log tail": 2, "log tail 1": 1, "log tail --component membership": 1} {
		if got := run(line); strings.Count(got, "\n") != want || strings.Contains(got, "\u009b") {
			t.Errorf("%s: got %q, want %d lines without control characters", line, got, want)
		}
	}
}

// TestPanicIsLogged runs a command that panics with an error, such as an index that is out of range.
func TestPanicIsLogged(t *testing.T) {
	t.Parallel()
	var log bytes.Buffer
	l := &Workbench{Events: event.New("alice", 1), log: zerolog.New(&log)}
	l.logCommand("crash", command.Outcome{Err: &command.PanicError{Value: errors.New("boom")}}, 0)
	if !strings.Contains(log.String(), `"panic":"boom"`) {
		t.Errorf("the log has %s, want the panic", log.String())
	}
}
