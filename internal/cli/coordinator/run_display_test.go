package coordinator

import (
	"errors"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
)

func TestAudience(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := &runDisplay{site: report.NewSite()}
		stop := a.start()
		a.site.Expect(true)
		first := a.begin(record.Run{Suite: "one", Peers: []string{"alice"}}, "first")
		waiting := func() []string { return []string{"alice"} }
		first.waiting.Store(&waiting)
		first.book.Write(record.Change{Phase: "starting peers"})
		<-time.After(2 * time.Second)
		second := a.begin(record.Run{}, "second\x1b[2J")
		<-time.After(time.Second)
		if got, want := parallelStatus(a.active, a.finished, a.failed), "0 runs finished, 0 failed  2 running: first 3.0s, second[2J 1.0s"; got != want {
			t.Errorf("the status of two runs is %q, want %q", got, want)
		}
		page := httptest.NewRecorder()
		a.site.ServeHTTP(page, httptest.NewRequestWithContext(t.Context(), "GET", "/runs/1/", nil))
		if !strings.Contains(page.Body.String(), "waits for alice") {
			t.Error("the page does not show that the first run waits for alice")
		}
		second.finish(errors.New("port taken"))
		first.book.Write(record.Change{End: &record.End{}})
		first.finish(nil)
		if a.finished != 2 || a.failed != 1 || len(a.active) > 0 {
			t.Errorf("%d runs have ended, %d of them failed", a.finished, a.failed)
		}
		stop()
	})
}

func TestProgressInALog(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		a := &runDisplay{log: &log}
		stop := a.start()
		synctest.Wait()
		book := a.begin(record.Run{Peers: []string{"alice"}}, "long").book
		book.Write(record.Change{Life: &record.Life{Peer: "alice", State: record.Up}})
		book.Write(record.Change{Step: &record.Step{Line: 2, Text: "all init", Status: record.Passed}})
		book.Write(record.Change{Step: &record.Step{Line: 3, Text: "lab sleep 1m", Status: record.Running}})
		book.SetSimulated(12 * time.Second)
		<-time.After(70 * time.Second)
		stop()
		if want := "1m00s  (12.0s simulated)  1 alive  3 lab sleep 1m\n"; log.String() != want {
			t.Errorf("got %q, want %q", &log, want)
		}
	})
}

func TestAudienceWithoutTerminal(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	line, std := newStatusLine(cmdline.Stdio{Out: &out})
	if line != nil || std.Out != &out {
		t.Error("there is a status line without a terminal")
	}
	a := &runDisplay{}
	defer a.start()()
	a.begin(record.Run{}, "x").finish(nil)
}

func TestOwnName(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		bound, name string
		want        bool
	}{
		{"127.0.0.1", "192.0.2.1", false},
		{"localhost", "lab.example", false},
		{"::1", "lab.example", false},
		{"0.0.0.0", "192.0.2.1", true},
		{"::", "2001:db8::1", true},
		{"0.0.0.0", "evil.example", false},
		{"0.0.0.0", "192.0.2.1.evil.example", false},
		{"0.0.0.0", "", false},
		{"lab.example", "LAB.example", true},
		{"lab.example", "evil.example", false},
		{"192.0.2.1", "evil.example", false},
	} {
		if got := isOwnHostname(tt.bound, tt.name); got != tt.want {
			t.Errorf("a page on %s accepts the name %q: %v", tt.bound, tt.name, got)
		}
	}
}
