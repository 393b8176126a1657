package browser

import (
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"

	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

const (
	momentTime  = `document.querySelector("#moment-time").textContent`
	currentStep = `document.querySelector("tr.step[aria-current] code")?.textContent ?? ""`
	beliefsSay  = `document.querySelector("#belief-says").textContent`
	// atTheViolation are the beliefs at the first failure of the run "partition".
	atTheViolation = "AAXSS AASSS XSAAA SSAAA XSAAA"
)

// TestBrowserLinksStepsTimelineAndBeliefs selects a moment in each part of the page, and checks
// that the other parts show the same moment.
func TestBrowserLinksStepsTimelineAndBeliefs(t *testing.T) {
	b := openTab(t, 1280, 900)
	url := pageOf(t, partition(t))
	b.open(url)
	shows := func(how, at, step, beliefs, hash string) {
		t.Helper()
		b.frames()
		if got := eval[string](b, momentTime); got != at {
			t.Errorf("%s: the page shows %s, want %s", how, got, at)
		}
		if got := eval[string](b, currentStep); got != step {
			t.Errorf("%s: the marked step is %q, want %q", how, got, step)
		}
		if got := eval[string](b, beliefsSay); !strings.HasPrefix(got, "At "+at) {
			t.Errorf("%s: the text about beliefs is %q, want the beliefs at %s", how, got, at)
		}
		if got := eval[string](b, letters); got != beliefs {
			t.Errorf("%s: beliefs are %s, want %s", how, got, beliefs)
		}
		if got := eval[string](b, `document.querySelector("#diagram .cursor title").textContent`); got != "the moment shown: "+at {
			t.Errorf("%s: the timeline shows %q, want %s", how, got, at)
		}
		b.waitFor(`location.hash === "` + hash + `"`)
	}
	const together, apart = "AAAAA AAAAA AAAAA AAAAA AAAAA", "AAXXX AAXXX XXAAA XXAAA XXAAA"
	shows("at first", "2.900 s", "expect  alice,bob within 20s members alive = 2", atTheViolation, "")
	b.click("#zoom-all")
	b.click("tr.step:nth-child(3) code")
	shows("a click on a row", "0.550 s", "expect  all within 10s members alive = 5", together, "#step=2")
	b.press("tr.step[aria-current] .step-button", kb.ArrowDown)
	b.press("tr.step[aria-current] .step-button", kb.ArrowDown)
	shows("the arrow key", "3.104 s", "expect  alice,bob within 20s members alive = 2", apart, "#step=4")
	b.click("#step-next")
	shows("the next step", "5.400 s", `alice   msg "left side"`, apart, "#step=5")
	eval[bool](b, `document.querySelector("#diagram .step-failed").dispatchEvent(new MouseEvent("click", {bubbles: true}))`)
	shows("a click on a step in the timeline", "10.000 s", "expect  all within 1s members alive = 5", "AAXAA AAXAA ····· AAXAA AAXAA", "#step=8")
	b.open(url + "#step=2")
	shows("a URL with a step", "0.550 s", "expect  all within 10s members alive = 5", together, "#step=2")
	eval[bool](b, `location.hash = "#at=5.9", true`)
	shows("a URL with a time", "5.900 s", "", apart, "#at=5.9")
	b.follow(".first a")
	b.waitFor(momentTime + ` === "2.900 s"`)
	b.quiet(url)
}

// TestBrowserClickOnTimeline clicks on the middle of a lane.
func TestBrowserClickOnTimeline(t *testing.T) {
	b := openTab(t, 1280, 900)
	b.open(pageOf(t, partition(t)))
	b.click("#fold") // so that time is to scale
	b.click("#zoom-all")
	eval[bool](b, `(() => {
		const box = document.querySelector("#diagram"), lane = document.querySelector("#diagram .lane").getBoundingClientRect();
		return box.dispatchEvent(new MouseEvent("click", {bubbles: true, clientX: (lane.left + lane.right) / 2, clientY: lane.top}));
	})()`)
	b.frames()
	if got := eval[string](b, momentTime); !strings.HasPrefix(got, "6.0") { // alice ran for 12 s
		t.Errorf("the page shows %s, want the middle of the run", got)
	}
}

// TestBrowserShowsHowPeersEnded checks the marks of peers that were killed, crashed or ended
// normally.
func TestBrowserShowsHowPeersEnded(t *testing.T) {
	g := newGenerator(2, "ends", 5)
	for i, end := range []string{"kill", "died", "stop", "end", "__proto__"} {
		g.Run.Lives = append(g.Run.Lives, record.Life{Peer: g.Run.Peers[i], To: time.Duration(i+1) * time.Second, End: end})
	}
	b := openTab(t, 1000, 700)
	url := pageOf(t, g.Finish(6*time.Second))
	b.open(url)
	const titles = `[...document.querySelectorAll("#diagram g > title")].map(t => t.textContent).join(", ")`
	if got, want := eval[string](b, titles), "1.000 s alice: killed by the suite (kill), 2.000 s bob: crashed (died), "+
		"3.000 s carol: ended normally (stop), 4.000 s dave: ended normally (end), 5.000 s erin: crashed (__proto__)"; got != want {
		t.Errorf("the ends are %s, want %s", got, want)
	}
	for class, want := range map[string]int{"killed": 1, "crashed": 2, "ended": 2} {
		if n := eval[int](b, `document.querySelectorAll("#diagram .mark-`+class+`").length`); n != want {
			t.Errorf("%d peers are marked as %s, want %d", n, class, want)
		}
		if n := eval[int](b, `document.querySelectorAll("#diagram-legend .mark-`+class+`").length`); n != 1 {
			t.Errorf("the legend explains %s %d times, want once", class, n)
		}
	}
	b.picture("ends")
	b.quiet(url)
}

// TestBrowserShowsShortDisagreement checks a disagreement that is shorter than a pixel of the
// strip.
func TestBrowserShowsShortDisagreement(t *testing.T) {
	g := newGenerator(4, "short", 2)
	for _, name := range g.Run.Peers {
		for _, other := range g.Run.Peers {
			g.Emit(0, name, &eventv1.Event{What: &eventv1.Event_Joined{Joined: member(other)}})
		}
	}
	for _, at := range []time.Duration{30 * time.Second, 54 * time.Second} {
		g.Emit(at, "alice", &eventv1.Event{What: &eventv1.Event_Suspected{Suspected: member("bob")}})
		g.Emit(at+ms, "alice", &eventv1.Event{What: &eventv1.Event_Recovered{Recovered: member("bob")}})
	}
	b := openTab(t, 1000, 700)
	b.open(pageOf(t, g.Finish(time.Minute)))
	// disagree reports whether the strip shows a disagreement at each of four positions.
	const disagree = `(() => {
		const path = document.querySelector("#belief-strip .split"), box = path.ownerSVGElement.getBoundingClientRect();
		const high = (part) => [...Array(9)].some((_, i) => path.isPointInFill(new DOMPoint(Math.round(4 + part * (box.width - 9)) + i / 4 - 0.5, 25)));
		return [0.25, 0.5, 0.75, 0.99].map(high).join();
	})()`
	if got := eval[string](b, disagree); got != "false,true,false,false" {
		t.Errorf("got %s for disagreement at 25%%, 50%%, 75%% and 99%% of the strip, want false,true,false,false", got)
	}
}
