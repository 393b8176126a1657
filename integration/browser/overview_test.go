package browser

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// quietRun returns a run of forty peers. Two are killed half a minute apart, and a partition
// separates four others. Two of those four fail.
func quietRun() *record.Run {
	g := newGenerator(5, "quiet", 40)
	all := g.Run.Peers
	g.Step(3, "", "all init", 0, 500*ms)
	for _, name := range all {
		g.Joined(100*ms, name, nil)
		g.Run.Lives = append(g.Run.Lives, record.Life{Peer: name, To: 40 * time.Second, End: "end"})
	}
	for i, name := range []string{"p7", "p8"} {
		at := time.Duration(1+i*30) * time.Second
		g.Step(5+i, "", "lab kill "+name, at, ms)
		life := &g.Run.Lives[6+i]
		life.To, life.End = at, "kill"
		g.Lost(at+time.Second, name, without(all, "p7", name))
	}
	const rule = "partition p1 p2 | p5 p6 as lab1"
	for _, name := range without(all, "p7", "p8") { // every live peer receives the rule
		g.Emit(35*time.Second, name, &eventv1.Event{What: &eventv1.Event_Fault{Fault: &eventv1.Fault{Rule: rule, Active: true}}})
	}
	g.Message(36*time.Second, "p1", "hello?", []string{"p2", "p20", "p30"}, []string{"p5"})
	s := g.Step(9, "", "expect p1,p5 within 2s event message", 36*time.Second, 2*time.Second)
	s.Status, s.Err, s.Peers = record.Failed, "timed out after 2s", []string{"p1", "p5"}
	return g.Finish(40 * time.Second)
}

// TestBrowserOverview checks the combined rows and hidden idle periods of a large run, and then the
// complete page.
func TestBrowserOverview(t *testing.T) {
	b := openTab(t, 1280, 900)
	url := pageOf(t, quietRun())
	b.open(url)
	b.click("#zoom-all")
	const names = `[...document.querySelectorAll("#diagram svg > text[text-anchor=end]")].slice(0, -1).map(t => t.firstChild.textContent)`
	rows := func(what string, want ...string) {
		t.Helper()
		if d := cmp.Diff(want, eval[[]string](b, names)); d != "" {
			t.Errorf("%s (-want +got):\n%s", what, d)
		}
	}
	rows("the overview", "p1", "p5", "p2", "p6", "p7", "p8", "p3 + 33 alike")
	if n := eval[int](b, `document.querySelectorAll("#diagram .band").length`); n != 4 {
		t.Errorf("%d lanes show a partition of four peers", n)
	}
	if s := eval[string](b, folded); !strings.Contains(s, "The peers of the failure come first. 34 of 40 peers share 1 row") ||
		!strings.Contains(s, "Quiet time is folded where the picture is hatched: 28.") {
		t.Errorf("the text about folded parts is %q", s)
	}
	const folds = `[...document.querySelectorAll("#diagram .fold title")].map(t => t.textContent).join()`
	if s := eval[string](b, folds); s != "28.6s of quiet time, folded: 2.273 s to 30.833 s" {
		t.Errorf("the folds are %q", s)
	}
	b.picture("overview-light")
	eval[bool](b, `document.querySelector("#diagram .shared").dispatchEvent(new MouseEvent("click", {bubbles: true}))`)
	b.frames()
	if n := len(eval[[]string](b, names)); n != 40 {
		t.Errorf("there are %d rows after a click on the shared row, want 40", n)
	}
	b.showEverything()
	rows("everything", quietRun().Peers...)
	if s := eval[string](b, folds+`+`+folded); s != "" {
		t.Errorf("without folds, the page says %q", s)
	}
	b.quiet(url)
}
