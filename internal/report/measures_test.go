package report

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/experiment/predict"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/membership"
	"peerlab.example/peerlab/internal/record"
)

func TestPartsAndGapsAreGrouped(t *testing.T) {
	t.Parallel()
	silent, sampled := record.Warning{Text: "silent"}, record.Warning{Text: "sampled"}
	r := &record.Run{Graphs: []record.Graph{{Name: "shape"}, {Name: "bare"}}, Measures: []record.Measure{
		{Name: "shape.degree", Warnings: []record.Warning{silent, silent}},
		{Name: "a.b", Window: time.Second, Warnings: []record.Warning{silent}},
		{Name: "shape.path", Warnings: []record.Warning{silent, sampled}},
		{Name: "a.b.half"},
		{Name: "plain"},
		{Name: "plain.half"},
	}}
	var got []string
	for _, g := range groupsOf(r) {
		got = append(got, fmt.Sprintf("%s %d %q", g.Name, len(g.Measures), g.Gaps()))
	}
	want := []string{`shape 2 ["silent" ".path: sampled"]`, `a.b 2 ["silent"]`, "plain 1 []", "plain.half 1 []", "bare 0 []"}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("-want +got:\n%s", d)
	}
}

func TestManySamplesKeepThePageSmall(t *testing.T) {
	t.Parallel()
	samples := make([]record.Sample, 100_000)
	for i := range samples {
		samples[i] = record.DurationSample(fmt.Sprint("p", i), 0, time.Duration(i*i))
	}
	plain, spread := measure.New("plain", record.Nanoseconds, samples), measure.New("spread", record.Nanoseconds, samples)
	spread.Window = time.Minute
	var empty, full bytes.Buffer
	for page, r := range map[*bytes.Buffer]*record.Run{&empty: {}, &full: {Measures: []record.Measure{plain, spread}}} {
		if err := WritePage(page, r); err != nil {
			t.Fatal(err)
		}
	}
	if size := full.Len() - empty.Len(); size > 40_000 {
		t.Errorf("two measures take %d bytes, want at most 40,000", size)
	}
}

func TestLargeGraphsAreSampled(t *testing.T) {
	t.Parallel()
	const peers = 500
	whole := record.Graph{Nodes: make([]record.GraphNode, peers+1)} // the last is down
	everyone := make([]int, peers)
	for i := range everyone {
		everyone[i] = i
		whole.Nodes[i] = record.GraphNode{Component: 1, Neighbours: everyone}
	}
	whole.Nodes[0].Neighbours = []int{peers}
	series := slices.Repeat([]record.Graph{whole}, 10)
	series[1].Nodes = slices.Clone(whole.Nodes)
	series[1].Nodes[1].Component = 2

	var files []string
	for _, g := range pageGraphsOf(graphFiles(series)) {
		files = append(files, g.File)
		links := len(slices.Concat(g.Neighbours...))
		if links < maxGraphLinks*0.95 || links > maxGraphLinks*1.05 || g.Links != peers*(peers-1) || len(g.Neighbours[0]) != 1 {
			t.Errorf("%s has %d of %d links, want about %d of all, with the dead one", g.File, links, g.Links, maxGraphLinks)
		}
	}
	if got, want := strings.Join(files, " "), "graph-.dot graph-.2.dot graph-.4.dot graph-.7.dot graph-.10.dot"; got != want {
		t.Errorf("the page has %s, want %s", got, want)
	}
}

func TestPageAgreesWithPredict(t *testing.T) {
	t.Parallel()
	for _, profile := range membership.Profiles() {
		tuning, _ := membership.Profile(profile)
		// Earlier releases have not stored RetransmitMult.
		r := &record.Run{Gossip: record.Gossip{Profile: profile, Interval: tuning.GossipInterval, Fanout: tuning.GossipNodes}}
		r.Upgrade()
		f, err := predict.Of(predict.Group{Peers: 10, Tuning: tuning})
		x := expectedOf(measure.Epidemic{Peers: 10, Gossip: r.Gossip})
		if err != nil || x.Until[0] != record.Number(f.Half) || x.Until[2] != record.Number(f.All) || len(x.Rounds) != len(f.Known) {
			t.Errorf("%s: the page expects %+v, and predict %+v (%v)", profile, x, f, err)
		}
	}
}

func TestLatenciesRestOnAllOperations(t *testing.T) {
	t.Parallel()
	r := &record.Run{Operations: []record.Operation{{Workload: 7, Err: "no"}, {End: time.Hour}}}
	for i := range 2 * maxPageOperations {
		r.Operations = append(r.Operations, record.Operation{Workload: 7, End: time.Duration(i + 1)})
	}
	got := traceOf(r).Latencies
	if l := got[7]; len(got) != 1 || l.Operations != 2*maxPageOperations+1 || l.Passed.P50 != maxPageOperations {
		t.Errorf("got %+v, want one failure, and durations from 1 to %d", got, 2*maxPageOperations)
	}
}
