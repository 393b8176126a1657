package browser

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"

	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
)

// overlay returns a run with a spread that misses every tenth delivery, and two graphs. The first is a
// ring. In the second, the last peers have lost contact, and the very last is down.
func overlay(peers int) *record.Run {
	g := newGenerator(1, "overlay", peers)
	var delays, reached, hops []record.Sample
	for key := range 10 {
		for i, peer := range g.Run.Peers {
			hop := 1 + g.rng.IntN(3) + g.rng.IntN(3)
			delay := record.Number(time.Duration(hop)*20*ms) * record.Number(math.Exp(g.rng.NormFloat64()/4))
			if (i+key)%10 == 0 {
				delay = record.Never
			}
			delays = append(delays, record.Sample{Peer: peer, Key: fmt.Sprint("m", key), Value: delay})
			hops = append(hops, record.Sample{Peer: peer, Value: record.Number(hop)})
		}
		reached = append(reached, record.Sample{Value: 0.9})
	}
	spread := measure.New("spread", record.Nanoseconds, delays)
	spread.Window, spread.Warnings = 5*time.Second, []record.Warning{{Text: "omitted 2 of 12 keys"}}
	g.Run.Measures = []record.Measure{
		spread, measure.New("spread.reached", record.Share, reached), measure.New("spread.last", record.Nanoseconds, delays[:10]),
		measure.New("hops", record.Unitless, hops), measure.New("shape.components", record.Unitless, []record.Sample{{Value: 1}, {Value: 3}}),
	}
	ring, split, main := record.Graph{Name: "shape", At: time.Second}, record.Graph{Name: "shape", At: 2 * time.Second}, peers-4
	for i, peer := range g.Run.Peers {
		ring.Nodes = append(ring.Nodes, record.GraphNode{Peer: peer, Component: 1, Neighbours: []int{(i + 1) % peers}})
		node := record.GraphNode{Peer: peer, Component: 1, Neighbours: []int{(i + 1) % main, g.rng.IntN(main), g.rng.IntN(main)}}
		if i >= main {
			node.Component, node.Neighbours = []int{2, 2, 3, 0}[i-main], [][]int{{i + 1, peers - 1}, {i - 1}, nil, nil}[i-main]
		}
		split.Nodes = append(split.Nodes, node)
	}
	split.Nodes[0].Neighbours = append(split.Nodes[0].Neighbours, peers-1)
	g.Run.Graphs = []record.Graph{ring, split}
	return g.Finish(3 * time.Second)
}

func TestBrowserDrawsMeasures(t *testing.T) {
	for _, peers := range []int{10, 300} {
		b := openTab(t, 1400, 900)
		url := pageOf(t, overlay(peers))
		b.open(url)
		shows := func(selector, want string) {
			t.Helper()
			js := fmt.Sprintf(`[...document.querySelectorAll(%q)].map(e => e.textContent).join(", ")`, selector)
			if got := eval[string](b, js); !strings.Contains(got, want) {
				t.Errorf("%d peers: %s shows %q, want %q", peers, selector, got, want)
			}
		}
		shows("#measures .curve-end", fmt.Sprintf("90%% reached (%d of ", peers))
		// The grid has the lines for 0% and for 100% first and fifth.
		const end = `(() => {
			const y = [...document.querySelectorAll("#measures .grid")].map(l => l.y1.baseVal.value);
			return (y[0] - document.querySelector("#measures .measured").getBBox().y) / (y[0] - y[4]);
		})()`
		if got := eval[float64](b, end); math.Abs(got-0.9) > 0.001 {
			t.Errorf("%d peers: the curve ends at %g, want 0.9", peers, got)
		}
		shows("#measures .bar", "90%: 10 values")
		shows("#measures .bar.missed", "never: 1 value")
		shows("#measure-table .gaps", "omitted 2 of 12 keys")
		shows("#measures text[class*=component]", fmt.Sprint(peers-4, " peers"))
		shows("#measures option:checked", "3 components, 2 dead links")
		shows("#measures a", "graph-shape.2.dot")
		eval[bool](b, `document.querySelectorAll("#measures details").forEach(d => { d.open = true; }), true`)
		b.waitFor(`document.querySelectorAll("#measures details:not(:has(table))").length === 0`)
		shows("#measures .below tr", fmt.Sprintf("down1p%d", peers))
		b.picture(fmt.Sprint("measures-", peers))

		b.press("#measures select", kb.ArrowUp)
		shows("#measures a", "graph-shape.dot")
		shows("#measures text[class*=component]", fmt.Sprint(peers, " peers"))
		b.scheme(true)
		b.size(360, 700)
		b.picture(fmt.Sprint("measures-narrow-", peers))
		if extra := eval[int](b, `document.documentElement.scrollWidth - innerWidth`); extra > 0 {
			t.Errorf("%d peers: the page is %d pixels wider than a narrow screen", peers, extra)
		}
		b.quiet(url)
	}
}

func TestBrowserKeepsCurveReadableWithLateDelivery(t *testing.T) {
	run := overlay(10)
	run.Measures[0].Samples[1].Value = record.Number(20 * time.Second)
	b := openTab(t, 1400, 900)
	url := pageOf(t, run)
	b.open(url)
	const ticks = `[...document.querySelector("#measures figure").querySelectorAll(".tick")].map(e => e.textContent).join(" ")`
	if got, want := eval[string](b, ticks), "10ms 100ms 1s 10s"; !strings.HasSuffix(got, want) {
		t.Errorf("the axes show %q, want the times %q", got, want)
	}
	b.quiet(url)
}
