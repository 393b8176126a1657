package maelstrom

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/workload"
	"peerlab.example/peerlab/internal/testkit/released"
)

var storeNoon = time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)

// endedRun returns a run whose workload has failed with an error, or has passed if that is empty.
func endedRun(failure string) *record.Run {
	step := record.Step{Kind: record.WorkloadStep, Text: "workload", Status: record.Passed, CheckResult: record.CheckResult{Err: failure}, Figures: &record.Figures{
		Clients: record.Traffic{Sent: 4, Received: 4}, Servers: record.Traffic{Sent: 3, Received: 2},
		Values: 4, Stable: 1, Lost: []int{7, 8}, Latencies: []time.Duration{0, 1e6, 2e6, 3e6, 4e6},
	}}
	if failure != "" {
		step.Status = record.Failed
	}
	word, _, _ := strings.Cut(failure, ":")
	step.Result = map[string]record.Result{"": record.CheckPassed, "invalid": record.CheckViolated, "unknown": record.Inconclusive}[word]
	return &record.Run{Over: true, Peers: []string{"n0"}, Steps: []record.Step{step}, Operations: []record.Operation{
		{Peer: "n0", Line: `{"type":"read"}`, Type: "read", Outcome: record.OutcomeOK, Start: 2e9, End: 3e9, Result: new(strings.Repeat("1,", 5000))},
		{Peer: "n0", Line: `{"type":"add"}`, Type: "add", Outcome: record.OutcomeFailed, Start: 1e9, End: 4e9, Err: "<b>\x1b\n"},
	}}
}

// newTestStore returns a store in a temporary directory, and its notes.
func newTestStore(t *testing.T) (*store, *strings.Builder) {
	t.Helper()
	notes := &strings.Builder{}
	say := func(format string, args ...any) { fmt.Fprintf(notes, format+"\n", args...) }
	return &store{root: filepath.Join(t.TempDir(), storeDir), say: say}, notes
}

func latestFile(t *testing.T, s *store, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(s.latest(), name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestStoreVerdicts(t *testing.T) {
	t.Parallel()
	s, notes := newTestStore(t)
	interrupted := endedRun("interrupted")
	interrupted.Interrupted = true
	inconclusive := endedRun("unknown: no value was read")
	inconclusive.Operations = inconclusive.Operations[:1]
	silent := endedRun("")
	silent.Steps[0].Warnings = []record.Warning{{Kind: record.Silent, Topic: workload.NeverAnswered}}
	for _, test := range []struct {
		run         *record.Run
		broken      error
		valid, last string
		undecided   bool
	}{
		{endedRun(""), nil, "true", "Everything looks good!\n", false},
		{silent, nil, "true", "some nodes never answered.\n", false},
		{endedRun("invalid: lost"), nil, "false", "Analysis invalid!\n", false},
		{inconclusive, nil, ":unknown", "no anomalies found.\n", true},
		{endedRun("unknown: no add succeeded"), nil, "false", "Analysis invalid!\n", false},
		{interrupted, nil, ":unknown", "Z\n", false},
		{&record.Run{}, errors.New("cannot start"), ":unknown", "Z\n", false},
	} {
		var out strings.Builder
		s.Begin("g-set", nil, storeNoon)
		s.End(&out, test.run, test.broken)
		if got := latestFile(t, s, fileResults); !strings.HasSuffix(got, "\n :valid? "+test.valid+"}\n") {
			t.Errorf("got\n%s\nwant the verdict %s", got, test.valid)
		}
		if !strings.HasSuffix(out.String(), test.last) || s.undecided != test.undecided {
			t.Errorf("got %q, undecided %t; want %q, %t", &out, s.undecided, test.last, test.undecided)
		}
	}
	if runs := storedRuns(os.DirFS(s.root)); len(runs) != 7 || notes.Len() > 0 {
		t.Errorf("got %d runs and the notes %q, want 7 and none", len(runs), notes)
	}
}

func TestStoreFiles(t *testing.T) {
	t.Parallel()
	s, _ := newTestStore(t)
	s.Begin("g-set", nil, storeNoon)
	s.End(io.Discard, endedRun(`invalid: "a\b"`), nil)
	got := strings.Join(strings.Fields(latestFile(t, s, fileResults)), " ")
	for _, want := range []string{
		":stats {:valid? false, :count 2, :ok-count 1, :fail-count 1, :info-count 0, :by-f {:add {:valid? false,",
		":ok-fraction 0.5}", ":servers {:send-count 3, :recv-count 2, :msg-count 3, :msgs-per-op 1.5}", ":msgs-per-op 2.0}",
		":lost-count 2, :lost (7 8), :never-read-count 1, :stable-latencies {0 0, 0.5 1, 0.95 2, 0.99 3, 1 4}",
		`:failures ["workload: invalid: \"a\\b\""]`,
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%s is missing in\n%s", want, got)
		}
	}
	const history = `^n0\t:invoke\t:add\t.*\nn0\t:invoke\t:read\t.*\nn0\t:ok\t:read\t[1,]{500}…\t3.0+s\nn0\t:fail\t:add\t[^\x1b\n]*\n$`
	if got := latestFile(t, s, fileHistory); !regexp.MustCompile(history).MatchString(got) {
		t.Errorf("got the history\n%s", got)
	}
}

func TestStoreWithoutLinks(t *testing.T) {
	t.Parallel()
	s, notes := newTestStore(t)
	for _, failure := range []string{"invalid: first", "invalid: second"} {
		s.Begin("echo", nil, storeNoon)
		s.linked = false
		s.End(io.Discard, endedRun(failure), nil)
		if got := latestFile(t, s, fileResults); !strings.Contains(got, failure) || notes.Len() > 0 {
			t.Errorf("got the notes %q and\n%s\nwant %q", notes, got, failure)
		}
	}
	if err := os.Remove(filepath.Join(s.latest(), copyMark)); err != nil { // now the directory is the user's
		t.Fatal(err)
	}
	s.Begin("echo", nil, storeNoon)
	s.End(io.Discard, endedRun(""), nil)
	if got := latestFile(t, s, fileResults); !strings.Contains(got, "second") || !strings.Contains(notes.String(), "not a symlink") {
		t.Errorf("got the notes %q and\n%s\nwant a note, and the old results", notes, got)
	}
}

func TestReleasedStores(t *testing.T) {
	t.Parallel()
	for _, commit := range released.With("runs") {
		store, _ := fs.Sub(released.Files(commit), "runs")
		if got := storedRuns(store); len(got) != 1 || got[0].Verdict != "valid" {
			t.Errorf("%s: got %+v, want one valid run", commit, got)
		}
	}
}

func TestReleasedHistoryIsServed(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.CopyFS(dir, released.Files("507cfcdb")); err != nil {
		t.Fatal(err)
	}
	const path = "/broadcast/20261228T231908.170Z/history.txt"
	w := httptest.NewRecorder()
	storePages(filepath.Join(dir, "runs")).ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
	if got := w.Body.String(); !strings.HasPrefix(got, "n1\t:invoke\t:broadcast\t") {
		t.Errorf("got status %d and %.100q, want the history", w.Code, got)
	}
}

func TestStorePages(t *testing.T) {
	t.Parallel()
	s, _ := newTestStore(t)
	get := func(path string) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		storePages(s.root).ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
		return w
	}
	if got := get("/").Body.String(); !strings.Contains(got, "No runs yet") {
		t.Errorf("without a store, got\n%s", got)
	}
	for i, failure := range []string{"", "invalid: lost"} {
		s.Begin([]string{"echo", "kafka"}[i], []string{"n0"}, storeNoon.Add(time.Duration(i)*time.Hour))
		s.End(io.Discard, endedRun(failure), nil)
	}
	outside := filepath.Join(filepath.Dir(s.root), "outside")
	if err := errors.Join(os.WriteFile(outside, nil, 0o600), os.Symlink(outside, filepath.Join(s.root, "file")),
		os.Symlink("..", filepath.Join(s.root, "up"))); err != nil {
		t.Skip(err)
	}
	for path, want := range map[string]string{
		"/":                   `(?s)^200 text/html.*kafka.*>invalid\n.*echo.*>valid\n.*href="/echo/20260102T120000.000Z/results.edn"`,
		"/latest/node-logs":   `(?s)^200 text/html.*href="/latest/node-logs/n0.log"`,
		"/latest/history.txt": `^200 text/plain`,
		"/latest/report.html": `^200 text/html`,
		"/../outside":         `^404`, "/file": `^404`, "/up/outside": `^404`, "/up": `^404`,
	} {
		w := get(path)
		if got := fmt.Sprint(w.Code, " ", w.Header().Get("Content-Type"), "\n", w.Body); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("%s: got %.2000s, want %s", path, got, want)
		}
	}
}

func TestProjectMayHaveFilesInTheStore(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	for _, step := range []struct{ added, leftOut string }{{"echo", root}, {"models", filepath.Join(root, "echo")}} {
		if err := os.Mkdir(filepath.Join(root, step.added), 0o700); err != nil {
			t.Fatal(err)
		}
		if got := savedRuns(root); !slices.Equal(got, []string{step.leftOut}) {
			t.Errorf("with %s: got %q, want %q", step.added, got, step.leftOut)
		}
	}
}
