package browser

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// texts returns the texts of the visible elements that match a selector. A row has "|" between its cells.
func (b *tab) texts(selector string) []string {
	b.t.Helper()
	b.frames()
	return eval[[]string](b, fmt.Sprintf(`[...document.querySelectorAll(%q)].filter(e => !e.closest("[hidden]"))
		.map(e => (e.cells ? [...e.cells].map(c => c.innerText).join(" | ") : e.textContent).replace(/\s+/g, " ").trim())`, selector))
}

// shows fails the test unless the visible elements that match a selector have these texts.
func (b *tab) shows(selector string, want ...string) {
	b.t.Helper()
	if d := cmp.Diff(append([]string{}, want...), b.texts(selector)); d != "" {
		b.t.Errorf("%s (-want +got):\n%s", selector, d)
	}
}

// brokenRing returns a run of 30 s in which bob is killed at 4 s, and alice points to him at 5 s. Each answer
// has a clock. The caller adds the failure.
func brokenRing() *generator {
	g := newGenerator(1, "ring", 3)
	r := g.Run
	next := map[string]string{"alice": "carol", "bob": "carol", "carol": "alice"}
	for i, name := range r.Peers {
		g.Joined(time.Duration(i+1)*10*ms, name, r.Peers[:i])
		r.Lives = append(r.Lives, record.Life{Peer: name, To: 30 * time.Second, End: "end"})
		r.Readings = append(r.Readings, record.Reading{Subject: "metric keys", Peer: name, At: time.Second, Value: "0"})
	}
	r.Readings = append(r.Readings, record.Reading{Subject: "metric keys", Peer: "carol", At: 3 * time.Second, Value: "7"})
	r.Watches = []record.Watch{{Subject: "metric keys", From: time.Second, To: 3 * time.Second}, {Subject: "ring state", To: 30 * time.Second}}
	r.Lives[1].To, r.Lives[1].End = 4*time.Second, "kill"
	g.Lost(4500*ms, "bob", []string{"alice", "carol"})
	g.Log(4400*ms, "alice", "info", "Suspect bob has failed component=membership node=alice")
	g.Log(4900*ms, "alice", "info", "stabilizing component=ring node=alice")
	g.Emit(5*time.Second, "alice", &eventv1.Event{What: &eventv1.Event_Custom{Custom: &eventv1.Custom{
		App: "ring", Kind: "stabilize", Fields: map[string]string{"next": "bob"},
	}}})
	for at := time.Second; at < 30*time.Second; at += 100 * ms {
		if at == 5*time.Second {
			next["alice"] = "bob"
		}
		for _, name := range r.Peers {
			value := fmt.Sprintf(`{"next":[%q],"id":18446744073709551615,"clock":%d}`, next[name], at/ms)
			if name != "bob" || at < 4*time.Second {
				r.Readings = append(r.Readings, record.Reading{Subject: "ring state", Peer: name, At: at, Value: value})
			} else if at == 4*time.Second {
				r.Readings = append(r.Readings, record.Reading{Subject: "ring state", Peer: name, At: at, Lack: "it was killed"})
			}
		}
	}
	return g
}

// violatedRing returns brokenRing with an invariant that fails at 5 s.
func violatedRing() *record.Run {
	g := brokenRing()
	g.Run.Invariants = []record.Invariant{{
		Text: "invariant all satisfy one-ring", Start: 5 * time.Second, Violations: []record.Violation{{Message: "there is no ring"}},
		Explanation: record.Explanation{Moment: 5 * time.Second, Evidence: &record.Evidence{Subject: "ring state", Peers: []string{"alice"}}},
	}}
	return g.Finish(30 * time.Second)
}

func TestBrowserShowsStates(t *testing.T) {
	b := openTab(t, 1280, 900)
	url := pageOf(t, violatedRing())
	b.open(url)
	b.picture("state")
	b.shows("#state-table tr",
		"Peer | next | id | clock changes all the time",
		`alice | ["bob"] since 5.000 s, was ["carol"] | 18446744073709551615 first read at 1.000 s | 5000`,
		"bob | down, killed since 4.000 s",
		`carol | ["alice"] first read at 1.000 s | 18446744073709551615 first read at 1.000 s | 5000`)
	b.shows("#state-table .newest mark", `"bob"`)
	b.shows("#state-story tr:nth-child(n+4)",
		"4.000 s | kill bob", `5.000 s | alice | next ["carol"] → ["bob"]`, "5.000 s | ✗ failure", "5.000 s | the moment shown")
	b.shows("#diagram .of-event", "stabilize next=bob")

	b.click("#state-back") // skips the readings in which only the clock differs
	b.shows("#moment-time", "4.000 s")
	b.click("#state-back")
	b.shows("#moment-time", "1.000 s")
	b.shows("#state-table td:nth-child(2) .json", `["carol"]`, `["carol"]`, `["alice"]`)
	b.click("#state-next")
	b.click("#state-next")
	b.shows("#moment-time", "5.000 s")
	b.shows("#state-next:disabled", "Next change")

	b.shows("#state-unread")
	eval[bool](b, `(s => (s.value = "0", s.dispatchEvent(new Event("change"))))(document.querySelector("#state-subject"))`)
	b.shows("#state-table tr", "Peer | metric keys", "alice | 0 first read at 1.000 s", "bob | down, killed since 4.000 s", "carol | 7 since 3.000 s, was 0")
	b.shows("#state-unread", "No rule has read this since 3.000 s, so the answers may have changed.")
	b.click("#invariants button.answers")
	b.shows("#state-subject :checked", "ring state")

	b.size(390, 800)
	b.frames()
	if wide := eval[int](b, `document.documentElement.scrollWidth`); wide > 390 {
		t.Errorf("the page is %d wide on a screen of 390", wide)
	}
	b.quiet(url)
}

func TestBrowserExplainsFailureFirst(t *testing.T) {
	r := violatedRing()
	r.Steps = []record.Step{{Line: 4, Text: "lab chaos for 30s", Status: record.Passed, Duration: 30 * time.Second}}
	r.Invariants[0].Peers, r.Reproduce = []string{"alice"}, []string{"to repeat this run: peerlab run ring.lab"}
	b := openTab(t, 1280, 900)
	url := pageOf(t, r)
	b.open(url)
	b.shows("main > section:nth-of-type(-n+4) h2",
		"alice: there is no ring", "Timeline", "Reproduce the failure", "State of each peer at 5.000 s")
	b.shows("#moment-step", "✗ failure during line 4: lab chaos for 30s")
	b.click("#state-back")
	b.shows("#moment-step", "line 4: lab chaos for 30s")
	b.quiet(url)
}

func TestBrowserShowsLargeAnswers(t *testing.T) {
	g := newGenerator(1, "large", 2)
	const answer = `{"a":1,"b":2,"c":3,"d":4,"e":5,"f":6,"raft":{"leader":"alice","term":%d,"voters":["alice","bob"],"log":{"first":1}}}`
	g.Run.Readings = []record.Reading{
		{Subject: "status", Peer: "alice", At: ms, Value: fmt.Sprintf(answer, 1)},
		{Subject: "status", Peer: "alice", At: 2 * ms, Value: fmt.Sprintf(answer, 2)},
		{Subject: "status", Peer: "bob", At: ms, Lack: "connection refused"},
	}
	b := openTab(t, 1280, 900)
	b.open(pageOf(t, g.Finish(time.Second)))
	b.picture("state-large")
	b.shows("#state-table thead tr, #state-table tbody tr:first-child", "Field | alice | bob", "a | 1 first read at 0.001 s | connection refused since 0.001 s")
	b.shows("#state-table .newest .since", "since 0.002 s, raft.term was 1")
	want := "{\n  \"leader\": \"alice\",\n  \"term\": 2,\n  \"voters\": [\"alice\", \"bob\"],\n  \"log\": {\"first\": 1}\n}"
	if got := eval[string](b, `document.querySelector(".newest .json").textContent`); got != want {
		t.Errorf("the value is shown as\n%s\nwant\n%s", got, want)
	}
}

func TestBrowserOpensAtTheLastChange(t *testing.T) {
	g := brokenRing()
	g.Run.Readings = slices.DeleteFunc(g.Run.Readings, func(r record.Reading) bool { return r.At < 20*time.Second })
	s := g.Step(7, "", "retry alice within 10s ring check", 20*time.Second, 10*time.Second)
	s.Kind, s.Status, s.Err = record.RetryStep, record.Failed, "timed out after 10s"
	s.LastChange = &record.Part{At: new(5 * time.Second), Text: "alice changed its answer"}
	for at := 20 * time.Second; at < 30*time.Second; at += 100 * ms {
		g.Run.Operations = append(g.Run.Operations, record.Operation{Peer: "alice", Line: "ring check", Start: at, End: at + ms, Err: "no ring"})
		g.Emit(at, "alice", &eventv1.Event{What: &eventv1.Event_Command{Command: &eventv1.Command{Line: "ring check", Error: "no ring"}}})
	}
	b := openTab(t, 1280, 900)
	url := pageOf(t, g.Finish(30*time.Second))
	b.open(url)
	b.picture("last-change")
	b.shows("#moment-time, #window", "5.000 s", "1.000 s to 5.900 s")
	b.shows(".first .last-change", "Last change, at 5.000 s: alice changed its answer")
	b.shows("#state-unread", "No rule had read this yet. These are the first answers, from 20.000 s on.")
	b.shows("#state-table td:nth-child(2) .json", `["bob"]`, `["alice"]`)
	b.shows("#state-story tr:nth-child(-n+2)", "4.000 s | kill bob", "5.000 s | alice | stabilize next=bob")
	b.shows("#event-table b", "and 99 more times, until 29.900 s")
	b.click("#zoom-all")
	b.shows("#diagram .op title", "alice: ring check (100 times) ✗ no ring 20.000 s, took 9.90s")
	b.quiet(url)
}

func TestBrowserShowsEventsBetweenTwoRules(t *testing.T) {
	g := newGenerator(1, "two rules", 2)
	r := g.Run
	r.Lives = []record.Life{{Peer: "alice", To: 30 * time.Second, End: "end"}, {Peer: "bob", To: time.Second, End: "kill"}}
	r.Watches = []record.Watch{{Subject: "next", To: time.Second}, {Subject: "next", From: 20 * time.Second, To: 30 * time.Second}}
	r.Readings = []record.Reading{
		{Subject: "next", Peer: "alice", At: time.Second, Value: `"bob"`},
		{Subject: "next", Peer: "alice", At: 20 * time.Second, Value: `""`, Unread: 19 * time.Second},
	}
	g.Emit(5*time.Second, "alice", &eventv1.Event{What: &eventv1.Event_Custom{Custom: &eventv1.Custom{App: "ring", Kind: "flush"}}})
	b := openTab(t, 1280, 900)
	b.open(pageOf(t, g.Finish(30*time.Second)) + "#at=25")
	b.shows("#state-story tr:nth-child(-n+4)", `1.000 s | alice | "bob"`, "1.000 s | kill bob", "5.000 s | alice | flush",
		`20.000 s | alice | "bob" → "" or earlier, while no rule was reading`)
}

func TestBrowserOpensAtTheAnswersThatFailed(t *testing.T) {
	g := newGenerator(1, "two rules", 2)
	r := g.Run
	r.Watches = []record.Watch{{Subject: "next", To: time.Second}, {Subject: "next", From: 20 * time.Second, To: 30 * time.Second}}
	r.Readings = []record.Reading{
		{Subject: "next", Peer: "alice", At: time.Second, Value: `"bob"`},
		{Subject: "next", Peer: "bob", At: time.Second, Value: `"alice"`},
		{Subject: "next", Peer: "alice", At: 20 * time.Second, Value: `""`, Unread: 19 * time.Second},
	}
	s := g.Step(7, "", "expect all within 10s satisfy ring", 20*time.Second, 10*time.Second)
	s.Status, s.Err, s.Moment = record.Failed, "timed out after 10s", 30*time.Second
	s.Evidence, s.LastChange = &record.Evidence{Subject: "next"}, &record.Part{At: new(5 * time.Second), Text: "alice logged flush"}
	b := openTab(t, 1280, 900)
	url := pageOf(t, g.Finish(30*time.Second))
	b.open(url)
	b.shows("#moment-time", "5.000 s")
	b.shows("#state-table tbody tr", `alice | "" read at 20.000 s, was "bob"`, `bob | "alice" first read at 1.000 s`)
	b.shows("#state-table .newest .json", `""`)
	b.shows("#state-unread", "No rule has read this since 1.000 s. These are the answers at the failure.")

	b.click("#state-back")
	b.shows("#state-table .json", `"bob"`, `"alice"`)
	b.quiet(url)
}

func TestBrowserFoldsGossip(t *testing.T) {
	const parts = "#beliefs-h, #spread-h, #own-gossip-h, .log-line span"
	r := violatedRing()
	b := openTab(t, 1280, 900)
	b.open(pageOf(t, r))
	b.shows(parts, "info stabilizing component=ring node=alice", "peerlab’s own gossip")
	b.shows("#event-table td:nth-child(4)", "ring/stabilize")
	b.click("#own-gossip input")
	unfolded := b.texts(parts)
	if len(unfolded) != 5 || len(b.texts("#event-table tbody tr")) < 10 {
		t.Errorf("after a click, the page shows %q, want two lines, three titles, and the events of members", unfolded)
	}
	r.Invariants[0].AboutMembers = true
	b.open(pageOf(t, r))
	b.shows(parts, unfolded[:len(unfolded)-1]...)
}

func TestBrowserFollowsStates(t *testing.T) {
	s, url := serveSite(t)
	whole := violatedRing()
	l := s.Begin(&record.Run{Suite: "ring", Peers: whole.Peers}, "")
	b := openTab(t, 1280, 900)
	b.open(url + "/")
	for _, r := range whole.Readings {
		if r.Subject == "ring state" && r.Peer != "bob" {
			l.Follow(record.Change{Reading: &r})
		}
	}
	b.waitFor(`document.querySelector("#state-table tbody tr:last-child .restless")?.textContent === "29900"`)
	b.shows("#state-story tr:nth-child(n+3)", `5.000 s | alice | next ["carol"] → ["bob"]`, "29.900 s | the moment shown")
	b.quiet(url)
}

func TestBrowserSaysWhichReadingsAreLeftOut(t *testing.T) {
	g := newGenerator(1, "many", 100)
	for i := range 40_000 { // each peer changes every 2 s
		value := fmt.Sprintf(`{"next":"p%d"}`, 1+(i+i/100)%100)
		g.Run.Readings = append(g.Run.Readings, record.Reading{Subject: "ring", Peer: g.Run.Peers[i%100], At: time.Duration(i) * 20 * ms, Value: value})
	}
	b := openTab(t, 1280, 900)
	url := pageOf(t, g.Finish(800*time.Second))
	t.Logf("the page was drawn after %s", b.open(url+"#at=100"))
	b.picture("state-many")
	b.shows("#state-table tbody tr:first-child, #state-table > button", "p1 | left out: the page has no room for this reading", "76 more peers")
	if said := b.texts("#left-out"); len(said) != 1 || !strings.Contains(said[0], " readings;") {
		t.Errorf("the page says %q, want that it has no room for some readings", said)
	}
	b.quiet(url)
}

func TestBrowserShowsTextsByLine(t *testing.T) {
	g := newGenerator(1, "text", 1)
	for i, role := range []string{"slave", "slave", "slave", "master", "master", "master", "master", "master"} {
		value := fmt.Sprintf(`"time:%d\r\nrole:%s\r\ndir:\"c:\\new\""`, i, role)
		g.Run.Readings = append(g.Run.Readings, record.Reading{Subject: "info", Peer: "alice", At: time.Duration(i+1) * ms, Value: value})
	}
	b := openTab(t, 1280, 900)
	b.open(pageOf(t, g.Finish(time.Second)))
	b.shows("#state-table .since", `since 0.004 s, role was "slave"`)
	b.shows("#state-story .newest", `0.004 s | alice | role "slave" → "master"`)
	want := "time:7\nrole:master\ndir:\"c:\\new\""
	if got := eval[string](b, `document.querySelector(".json").textContent`); got != want {
		t.Errorf("the value is shown as\n%s\nwant\n%s", got, want)
	}
}
