package browser

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

const markup = `<img src=x onerror="document.title='owned'"> (a+b)`

// Log adds a log line of a peer.
func (g *generator) Log(at time.Duration, node, level, text string) {
	g.Emit(at, node, &eventv1.Event{What: &eventv1.Event_LogLine{LogLine: &eventv1.LogLine{Level: level, Text: text}}})
}

// loaded returns a run of 10 s with a workload and logs. A partition cuts off the first peer from 3 s to 5 s.
func loaded(peers, lines, operations int) *record.Run {
	const length = 10 * time.Second
	g := newGenerator(7, "loaded", peers)
	r, first := g.Run, g.Run.Peers[0]
	for _, name := range r.Peers {
		r.Lives = append(r.Lives, record.Life{Peer: name, To: length, End: "end"})
		for i := range lines {
			g.Log(length*time.Duration(i)/time.Duration(lines), name, "info", fmt.Sprintf("applied entry index=%d term=2", i))
		}
	}
	g.Log(3050*ms, first, "warn", "lost the leader: no heartbeat for 50ms, starting an election")
	g.Log(4050*ms, r.Peers[1], "error", markup)
	for at, active := range map[time.Duration]bool{3 * time.Second: true, 5 * time.Second: false} {
		g.Emit(at, first, &eventv1.Event{What: &eventv1.Event_Fault{Fault: &eventv1.Fault{
			Rule: "partition " + first + " | *", Active: active, Kind: "partition",
			Sides: []*eventv1.Side{{Names: []string{first}}, {Names: []string{"*"}}},
		}}})
	}
	for i := range operations {
		o := record.Operation{Peer: r.Peers[i%peers], Line: "get x", Workload: 4}
		o.Start = 9 * time.Second * time.Duration(i) / time.Duration(operations)
		o.End = o.Start + 2*ms + time.Duration(g.rng.ExpFloat64()*float64(3*ms))
		switch cut := o.Peer == first && o.Start >= 3*time.Second && o.Start < 5*time.Second; {
		case cut && o.Start < 4*time.Second:
			o.End, o.Err = o.Start+500*ms, markup
		case cut:
			o.End = 0
		}
		r.Operations = append(r.Operations, o)
	}
	r.Operations = append(r.Operations, record.Operation{Peer: first, Line: "init", End: ms})
	r.Steps = []record.Step{{Line: 4, Text: "workload register for 9s", Status: record.Passed, Duration: 9 * time.Second}}
	return g.Finish(length)
}

// aroundMoment has, for each column of the logs, the lines just before and after the moment.
const aroundMoment = `[...document.querySelectorAll(".log-column")].map(c => [".log-earlier", ".log-later"]
	.map(side => c.querySelector(side + " .log-line span")?.textContent ?? "-").join(" | ")).join("\n")`

func TestBrowserShowsLogsAndLatency(t *testing.T) {
	b := openTab(t, 1280, 900)
	url := pageOf(t, loaded(3, 100, 900))
	b.open(url + "#at=3.06")
	shows := func(js, want string) {
		t.Helper()
		b.frames()
		if got := eval[string](b, js); !strings.HasPrefix(got, want) {
			t.Errorf("%s is %q, want it to begin with %q", js, got, want)
		}
	}
	shows(aroundMoment, "warn lost the leader: no heartbeat for 50ms, starting an election | info applied entry index=31 term=2\n"+
		"info applied entry index=30 term=2 | info applied entry index=31 term=2\n")
	b.picture("panels")
	shows(`document.querySelector(".log-more").click(), document.querySelector(".log-earlier").lastChild.textContent`, "0.000 s")

	do(b, chromedp.SendKeys(chromedp.CSS("#log-text"), "(A+B"))
	shows(aroundMoment, "- | error "+markup)
	b.click("#log-next")
	shows(momentTime, "4.050 s")
	shows(aroundMoment, "error "+markup+" | -")
	shows(`document.querySelector("#logs mark").textContent + document.querySelectorAll("img").length`, "(a+b0")

	shows(`document.querySelector(".latency-says").textContent`, "900 operations · 67 failed or got no answer")
	shows(`document.querySelector("#latency .picture .latency-fault").textContent`, "partition alice | *: 3.000 s to 5.000 s")
	eval[bool](b, `(() => {
		const band = document.querySelector("#latency .picture .latency-fault"), box = band.getBoundingClientRect();
		return band.dispatchEvent(new MouseEvent("click", {bubbles: true, clientX: box.left + box.width / 8, clientY: box.top}));
	})()`)
	shows(momentTime, "3.2")
	b.quiet(url)
}

func TestBrowserShowsLogsOfFiftyPeers(t *testing.T) {
	b := openTab(t, 1280, 900)
	url := pageOf(t, loaded(50, 1000, 10_000))
	b.open(url)
	if n := eval[int](b, `document.querySelectorAll(".log-column").length`); n != 50 {
		t.Errorf("there are %d columns, want 50", n)
	}
	if n := eval[int](b, `document.querySelectorAll("#logs *, #latency *").length`); n > 15_000 {
		t.Errorf("the logs and the chart have %d elements, want at most 15000", n)
	}
	if s := eval[string](b, `document.querySelector("#log-left:not([hidden])").textContent`); !strings.Contains(s, "no room for") {
		t.Errorf("the note about missing lines is %q", s)
	}
	b.scheme(true)
	b.picture("panels-fifty")
	b.quiet(url)
}

func TestBrowserHidesEmptyPanels(t *testing.T) {
	b := openTab(t, 1000, 700)
	b.open(pageOf(t, &record.Run{Peers: []string{"alice"}, Operations: []record.Operation{{Peer: "alice", Line: "init", End: ms}}}))
	const shown = `[...document.querySelectorAll("#logs, #logs-link, #latency, #latency-link")].filter(e => e.checkVisibility()).length`
	if n := eval[int](b, shown); n != 0 {
		t.Errorf("%d parts for logs and workloads are visible in a run without them", n)
	}
}
