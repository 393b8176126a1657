package crew

import (
	"bytes"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/event"
)

func TestLogLines(t *testing.T) {
	t.Parallel()
	l := LogLines{Own: true}
	var got []string
	long := strings.Repeat("x", maxLineBytes)
	for _, piece := range []string{
		"12:00:01 WRN no quo", "rum component=lease\r\n\n12:00:02 INF joined component=peer node=a\n",
		`{"level":"error","msg":"a"}` + "\ntime=1 level=INFO msg=b\n2030/01/01 00:00:00 DEBUG c\n",
		"\x1b[31mno ERROR\x1b[0m \xff\n\tmain.go:7\n", long, "yz\nwithout an end",
	} {
		for _, e := range l.Add([]byte(piece)) {
			got = append(got, e.GetLogLine().GetLevel()+"|"+e.GetLogLine().GetText())
		}
	}
	got = append(got, l.End()[0].GetLogLine().GetText())
	want := []string{
		"warn|no quorum component=lease", `error|{"level":"error","msg":"a"}`, "info|time=1 level=INFO msg=b",
		"debug|2030/01/01 00:00:00 DEBUG c", "|no ERROR \ufffd", "|    main.go:7", "|" + long + "… (2 more bytes)",
		"without an end",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestLinesThatLookLikeThoseOfAPeer(t *testing.T) {
	t.Parallel()
	for own, line := range map[bool]string{
		false: "12:00:02 INF joined component=peer node=a\n",
		true:  "12:00:02 INF lost component=peer today component=lease node=a\n",
	} {
		if got := (&LogLines{Own: own}).Add([]byte(line)); len(got) != 1 {
			t.Errorf("%q: got %d events, want 1", line, len(got))
		}
	}
}

func TestLevelsOfOtherPrograms(t *testing.T) {
	t.Parallel()
	for want, lines := range map[string][]string{
		"error": {
			`{"level":50,"time":1,"config":{"level":"info"}}`, `{"event": "bad level: quorum", "level": "error"}`,
			"<nil> ERR late", "2026-12-30 23:03:27 [exception] late",
			"CRITICAL:root:a", "2030-01-01 12:00:00,123 - app - ERROR - a", "2030/01/01 12:00:00 [error] 12#12: a",
			"2030-01-01 12:00:00.123 UTC [12] ERROR:  a", "12:00:00.123 [main] ERROR app.Main - a", "ERRO[0000] a",
			"Jan 01 12:00:00 ERROR a", "E0102 15:04:05.123456 1 main.go:1] a", "2030-01-01T12:00:00Z\terror\ta",
			`{"msg":"` + strings.Repeat("a", 80) + `","level":"error"}`, `{"severity": "ERROR"}`, "t=1 lvl=error",
			"12:00:00,123 app.db ERROR a", "panic: a", "fatal error: a", "Error: a",
		},
		"info":  {"[12] 2030/01/01 12:00:00 [INF] ERROR is a word", "12:00:00 [info] [error] is a word", "INFO level=error"},
		"trace": {"2030-01-01T12:00:00Z TRACE a"},
		"":      {"12:00:00 no ERROR", "12:00:00 error rate 0", "ERRORS 0", "errors: 0", `{"level":7}`},
	} {
		for _, line := range lines {
			if got, _ := event.LevelOf(line); got != want {
				t.Errorf("%q: got the level %q, want %q", line, got, want)
			}
		}
	}
}

// TestRealLoggers reads one error of each logger. pino, bunyan and structlog have written those in the file.
func TestRealLoggers(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("testdata/loggers.txt")
	if err != nil {
		t.Fatal(err)
	}
	out, fields := bytes.NewBuffer(text), []any{"range", "[10,20)", "event", "deliver", "id", "m1"}
	slog.New(slog.NewTextHandler(out, nil)).Error("late", fields...)
	slog.New(slog.NewJSONHandler(out, nil)).Error("late", fields...)
	for _, w := range []io.Writer{out, zerolog.ConsoleWriter{Out: out}} {
		log := zerolog.New(w)
		log.Error().Timestamp().Fields(fields).Msg("late")
	}
	for text := range bytes.Lines(out.Bytes()) {
		line := new(LogLines).Add(text)[0].GetLogLine()
		if got := event.LineFields(line); line.GetLevel() != "error" || got["range"] != "[10,20)" || got["id"] != "m1" {
			t.Errorf("%q: got the level %q and the fields %q", text, line.GetLevel(), got)
		}
	}
}
