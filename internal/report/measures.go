package report

import (
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
)

// This file prepares the measurements of a run for its HTML page. One "measure" line of a suite can
// yield several measures. A spread measures how long each key, such as a message, takes to reach
// each peer; it is recognized by its Window, the time that a key has to arrive. A graph is a
// snapshot of the topology. Both come with parts: derived measures with names such as
// "delay.reached" or "shape.degree". A spread of lookups gives each of its measures a record.Role,
// and is shown only as a latency and a success rate.

// These limits make the size of a page independent of the number of samples.
const (
	curveSteps    = 300 // the points of a curve that is drawn
	tableSteps    = 100 // the points of a curve that is only listed in a table
	minBins       = 12  // of a histogram
	maxBins       = 40
	warningsShown = 10 // for each group
)

// measureGroup holds all results of one "measure" name: a single measure, or a spread or a series
// of graphs together with its parts. Both the template and the scripts read it.
type measureGroup struct {
	Name     string        `json:"name"`
	Measures []pageMeasure `json:"measures"`
	// Graphs has the snapshots for which the page has room, and AllGraphs counts all snapshots.
	Graphs    []pageGraph `json:"graphs"`
	AllGraphs int         `json:"allGraphs"`
}

type pageMeasure struct {
	Measure record.Measure `json:"-"`
	Name    string         `json:"name"`
	// Part is the end of the name of a part, such as ".reached".
	Part    string      `json:"-"`
	Meaning string      `json:"meaning"`
	Unit    record.Unit `json:"unit"`
	Role    record.Role `json:"role,omitempty"`
	Curve   cdfCurve    `json:"curve"`
	// Histogram is nil for the delays of a spread.
	Histogram *measure.Histogram `json:"histogram"`
}

// cdfCurve is a cumulative distribution. Of counts all values. Arrived counts the finite ones: a
// value that never arrived is record.Never.
type cdfCurve struct {
	Points  []curvePoint `json:"points"`
	Of      int          `json:"of"`
	Arrived int          `json:"arrived"`
	End     string       `json:"end"` // Arrived/Of, as a percentage
}

type curvePoint struct {
	Value record.Number `json:"v"`
	Rank  int           `json:"n"`
	Peer  string        `json:"p"`
	Key   string        `json:"k,omitempty"`
}

func curveOf(samples []record.Sample, of, steps int) cdfCurve {
	c := cdfCurve{Of: of, Points: phrase.Each(measure.Curve(samples, steps), func(p measure.Point) curvePoint {
		return curvePoint{p.Value, p.Rank, shortText(p.Peer), cutTo(p.Key, 64)}
	})}
	if len(c.Points) > 0 {
		c.Arrived = c.Points[len(c.Points)-1].Rank
	}
	c.End = record.Share.Format(record.Number(c.Arrived) / record.Number(max(of, 1)))
	return c
}

// partMeanings explain the parts to readers who do not know the suite.
var partMeanings = map[string]string{
	".reached":    "fraction of peers that a key reached",
	".half":       "time until half of the peers had a key",
	".last":       "time until all peers had a key",
	".duplicates": "duplicate deliveries of a key per peer",
	".components": "connected components",
	".largest":    "fraction of peers in the largest component",
	".degree":     "out-degree of a peer",
	".indegree":   "in-degree of a peer",
	".path":       "length of shortest paths",
	".clustering": "clustering coefficient",
	".dead":       "links to peers that are down",
}

// groupsOf returns the measures and graphs of a run, in the order in which their names first occur.
func groupsOf(r *record.Run) []measureGroup {
	var groups []measureGroup
	indexes, hasParts := map[string]int{}, map[string]bool{}
	groupOf := func(name string) *measureGroup {
		if _, ok := indexes[name]; !ok {
			indexes[name] = len(groups)
			groups = append(groups, measureGroup{Name: shortText(name)})
		}
		return &groups[indexes[name]]
	}
	graphs := graphFiles(r.Graphs)
	series := map[string][]graphFile{}
	for _, g := range graphs {
		series[g.Name] = append(series[g.Name], g)
		hasParts[g.Name] = true
	}
	for _, m := range r.Measures {
		if isSpread := m.Window > 0; isSpread {
			hasParts[m.Name] = true
		}
	}
	for _, m := range r.Measures {
		if m.Role == record.Detail {
			continue
		}
		name, part := m.Name, ""
		if dot := strings.LastIndexByte(name, '.'); dot >= 0 && hasParts[name[:dot]] {
			name, part = name[:dot], name[dot:]
		}
		group := groupOf(name)
		group.Measures = append(group.Measures, pageMeasureOf(m, part))
	}
	for _, g := range graphs {
		if group := groupOf(g.Name); group.Graphs == nil {
			group.Graphs, group.AllGraphs = pageGraphsOf(series[g.Name]), len(series[g.Name])
		}
	}
	return groups
}

func pageMeasureOf(m record.Measure, part string) pageMeasure {
	p := pageMeasure{
		Measure: m, Name: shortText(m.Title(m.Name)), Part: shortText(part), Meaning: partMeanings[part],
		Unit: m.ChartUnit(record.Unit(shortText(string(m.Unit)))), Role: record.Role(shortText(string(m.Role))),
	}
	if m.Window > 0 {
		p.Meaning = "delay of each delivery, within " + m.Window.String()
		p.Curve = curveOf(m.Samples, m.Count, curveSteps)
	} else {
		bins := min(max(m.Count, minBins), maxBins)
		p.Curve, p.Histogram = curveOf(m.Samples, m.Count, tableSteps), new(measure.HistogramOf(m.Samples, bins))
	}
	if m.Role == record.Latency {
		p.Meaning = "within " + m.Window.String() + m.Successful()
	} else if m.Role == record.SuccessRate {
		p.Part, p.Meaning = "", "" // its title already says what it is
	}
	// Remarks begin with "; ", as in "; left out: open windows (2)".
	p.Meaning = strings.TrimPrefix(p.Meaning+phrase.Clean(m.NotOwed()), "; ")
	return p
}

// Figures returns the statistics, in the order of the table's columns.
func (p pageMeasure) Figures() []string {
	m := p.Measure
	return phrase.Each([]record.Number{m.Mean, m.Min, m.P50, m.P95, m.P99, m.Max}, m.Format)
}

// Gaps returns the first warnings of the group, each once. A warning that applies to only some
// parts begins with their names.
func (g measureGroup) Gaps() []string {
	var texts []string
	parts := map[string][]string{}
	for _, m := range g.Measures {
		for _, warning := range m.Measure.Warnings {
			if parts[warning.Text] == nil {
				texts = append(texts, warning.Text)
			}
			if !slices.Contains(parts[warning.Text], m.Part) {
				parts[warning.Text] = append(parts[warning.Text], m.Part)
			}
		}
	}
	for i, text := range texts {
		if affected := parts[text]; len(affected) < len(g.Measures) && !slices.Contains(affected, "") {
			texts[i] = strings.Join(affected, ", ") + ": " + text
		}
	}
	return phrase.FirstLines(texts, warningsShown)
}
