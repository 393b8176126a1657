package browser

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report/reporttest"
)

const letters = `[...document.querySelectorAll("#matrix tbody tr")].map(r => [...r.cells].slice(1).map(c => c.textContent).join("")).join(" ")`

func TestBrowserShowsFivePeers(t *testing.T) {
	b := openTab(t, 1280, 900)
	url := pageOf(t, partition(t))
	b.open(url)
	for _, dark := range []bool{false, true} {
		b.scheme(dark)
		b.picture(map[bool]string{false: "five-light", true: "five-dark"}[dark])
	}
	b.scheme(false)
	t.Run("steps are filtered", func(t *testing.T) {
		const visible = `[...document.querySelectorAll("tr.step")].filter(r => !r.hidden).length`
		do(b, chromedp.SendKeys(chromedp.CSS("#step-text"), "LAB "))
		if n := eval[int](b, visible); n != 2 {
			t.Errorf(`%d steps match the text "LAB ", want 2`, n)
		}
		eval[bool](b, `document.querySelector("#step-text").value = "", document.querySelector("#step-status").value = "failed", document.querySelector("#step-status").dispatchEvent(new Event("change"))`)
		if n := eval[int](b, visible); n != 1 {
			t.Errorf(`%d steps match the status "failed", want 1`, n)
		}
		if s := eval[string](b, `document.querySelector("#step-count").textContent`); s != "1 of 9 steps" {
			t.Errorf(`the number of steps is shown as %q, want "1 of 9 steps"`, s)
		}
	})
	t.Run("the slider replays beliefs", func(t *testing.T) {
		if s := eval[string](b, letters); s != atTheViolation {
			t.Errorf("at the failure, beliefs are %s, want %s", s, atTheViolation)
		}
		move := func(value string) string {
			return eval[string](b, `(() => { const s = document.querySelector("#time"); s.value = `+value+`; s.dispatchEvent(new Event("input")); return `+letters+`; })()`)
		}
		if s := move("400"); s != "AAXXX AAXXX XXAAA XXAAA XXAAA" {
			t.Errorf("in the partition, beliefs are %s, want each side to consider the other side lost", s)
		}
		if s := eval[string](b, `document.querySelector("#belief-says").textContent`); !strings.Contains(s, "Views differ about 5") {
			t.Errorf("in the partition, the text about beliefs is %q, want different views about 5 peers", s)
		}
		b.picture("five-partition")
		if s := move("0"); strings.Contains(s, "A") {
			t.Errorf("at first, beliefs are %s, want nobody alive", s)
		}
		b.click("#belief-next")
		if s := eval[string](b, letters); s != "A···· ····· ····· ····· ·····" {
			t.Errorf("after the first change, beliefs are %s, want only alice alive", s)
		}
	})
	t.Run("the diagram zooms and follows a message", func(t *testing.T) { diagramMoves(t, b) })
	b.quiet(url)
}

func diagramMoves(t *testing.T, b *tab) {
	const arrows, window = `document.querySelectorAll("#diagram .arrow").length`, `document.querySelector("#window").textContent`
	b.click("#zoom-all")
	all := eval[int](b, arrows)
	if drops := eval[int](b, `document.querySelectorAll("#diagram .drop").length`); all != 42 || drops != 30 {
		t.Errorf("there are %d arrows and %d drops, want 42 and 30", all, drops)
	}
	if bands := eval[int](b, `document.querySelectorAll("#diagram .band").length`); bands != 5 {
		t.Errorf("there are %d bands, want one for each peer", bands)
	}
	whole := eval[string](b, window)
	b.press("#diagram", "+")
	zoomed := eval[string](b, window)
	b.press("#diagram", "-")
	if zoomed == whole || eval[string](b, window) != whole {
		t.Errorf("keys zoom from %s to %s and back to %s", whole, zoomed, eval[string](b, window))
	}
	eval[bool](b, `document.querySelector("#diagram .hit").dispatchEvent(new MouseEvent("click", {bubbles: true}))`)
	b.frames()
	if n := eval[int](b, arrows); n != 4 {
		t.Errorf("a message that is followed has %d arrows, want 4", n)
	}
	if s := eval[string](b, `document.querySelector("#following").textContent`); !strings.Contains(s, "hello from alice") || !strings.Contains(s, "Delivered to 4 of 4") {
		t.Errorf("the text about the message is %q, want it delivered to 4 of 4", s)
	}
	b.picture("five-follow")
	b.press("#diagram", "\x1b")
	b.click("#zoom-all")
	if n := eval[int](b, arrows); n != all {
		t.Errorf("there are %d arrows after zooming out, want %d", n, all)
	}
	b.click("#message-details summary")
	if n := eval[int](b, `document.querySelectorAll("#message-table tbody tr").length`); n != 18 {
		t.Errorf("the table has %d messages, want 18", n)
	}
	eval[bool](b, `document.querySelector("#spread-what").value = [...document.querySelectorAll("#spread-what option")].find(o => o.text.startsWith("carol lost at 9.4")).value, document.querySelector("#spread-what").dispatchEvent(new Event("change"))`)
	if s := eval[string](b, `document.querySelector("#curve-says").textContent`); !strings.Contains(s, "1.40s after the process ended") {
		t.Errorf(`the text about the loss of carol is %q, want "1.40s after the process ended"`, s)
	}
}

func TestBrowserShowsAHundredPeers(t *testing.T) {
	b := openTab(t, 1400, 900)
	url := pageOf(t, churn(100_000))
	t.Logf("the page was drawn after %s", b.open(url))
	b.picture("hundred-light")
	if s := eval[string](b, folded); !strings.Contains(s, "88 of 100 peers share 1 row") {
		t.Errorf("the text about similar peers is %q, want 88 of 100 in one row", s)
	}
	b.showEverything()
	b.scheme(true)
	b.picture("hundred-dark")
	if s := eval[string](b, `document.querySelector("#folded").textContent`); !strings.Contains(s, "too many to draw each") {
		t.Errorf(`the text about hidden elements is %q, want "too many to draw each"`, s)
	}
	if n := eval[int](b, `document.querySelectorAll("#diagram svg *").length`); n > 5000 {
		t.Errorf("the diagram has %d elements, want at most 5000", n)
	}
	begin := time.Now()
	eval[bool](b, `(() => { const s = document.querySelector("#time"); s.value = 120; s.dispatchEvent(new Event("input")); return true; })()`)
	b.frames()
	t.Logf("the slider moved in %s", time.Since(begin))
	for range 12 {
		b.press("#diagram", "+")
	}
	if n := eval[int](b, `document.querySelectorAll("#diagram .arrow").length`); n == 0 {
		t.Error("there are no arrows after zooming in")
	}
	b.picture("hundred-zoomed")
	b.quiet(url)
}

func TestBrowserNarrowAndPrinted(t *testing.T) {
	b := openTab(t, 390, 800)
	url := pageOf(t, partition(t))
	b.open(url)
	if wide := eval[int](b, `document.documentElement.scrollWidth`); wide > 390 {
		t.Errorf("the page is %d wide on a screen of 390", wide)
	}
	b.picture("narrow")
	b.size(2400, 1000)
	b.frames()
	b.picture("wide")
	call(b, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Media: "print"})
	b.size(800, 1000)
	b.picture("print")
	pdf := do(b, chromedp.PrintToPDF())
	if dir := os.Getenv(picturesEnv); dir != "" {
		if err := os.WriteFile(dir+"/paper.pdf", pdf, 0o600); err != nil {
			t.Error(err)
		}
	}
	b.quiet(url)
}

func TestBrowserHostileTexts(t *testing.T) {
	b := openTab(t, 1280, 900)
	url := pageOf(t, reporttest.HostileRun())
	b.open(url)
	eval[bool](b, `document.querySelectorAll("details").forEach(d => { d.open = true; }), true`)
	eval[bool](b, `(() => { for (const o of document.querySelectorAll("#spread-what option")) { const s = document.querySelector("#spread-what"); s.value = o.value; s.dispatchEvent(new Event("change")); } return true; })()`)
	eval[bool](b, `document.querySelectorAll("#diagram .origin, #diagram .ring, #diagram .hit").forEach(e => e.dispatchEvent(new MouseEvent("click"))), true`)
	const everyState = `[...document.querySelectorAll("#state-subject option")].map(o => {
		o.parentNode.value = o.value;
		o.parentNode.dispatchEvent(new Event("change"));
		return document.querySelector("#states").textContent;
	}).join("")`
	b.click("#zoom-all")
	b.press("#time", kb.End)
	if !strings.Contains(eval[string](b, everyState), reporttest.Hostile[0]) {
		t.Errorf("no state shows the text %q", reporttest.Hostile[0])
	}
	b.frames()
	if title := eval[string](b, `document.title`); strings.Contains(title, "owned") && !strings.HasPrefix(title, "✗") {
		t.Errorf("a script in a hostile text changed the title to %q", title)
	}
	if n := eval[int](b, `document.querySelectorAll("img, iframe, object, script:not(#data)").length`); n != 1 {
		t.Errorf("there are %d elements that load or run something, want the page's script", n)
	}
	if n := eval[int](b, `[...document.querySelectorAll("*")].filter(e => e.getAttributeNames().some(a => a.startsWith("on"))).length`); n != 0 {
		t.Errorf("%d elements have event handlers, want none", n)
	}
	b.picture("hostile")
	b.quiet(url)
}

func TestBrowserOfNothing(t *testing.T) {
	b := openTab(t, 1000, 700)
	url := pageOf(t, &record.Run{Suite: "nothing at all"})
	b.open(url)
	b.picture("empty")
	b.quiet(url)
}

func TestBrowserFollowsARun(t *testing.T) {
	s, url := serveSite(t)
	b := openTab(t, 1280, 900)
	whole := partition(t)
	header := *whole
	header.Steps, header.Lives, header.Events, header.Duration, header.Invariants, header.Problems = nil, nil, nil, 0, nil, nil
	l := s.Begin(&header, "")
	b.open(url + "/")
	for i, e := range whole.Events {
		l.Follow(record.Change{Event: &e})
		if i == len(whole.Events)/2 {
			l.Follow(record.Change{Step: &record.Step{Line: 11, Text: "all init", Section: "one", Status: record.Running}})
		}
	}
	l.Follow(record.Change{Step: &record.Step{Line: 11, Text: "all init", Section: "one", Status: record.Passed, Duration: ms}})
	do(b, chromedp.Poll[bool](`document.querySelectorAll("#diagram .drop").length === 30 && document.querySelectorAll("tr.step .passed, tr.step td.passed").length === 1`))
	l.Follow(record.Change{Life: &whole.Lives[2]})
	do(b, chromedp.Poll[bool](`document.querySelectorAll("#diagram .mark-killed").length === 1`))
	do(b, chromedp.Poll[bool](`document.querySelectorAll("#diagram .band.cut").length === 5`))
	b.waitFor(`[...document.querySelectorAll("#spread-what option")].some(o => o.text.startsWith("carol lost at 9.4"))`)
	b.picture("live")
	if s := eval[string](b, `document.querySelector("#state").textContent`); s != "live" {
		t.Errorf(`the state of the run is %q, want "live"`, s)
	}
	l.Finish(whole, nil)
	b.waitFor(`document.querySelector("#verdict").textContent === "✗ failed" && document.documentElement.dataset.ready === "yes"`)
	if s := eval[string](b, letters); s != atTheViolation {
		t.Errorf("at the failure, beliefs are %s, want %s", s, atTheViolation)
	}
	s.Begin(&record.Run{Suite: "another run", Peers: []string{"zoe"}}, "")
	b.waitFor(`document.querySelector("h1").textContent === "another run"`)
	b.quiet(url)
}

// BenchmarkBrowser measures how long the browser takes to show a page with 100 peers and 100,000
// events.
func BenchmarkBrowser(b *testing.B) {
	url := pageOf(b, churn(100_000))
	page := openTab(b, 1400, 900)
	for b.Loop() {
		page.open(url)
	}
}
