package crew

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/record"
)

// panicEntry is what net/http logs if middleware has recovered a panic, and has panicked again.
const panicEntry = `http: panic serving 10.0.0.2:49152: index "a" out of range [5]
goroutine 7 [running]:
net/http.(*conn).serve.func1()
	net/http/server.go:1897 +0xbd
panic({0x6a0, 0x7b0})
	runtime/panic.go:860 +0x13a
main.logged.func1()
	service/main.go:9 +0x25
panic({0x6a0, 0x7b0})
	runtime/panic.go:860 +0x13a
example.com/db.(*Conn).Copy(0xc000)
	example.com/db@v1.0.0/copy.go:70 +0x1
main.add({0x1, 0x2}, 0xc000)
	service/main.go:18 +0x2
created by net/http.(*Server).Serve in goroutine 1
	net/http/server.go:3464 +0x485
`

func TestHandlerPanicFailsTheRun(t *testing.T) {
	t.Parallel()
	var asJSON, asText strings.Builder
	slog.NewLogLogger(slog.NewJSONHandler(&asJSON, nil), slog.LevelError).Print(panicEntry)
	slog.NewLogLogger(slog.NewTextHandler(&asText, nil), slog.LevelInfo).Print(panicEntry)
	flood := strings.Repeat("GET /\n", 6000)
	for name, output := range map[string]string{
		"package log": "2025/01/02 15:04:05 " + panicEntry,
		"HTTP/2":      strings.Replace(panicEntry, "http:", "http2:", 1),
		"JSON":        asJSON.String(),
		"logfmt":      asText.String(),
		"in a flood":  flood + panicEntry + flood,
		"repeated":    panicEntry + strings.Replace(panicEntry, "[5]", "[6]", 1),
	} {
		c, log := logging(0)
		c.ForbidHandlerPanics(true)
		log(output[:len(output)/2])
		log(output[len(output)/2:])
		c.ReportDeaths()
		problems := c.Record().Problems
		if len(problems) != 1 {
			t.Errorf("%s: got the problems %v, want one", name, problems)
			continue
		}
		got := append([]string{problems[0].Text, string(problems[0].FailureKind)}, problems[0].Details...)
		want := []string{
			`alice panicked in an HTTP handler: index "a" out of range [5]`, "panic-index-out-of-range-in-db-conn-copy",
			record.StackLabel + "example.com/db@v1.0.0/copy.go:70  db.(*Conn).Copy", record.StackLabel + "service/main.go:18  main.add",
		}
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}

func TestKindOfAHandlerPanicHasNoSecret(t *testing.T) {
	t.Parallel()
	c, log := logging(0)
	c.opt.Secrets = record.NewSecrets(map[string]string{"open-sesame": "KEY"}, nil)
	c.ForbidHandlerPanics(true)
	log(strings.Replace(panicEntry, "index", "index open-sesame", 1))
	c.ReportDeaths()
	const want = "panic-index-out-of-range-in-db-conn-copy"
	if got := c.Record().Problems; len(got) != 1 || got[0].FailureKind != want {
		t.Errorf("got the problems %v, want one of the kind %s", got, want)
	}
}

func TestHandlerPanicOnlyWarnsByDefault(t *testing.T) {
	t.Parallel()
	c, log := logging(0)
	log(panicEntry)
	failed := c.ReportDeaths()
	if run := c.Record(); failed || !run.OK() || len(run.Warnings) != 1 || run.Warnings[0].Kind != record.Tolerated {
		t.Errorf("got the problems %v and the warnings %v, want only a warning", run.Problems, run.Warnings)
	}
}

func TestHandlerPanicWithoutAStackCountsAtTheExit(t *testing.T) {
	t.Parallel()
	var lines LogLines
	lines.Add([]byte("no \"http: panic serving\" so far\n"))
	if events := lines.End(); len(events) > 0 {
		t.Errorf("got %v for a mere mention, want nothing", events)
	}
	lines.Add([]byte("http: panic serving @: a bug\n"))
	if events := lines.End(); len(events) != 1 || !IsHandlerPanic(events[0]) {
		t.Errorf("got %v, want the panic", events)
	}
}
