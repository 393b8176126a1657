package report

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

const ms = time.Millisecond

// said returns the change for a text that a peer has shown.
func said(at time.Duration, node, text string) record.Change {
	return record.Change{Event: &record.Event{At: at, Event: &eventv1.Event{Node: node, Seq: 1, What: &eventv1.Event_Shown{Shown: &eventv1.Shown{View: "v", Text: text}}}}}
}

// serveLive serves the page of a run on the loopback interface.
func serveLive(t *testing.T) (*LivePage, *httptest.Server) {
	t.Helper()
	s, srv := serveSite(t)
	return s.Begin(&record.Run{Suite: "going", Peers: []string{"alice", "bob"}}, ""), srv
}

// startOf returns the ID with which the stream of a new page begins.
func startOf(l *LivePage) string { return l.epoch + ".0" }

// reader reads the stream of a page.
type reader struct {
	t     *testing.T
	lines *bufio.Scanner
	end   func()
}

func follow(t *testing.T, srv *httptest.Server, after, lastID string) *reader {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, srv.URL+"/events?after="+after, nil)
	if err != nil {
		t.Fatal(err)
	}
	if lastID != "" {
		req.Header.Set("Last-Event-ID", lastID)
	}
	resp, err := srv.Client().Do(req)
	if err != nil {
		t.Fatal(err)
	}
	if resp.Header.Get("Content-Type") != "text/event-stream" {
		t.Errorf("the stream has the content type %q", resp.Header.Get("Content-Type"))
	}
	lines := bufio.NewScanner(resp.Body)
	lines.Buffer(nil, 1<<24)
	r := &reader{t, lines, func() { cancel(); _ = resp.Body.Close() }}
	t.Cleanup(r.end)
	return r
}

// next returns the ID, kind and data of the next message.
func (r *reader) next() (id, kind, data string) {
	r.t.Helper()
	for r.lines.Scan() {
		line := r.lines.Text()
		switch name, value, _ := strings.Cut(line, ": "); {
		case name == "id":
			id = value
		case name == "event":
			kind = value
		case name == "data":
			data = value
		case line == "" && kind != "":
			return id, kind, data
		}
	}
	r.t.Fatalf("the stream ended: %v", r.lines.Err())
	return "", "", ""
}

func TestStreamReconnects(t *testing.T) {
	t.Parallel()
	l, srv := serveLive(t)
	start := startOf(l)
	r := follow(t, srv, start, "")
	l.Follow(said(ms, "alice", "first"))
	id, kind, data := r.next()
	if kind != "block" || !strings.Contains(data, "first") {
		t.Errorf("got %s %s, want a block with the event", kind, data)
	}
	r.end()
	l.Follow(said(2*ms, "alice", "second"))
	l.Follow(record.Change{Step: &record.Step{Line: 1, Text: "alice init", Status: record.Running}})
	l.Follow(record.Change{Step: &record.Step{Line: 1, Text: "alice init", Status: record.Passed}})
	r = follow(t, srv, start, id)
	var got []string
	for range 3 {
		_, kind, data := r.next()
		got = append(got, kind+" "+data)
	}
	all := strings.Join(got, "\n")
	if strings.Contains(all, "first") || !strings.Contains(all, "second") || !strings.Contains(all, "running") || !strings.Contains(all, "passed") {
		t.Errorf("after reconnecting, want the second event and both steps, but not the first event; got\n%s", all)
	}
	l.Finish(&record.Run{Suite: "going"}, nil)
	if _, kind, _ := r.next(); kind != "done" {
		t.Errorf("got %s, want done", kind)
	}
	l.site.Begin(&record.Run{Suite: "the next"}, "")
	if _, kind, _ := r.next(); kind != "resync" {
		t.Errorf("got %s at the next run, want resync", kind)
	}
}

func TestStreamAsksForReload(t *testing.T) {
	t.Parallel()
	l, srv := serveLive(t)
	start := startOf(l)
	epoch, _, _ := strings.Cut(start, ".")
	for _, after := range []string{"other.0", epoch + ".999999", "", "nonsense", epoch + ".-1"} {
		if _, kind, _ := follow(t, srv, after, "").next(); kind != "resync" {
			t.Errorf("after %q, got %s, want resync", after, kind)
		}
	}
}

func TestLiveIsReadOnly(t *testing.T) {
	t.Parallel()
	_, srv := serveLive(t)
	for _, tt := range []struct {
		method, path string
		want         int
	}{
		{"GET", "/", 200},
		{"HEAD", "/", 200},
		{"POST", "/", 405},
		{"DELETE", "/events", 405},
		{"GET", "/other", 404},
		{"HEAD", "/events", 200},
	} {
		req, err := http.NewRequestWithContext(t.Context(), tt.method, srv.URL+tt.path, nil)
		if err != nil {
			t.Fatal(err)
		}
		resp, err := srv.Client().Do(req)
		if err != nil {
			t.Fatal(err)
		}
		_ = resp.Body.Close()
		if resp.StatusCode != tt.want || err != nil {
			t.Errorf("%s %s: got status %d (error %v), want %d", tt.method, tt.path, resp.StatusCode, err, tt.want)
		}
		if tt.want == 200 && tt.path == "/" && !strings.Contains(resp.Header.Get("Content-Security-Policy"), "connect-src 'self'") {
			t.Error("the policy of the page lacks connect-src 'self'")
		}
	}
}

func TestMaxReaders(t *testing.T) {
	t.Parallel()
	l, srv := serveLive(t)
	start := startOf(l)
	for range maxReaders {
		follow(t, srv, start, "")
	}
	resp, err := srv.Client().Get(srv.URL + "/events?after=" + start)
	if err != nil {
		t.Fatal(err)
	}
	_ = resp.Body.Close()
	if resp.StatusCode != http.StatusServiceUnavailable {
		t.Errorf("a reader above the maximum got status %d", resp.StatusCode)
	}
}

// sink is a response writer that another goroutine can inspect.
type sink struct {
	header http.Header
	body   bytes.Buffer
	full   bool // whether writes fail
	idle   bool // whether reads may take any time
}

func (s *sink) Header() http.Header { return s.header }
func (s *sink) WriteHeader(int)     {}
func (s *sink) Flush()              {}

func (s *sink) SetReadDeadline(t time.Time) error {
	s.idle = t.IsZero()
	return nil
}

func (s *sink) Write(p []byte) (int, error) {
	if s.full {
		return 0, fmt.Errorf("i/o timeout")
	}
	return s.body.Write(p)
}

func TestHeartbeatsAndBursts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		site := NewSite()
		l := site.Begin(&record.Run{}, "")
		start := startOf(l)
		ctx, cancel := context.WithCancel(t.Context())
		s := &sink{header: http.Header{}}
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			site.ServeHTTP(s, httptest.NewRequestWithContext(ctx, "GET", "http://localhost/events?after="+start, nil))
		}()
		<-time.After(2*heartbeat + time.Second)
		synctest.Wait()
		if got := strings.Count(s.body.String(), ": nothing new"); got != 2 {
			t.Errorf("%d heartbeats in silence, want 2", got)
		}
		if !s.idle {
			t.Error("the server's read timeout would end the stream")
		}
		for i := range 50 {
			l.Follow(said(time.Duration(i)*ms, "alice", fmt.Sprint("text ", i)))
		}
		<-time.After(2 * batchDelay)
		synctest.Wait()
		if got := strings.Count(s.body.String(), "event: block"); got != 1 {
			t.Errorf("a burst is %d messages, want 1", got)
		}
		cancel()
		<-ended
	})
}

func TestBlockedReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		site := NewSite()
		l := site.Begin(&record.Run{}, "")
		start := startOf(l)
		s := &sink{header: http.Header{}}
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			site.ServeHTTP(s, httptest.NewRequest("GET", "http://localhost/events?after="+start, nil))
		}()
		synctest.Wait()
		s.full = true
		l.Follow(said(ms, "alice", "x"))
		<-ended
		if n := l.readers.Load(); n != 0 {
			t.Errorf("%d readers are left", n)
		}
	})
}

// numbered returns the change for an event that a peer has logged in one of its lives.
func numbered(at time.Duration, node string, life int, seq uint64, e *eventv1.Event) record.Change {
	e.Node, e.Seq = node, seq
	return record.Change{Event: &record.Event{At: at, Life: life, Event: e}}
}

func joinedEvent(name, id string) *eventv1.Event {
	return &eventv1.Event{What: &eventv1.Event_Joined{Joined: &eventv1.Member{Peer: name, Id: id}}}
}

// TestLivePageWithRestart checks a page with two lives of bob. The first events of the second life
// are missing.
func TestLivePageWithRestart(t *testing.T) {
	t.Parallel()
	l := NewSite().Begin(&record.Run{Suite: "lives", Peers: []string{"bob"}}, "")
	l.Follow(record.Change{Life: &record.Life{Peer: "bob"}})
	l.Follow(numbered(1*ms, "bob", 0, 1, joinedEvent("bob", "b")))
	l.Follow(numbered(2*ms, "bob", 0, 2, joinedEvent("alice", "a")))
	l.Follow(record.Change{Life: &record.Life{Peer: "bob", To: 3 * ms, End: "kill"}})
	l.Follow(numbered(3*ms, "bob", 1, 0, &eventv1.Event{})) // an event from the coordinator
	l.Follow(record.Change{Life: &record.Life{Peer: "bob", From: 4 * ms}})
	l.Follow(numbered(5*ms, "bob", 1, 9, joinedEvent("bob", "b2")))
	if fresh := l.enc.next.Fresh; !slices.Equal(fresh, []int{0, 3}) {
		t.Errorf("lives begin at %v, want 0 and 3", fresh)
	}
}

// TestLiveFaults checks that a live page gets each fault, and again only if it has changed.
func TestLiveFaults(t *testing.T) {
	t.Parallel()
	l := NewSite().Begin(&record.Run{Peers: []string{"bob"}}, "")
	fault := func(at time.Duration, rule string, active bool) record.Change {
		return numbered(at, "bob", 0, 0, &eventv1.Event{What: &eventv1.Event_Fault{Fault: &eventv1.Fault{Rule: rule, Active: active}}})
	}
	for _, tt := range []struct {
		change record.Change
		want   string
	}{
		{record.Change{Life: &record.Life{Peer: "bob"}}, ""},
		{fault(1*ms, "loss 5% as lab1", true), `{"from":0,"faults":[{"text":"loss 5%","kind":"loss","from":1000,"at":[{"name":"bob","from":1000}]}]}`},
		{said(2*ms, "bob", "hi"), ""},
		{fault(3*ms, "loss 5% as lab1", false), `{"from":0,"faults":[{"text":"loss 5%","kind":"loss","from":1000,"to":3000,"at":[{"name":"bob","from":1000,"to":3000}]}]}`},
		{record.Change{Life: &record.Life{Peer: "bob", To: 4 * ms, End: "kill"}}, `{"from":1,"faults":[{"text":"kill bob","kind":"kill","from":4000}]}`},
	} {
		after, got := len(l.messages), ""
		l.Follow(tt.change)
		messages, _ := l.messagesSince(l.epoch, after)
		for _, m := range messages {
			if m.kind == "faults" {
				got += string(m.data)
			}
		}
		if got != tt.want {
			t.Errorf("got  %s\nwant %s", got, tt.want)
		}
	}
}
