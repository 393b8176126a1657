package report

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// serveSite serves a site on the loopback interface.
func serveSite(t *testing.T) (*Site, *httptest.Server) {
	t.Helper()
	s := NewSite()
	srv := httptest.NewServer(s)
	t.Cleanup(srv.Close)
	t.Cleanup(s.Close) // runs before srv.Close, which waits until the streams have ended
	return s, srv
}

// get sends a request and returns the response.
func get(t *testing.T, srv *httptest.Server, method, path string) (code int, header http.Header, body string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, srv.URL+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	client := *srv.Client()
	client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	resp, err := client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, resp.Header, string(text)
}

func TestSiteIsReadOnly(t *testing.T) {
	t.Parallel()
	s, srv := serveSite(t)
	s.Expect(true)
	s.Begin(&record.Run{Suite: "secret"}, "secret")
	for _, tt := range []struct {
		method, path string
		want         int
	}{
		{"GET", "/", 200},
		{"GET", "/runs/1/", 200},
		{"HEAD", "/events?index", 200},
		{"POST", "/", 405},
		{"PUT", "/runs/1/", 405},
		{"OPTIONS", "/events", 405},
		{"GET", "/runs/1", 301},
		{"GET", "/runs/2/", 404},
		{"GET", "/runs/01/", 404},
		{"GET", "/runs/-1/", 404},
		{"GET", "/runs/", 404},
		{"GET", "/runs/1/other", 404},
		{"GET", "/runs/1/../../etc/passwd", 404},
		{"GET", "/other", 404},
	} {
		code, header, _ := get(t, srv, tt.method, tt.path)
		if code != tt.want {
			t.Errorf("%s %s: %d, want %d", tt.method, tt.path, code, tt.want)
		}
		if code == 200 && tt.method == "GET" {
			policy := header.Get("Content-Security-Policy")
			if !strings.HasPrefix(policy, "default-src 'none'; script-src 'sha256-") || !strings.Contains(policy, "frame-ancestors 'none'") {
				t.Errorf("%s: the policy is %q", tt.path, policy)
			}
		}
		for name := range header {
			if strings.HasPrefix(name, "Access-Control") {
				t.Errorf("%s: the header %s gives access to other sites", tt.path, name)
			}
		}
	}
}

func TestSiteWithSingleRun(t *testing.T) {
	t.Parallel()
	s, srv := serveSite(t)
	if _, _, body := get(t, srv, "GET", "/"); !strings.Contains(body, "No run has started yet") {
		t.Error("before the first run, the site does not say that no run has started")
	}
	shown := s.Begin(&record.Run{Suite: "first"}, "first")
	r := follow(t, srv, startOf(shown), "")
	shown.Finish(&record.Run{Suite: "first"}, nil)
	if _, kind, _ := r.next(); kind != "done" {
		t.Errorf("at the end of a run, got %s, want done", kind)
	}
	s.Begin(&record.Run{Suite: "second"}, "second")
	if _, kind, _ := r.next(); kind != "resync" {
		t.Errorf("at the next run, got %s, want resync", kind)
	}
	if _, _, body := get(t, srv, "GET", "/"); !strings.Contains(body, "<h1>second</h1>") || strings.Contains(body, "All runs") {
		t.Error("the site lacks the new run, or links to a list of runs")
	}
}

func TestSiteListsRuns(t *testing.T) {
	t.Parallel()
	s, srv := serveSite(t)
	s.Expect(true)
	r := follow(t, srv, "&index", "") // requests "?after=&index"
	expect := func(parts ...string) {
		t.Helper()
		var data string
		for range 5 { // changes may be combined
			if _, _, data = r.next(); !slices.ContainsFunc(parts, func(p string) bool { return !strings.Contains(data, p) }) {
				return
			}
		}
		t.Errorf("the index is %s, want %q in it", data, parts)
	}
	expect(`"rows":[]`)
	one := s.Begin(&record.Run{Suite: "one", Peers: []string{"alice"}}, "one, round 1")
	expect(`"name":"one, round 1"`, `"status":"running"`, `"link":"runs/1/"`)
	one.Follow(record.Change{Step: &record.Step{Line: 3, Text: "alice init", Status: record.Running}})
	_, _, body := get(t, srv, "GET", "/runs/1/")
	if !strings.Contains(body, `<a href="../../">All runs</a>`) {
		t.Error("the page of the run lacks the link to all runs")
	}
	one.Finish(&record.Run{Suite: "one", Duration: time.Second, Steps: []record.Step{{Line: 3, Text: "alice init", Status: record.Failed, CheckResult: record.CheckResult{Err: "no"}}}}, nil)
	expect(`"status":"failed"`, `"first":"3: alice init: no"`)
	s.Begin(&record.Run{Suite: "two"}, "").Finish(nil, errors.New("port taken"))
	expect(`"first":"port taken"`, `"name":"two"`)
	three := s.Begin(&record.Run{Suite: "three"}, "")
	three.Finish(&record.Run{Suite: "three", Problems: []record.Problem{{Text: "alice did not start"}}}, errors.New("alice did not start"))
	if n := len(three.run.Problems); n != 1 {
		t.Errorf("one problem is shown %d times", n)
	}
	expect(`"name":"three"`, `"status":"failed"`)
	s.Expect(false)
	if _, kind, _ := r.next(); kind != "resync" {
		t.Errorf("after Expect(false), got %s, want resync", kind)
	}
}

func TestSiteKeepsSomePages(t *testing.T) {
	t.Parallel()
	s, srv := serveSite(t)
	s.Expect(true)
	going := s.Begin(&record.Run{Suite: "long"}, "")
	failed := s.Begin(&record.Run{Suite: "failed"}, "")
	failed.Finish(&record.Run{Problems: []record.Problem{{Text: "x"}}}, nil)
	for range 3 * maxKeptPages {
		s.Begin(&record.Run{Suite: "good"}, "").Finish(&record.Run{}, nil)
	}
	last := len(s.index.Rows)
	for path, want := range map[string]int{"/runs/1/": 200, "/runs/2/": 200, "/runs/3/": 404, fmt.Sprintf("/runs/%d/", last): 200} {
		if code, _, _ := get(t, srv, "GET", path); code != want {
			t.Errorf("%s is %d, want %d", path, code, want)
		}
	}
	pages := 0
	for _, e := range s.index.Rows {
		if e.page != nil {
			pages++
		}
	}
	if pages > maxKeptPages+3 {
		t.Errorf("%d pages are kept", pages)
	}
	if links := strings.Count(indexOf(t, &s.index), `"link":""`); links != last-pages {
		t.Errorf("%d of %d runs have no link, and %d have a page", links, last, pages)
	}
	going.Finish(&record.Run{}, nil)
}

func indexOf(t *testing.T, x *Index) string {
	t.Helper()
	var b bytes.Buffer
	if err := WriteIndex(&b, x); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestIndexIsBounded(t *testing.T) {
	t.Parallel()
	var x Index
	x.Add(Entry{Status: record.Failed, Name: "the failed one"})
	for range 3 * maxIndexRows {
		x.Add(Entry{Status: record.Passed})
	}
	text := indexOf(t, &x)
	if len(x.Rows) != maxIndexRows || x.Left != 2*maxIndexRows+1 || !strings.Contains(text, "the failed one") {
		t.Errorf("%d rows and %d left out", len(x.Rows), x.Left)
	}
}

func TestIndexFile(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "new")
	var x Index
	start := time.Date(2026, 1, 2, 3, 4, 5, 0, time.FixedZone("Tokyo", 9*60*60))
	x.Add(EntryOf(&record.Run{Suite: "one", Start: start}, "", LinkTo("one-1")))
	if err := WriteIndexFile(&x, dir); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(dir, FileIndex))
	if err != nil || !strings.Contains(string(text), `"link":"./one-1/report.html"`) || strings.Contains(string(text), "src=") {
		t.Errorf("error %v, and a file of %d bytes; want a link to the report, and no src attributes", err, len(text))
	}
	if !strings.Contains(string(text), `"start":"2026-01-01T18:04:05Z"`) {
		t.Error("the start is not in UTC, as the page says")
	}
	if err := WriteIndexFile(&x, filepath.Join(dir, FileIndex)); err == nil {
		t.Error("a file was accepted as the directory")
	}
}

func TestIndexCountsInvariants(t *testing.T) {
	t.Parallel()
	run := &record.Run{
		Over: true, Peers: []string{"alice"}, Steps: []record.Step{{Status: record.Passed}},
		Invariants: []record.Invariant{{Violations: []record.Violation{{Message: "two leaders"}}}},
	}
	if got, want := EntryOf(run, "", "").Checks, "1 step, 1 invariant, 1 failed"; got != want {
		t.Errorf("got the checks %q, want %q", got, want)
	}
}
