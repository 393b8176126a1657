package browser

import (
	"net/http/httptest"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/report/reporttest"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// serveSite serves a site without runs, and returns its URL.
func serveSite(t *testing.T) (*report.Site, string) {
	t.Helper()
	s := report.NewSite()
	srv := httptest.NewServer(s)
	t.Cleanup(srv.Close)
	t.Cleanup(s.Close) // runs before srv.Close, which waits for all streams to end
	return s, srv.URL
}

func TestBrowserFollowsStepsAtOnce(t *testing.T) {
	s, url := serveSite(t)
	b := openTab(t, 1280, 900)
	whole := partition(t)
	header := *whole
	header.Steps, header.Lives, header.Events, header.Duration, header.Invariants, header.Sections, header.Measures = nil, nil, nil, 0, nil, nil, nil
	shown := s.Begin(&header, "")
	for _, l := range whole.Lives {
		l.To, l.End = l.From, ""
		shown.Follow(record.Change{Life: &l})
	}
	shown.Follow(record.Change{Step: &whole.Steps[0]})
	slow := record.Step{Line: 12, Text: "all sleep 9s &", Section: "everyone is here", Status: record.Running, Start: 300 * ms}
	shown.Follow(record.Change{Step: &slow})
	b.open(url + "/")
	for _, e := range whole.Events[:len(whole.Events)/2] {
		shown.Follow(record.Change{Event: &e})
	}
	shown.Follow(record.Change{Step: &record.Step{Line: 15, Text: "lab partition alice bob | carol dave erin", Section: "the split", Status: record.Passed, Start: time.Second, Duration: 4 * ms}})
	wait := record.Step{Line: 16, Text: "expect alice,bob within 20s members alive = 2", Section: "the split", Status: record.Running, Start: 1004 * ms}
	shown.Follow(record.Change{Step: &wait})
	shown.Now("16 expect alice,bob within 20s members alive = 2  waits for bob  5 alive")
	const rows = `[...document.querySelectorAll("tr.step")].map(r => r.dataset.status + " " + r.cells[3].textContent).join(", ")`
	b.waitFor(rows + ` === "passed 11, running 12, passed 15, running 16"`)
	b.waitFor(`document.querySelector("#now").checkVisibility() && document.querySelector("#now").textContent.includes("waits for bob")`)
	if n := eval[int](b, `document.querySelectorAll("#diagram .step-running").length`); n != 2 {
		t.Errorf("the diagram has %d steps that run, want 2", n)
	}
	b.picture("live-light")
	b.scheme(true)
	b.picture("live-dark")
	b.scheme(false)
	slow.Status, slow.Duration = record.Passed, 2*time.Second
	shown.Follow(record.Change{Step: &slow})
	b.waitFor(rows + ` === "passed 11, passed 12, passed 15, running 16"`)
	wait.Status, wait.Err, wait.Duration = record.Failed, "timed out after 20s", time.Second
	shown.Follow(record.Change{Step: &wait})
	shown.Now("")
	b.waitFor(rows + ` === "passed 11, passed 12, passed 15, failed 16" && !document.querySelector("#now").checkVisibility()`)
	shown.Finish(whole, nil)
	b.waitFor(`document.querySelector("#verdict").textContent === "✗ failed" && document.documentElement.dataset.ready === "yes"`)
	b.quiet(url)
}

// runRows returns the status and the name of each row in the table of runs.
const runRows = `[...document.querySelectorAll("tr.run")].map(r => r.dataset.status + " " + r.querySelector(".name").firstChild.textContent).join(", ")`

func TestBrowserListsRuns(t *testing.T) {
	s, url := serveSite(t)
	s.Expect(true)
	b := openTab(t, 1280, 700)
	b.open(url + "/")
	if got := eval[string](b, `document.querySelector("#run-table tbody").textContent`); got != "No run has started yet." {
		t.Errorf("at first, the table of runs says %q, want no run", got)
	}
	first := s.Begin(partition(t), "partition and heal, round 1")
	b.waitFor(runRows + ` === "running partition and heal, round 1"`)
	first.Finish(partition(t), nil)
	good := partition(t)
	good.Suite, good.Invariants, good.Steps = "chat", nil, good.Steps[:3]
	s.Begin(good, "chat, round 1").Finish(good, nil)
	hostileName := reporttest.Hostile[0]
	s.Begin(&record.Run{Suite: hostileName, Peers: []string{"a"}}, hostileName)
	b.waitFor(runRows + `.startsWith("failed partition and heal, round 1, passed chat, round 1, running ")`)
	b.picture("runs-light")
	b.scheme(true)
	b.picture("runs-dark")
	eval[bool](b, `document.querySelector("#run-status").value = "failed", document.querySelector("#run-status").dispatchEvent(new Event("change"))`)
	if got := eval[string](b, runRows); got != "failed partition and heal, round 1" {
		t.Errorf("the failed runs are %s, want only partition and heal", got)
	}
	if n := eval[int](b, `document.querySelectorAll("img, iframe, object, script:not(#data)").length`); n != 1 {
		t.Errorf("%d elements load or run something, want only the page's script", n)
	}
	b.size(390, 800)
	b.frames()
	if wide := eval[int](b, `document.documentElement.scrollWidth`); wide > 390 {
		t.Errorf("the page is %d wide on a screen of 390", wide)
	}
	b.picture("runs-narrow")
	b.size(1280, 700)
	b.follow("tr.run a")
	b.waitFor(`document.querySelector("h1").textContent === "partition and heal" && document.documentElement.dataset.ready === "yes"`)
	b.follow("nav a") // back to the list
	b.waitFor(`document.querySelector("#run-table") && ` + runRows + `.split(", failed").length >= 1 && document.querySelectorAll("tr.run").length === 3`)
	s.Expect(false)
	b.waitFor(`!document.querySelector("#run-table") && document.querySelector("#verdict").textContent === "▸ waiting"`) // the latest run replaces the list
	b.quiet(url)
}

// TestBrowserShowsRounds checks the steps of a repeat on a page that is open during the run.
func TestBrowserShowsRounds(t *testing.T) {
	s, url := serveSite(t)
	l := s.Begin(&record.Run{Suite: "rounds"}, "")
	b := openTab(t, 1000, 700)
	b.open(url + "/")
	for _, round := range []string{"i=1/2", "i=2/2"} {
		l.Follow(record.Change{Step: &record.Step{Line: 3, Text: "alice echo", Round: round, Status: record.Passed, Start: ms, Duration: ms}})
	}
	b.waitFor(`[...document.querySelectorAll("tr.step code")].map(c => c.textContent).join() === "alice echo (i=1/2),alice echo (i=2/2)"`)
}

// TestBrowserSortsLateEvents checks an event that arrives after a later event of another peer.
func TestBrowserSortsLateEvents(t *testing.T) {
	s, url := serveSite(t)
	b := openTab(t, 1280, 900)
	shown := s.Begin(&record.Run{Suite: "late", Peers: []string{"alice", "bob"}}, "")
	b.open(url + "/")
	const rows = `[...document.querySelectorAll("#event-table tbody tr")].map(r => r.cells[1]?.textContent).join(" ")`
	shown.Follow(record.Change{Event: &record.Event{At: 20 * ms, Event: &eventv1.Event{Node: "alice", Seq: 1}}})
	b.waitFor(rows + ` === "alice"`)
	shown.Follow(record.Change{Event: &record.Event{At: 10 * ms, Event: &eventv1.Event{Node: "bob", Seq: 1}}})
	b.waitFor(rows + ` === "bob alice"`)
	b.quiet(url)
}

// TestBrowserOpensManyFinishedRuns checks that pages of finished runs keep no stream open. Browsers
// open only six per host, so the seventh page would never load.
func TestBrowserOpensManyFinishedRuns(t *testing.T) {
	s, url := serveSite(t)
	s.Expect(true)
	s.Begin(partition(t), "partition").Finish(partition(t), nil)
	for range 7 {
		b := openTab(t, 800, 600)
		b.open(url + "/runs/1/")
		b.waitFor(`document.documentElement.dataset.ready === "yes"`)
	}
}
