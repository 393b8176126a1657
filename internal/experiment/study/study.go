package study

import (
	"cmp"
	"slices"

	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
)

// This file turns the runs of a study into its report. A point is one combination of param values,
// a trial is one run at a point, and a cell has the statistics of one measure over the trials of
// one point. Runs are numbered through all points. The field Seed of a summary holds that number,
// and Grid.Locate turns it into the point and the real seed. The report calls warnings Gaps.

// Results returns the study for the runs that have ended, which are in the order of their numbers.
// Failed runs count like the others, because a suite often fails just where its figures are bad.
func (g *Grid) Results(runs []explore.Summary) *report.Study {
	first := g.Points[0].Suite
	s := &report.Study{
		Format: report.StudyFormat, Suite: first.Name, File: first.File, Runs: g.Runs, Seed: g.Seed, Profile: g.profile(),
		Axes: g.Axes, Measures: g.measures(runs),
	}
	byPoint := make([][]explore.Summary, len(g.Points))
	// A run is "mild" if its churn took no peer down. That is a valid baseline, unless all runs
	// are: then each fails with the message in its field Mild.
	notMild := func(r explore.Summary) bool { return r.Mild == "" }
	allMild := uint64(len(runs)) == g.Size() && !slices.ContainsFunc(runs, notMild)
	for _, run := range runs {
		if allMild {
			run.Failure = run.Mild
		}
		point, _ := g.Locate(run.Seed)
		byPoint[point] = append(byPoint[point], run)
		if run.Failure != "" {
			s.Failures = append(s.Failures, g.Name(run.Seed)+": "+run.Failure)
		}
	}
	for point, runs := range byPoint {
		g.addPoint(s, point, runs)
	}
	g.addTheory(s) // the expected values, if the x axis is the number of peers
	g.addSeries(s)
	return s
}

// profile returns the gossip profile of all points, or "" if they differ or have none.
func (g *Grid) profile() string {
	first := g.Points[0].Suite.Profile()
	if slices.ContainsFunc(g.Points, func(p Point) bool { return p.Suite.Profile() != first || !p.Suite.Program.Gossips() }) {
		return ""
	}
	return first
}

// measures returns all measures of the suite, and then the waits: the times until its expectations
// became true. A wait is listed only if it was long enough in some run.
func (g *Grid) measures(runs []explore.Summary) []report.StudyMeasure {
	all := []report.StudyMeasure{}
	add := func(m record.Measure) {
		studied := report.StudyMeasure{Name: m.Name, Unit: cmp.Or(m.Unit, record.Unitless), Display: m.Display}
		if i := slices.IndexFunc(all, func(known report.StudyMeasure) bool { return known.Name == m.Name }); i < 0 {
			all = append(all, studied)
		} else if m.Count > 0 { // some measures take their unit from their values
			all[i] = studied
		}
	}
	for _, p := range g.Points {
		for _, m := range p.Suite.Measures {
			add(record.Measure{Name: m.Name, Unit: m.Unit})
		}
	}
	for _, run := range runs {
		for _, m := range run.Measures {
			add(m)
		}
		for _, m := range run.Waits {
			if m.Max >= explore.ShortestWait {
				add(m)
			}
		}
	}
	return all
}

// addPoint adds the next point, its trials, and a cell for each measure.
func (g *Grid) addPoint(s *report.Study, point int, runs []explore.Summary) {
	warnings := explore.SumWarnings(runs)
	p := report.Point{Values: g.Points[point].Values, Runs: len(runs), Gaps: g.warningsOf("", warnings)}
	trials := phrase.Each(runs, g.trial)
	for _, t := range trials {
		if t.Failure != "" {
			p.Failed++
		}
		if t.BrokeOff { // its failure made it skip steps
			p.BrokeOff++
		}
	}
	for i := range s.Measures {
		m := &s.Measures[i]
		c := cell(m.Name, trials)
		c.Gaps = g.warningsOf(g.Points[point].parentMeasure(m.Name), warnings)
		m.Cells = append(m.Cells, c)
	}
	s.Points, s.Trials = append(s.Points, p), append(s.Trials, trials...)
}

// trial converts the summary of a run for the report, and attaches its warnings to the measures
// that they concern.
func (g *Grid) trial(run explore.Summary) report.Trial {
	t := report.Trial{Failure: run.Failure, BrokeOff: run.BrokeOff, Measures: slices.Concat(run.Measures, run.Waits)}
	t.Point, t.Seed = g.Locate(run.Seed)
	for i := range run.Measures {
		m := &t.Measures[i]
		whole := g.Points[t.Point].parentMeasure(m.Name)
		for _, warning := range run.Warnings {
			if warning.Measure == whole {
				m.Warnings = append(m.Warnings, record.Warning{Kind: warning.Kind, Topic: warning.Topic, Text: warning.Example})
			}
		}
	}
	// An overload of the whole run distorts the waits too, so copy its warning to each of them.
	for _, warning := range run.Warnings {
		if warning.Kind != record.Overloaded || warning.Measure != "" {
			continue
		}
		for i := len(run.Measures); i < len(t.Measures); i++ { // waits have no warnings of their own
			t.Measures[i].Warnings = []record.Warning{{Kind: warning.Kind, Text: warning.Example}}
		}
	}
	return t
}

// parentMeasure returns the name under which a run stores the warnings of a measure. For a part of
// a larger measure, such as NAME.reached, that is the name of the whole.
func (p Point) parentMeasure(name string) string {
	for _, m := range p.Suite.Measures {
		if m.Name == name && m.Whole != nil {
			return m.Whole.Name
		}
	}
	return name
}

// warningsOf returns the warnings of the measure with a name. With "", it returns those of no
// measure.
func (g *Grid) warningsOf(name string, all []explore.WarningSum) (out []report.StudyWarning) {
	for _, sum := range all {
		if sum.Measure != name {
			continue
		}
		warning := report.StudyWarning{Kind: sum.Kind, Runs: sum.Runs, Example: sum.Example}
		_, warning.Seed = g.Locate(sum.Seed)
		if name == "" {
			warning.Text = sum.Text
		}
		out = append(out, warning)
	}
	return out
}

// cell combines a measure of some runs.
func cell(name string, trials []report.Trial) (c report.Cell) {
	var summaries []record.Summary
	var successful []record.Number
	for _, t := range trials {
		m := t.Measure(name)
		if m.Count == 0 {
			c.Why = cmp.Or(c.Why, m.Why)
			continue
		}
		summaries = append(summaries, m.Summary)
		if m.Role == record.Latency && m.Missed == 0 {
			successful = append(successful, m.Mean)
		} else if m.Role == record.Latency && m.Missed < m.Count {
			successful = append(successful, m.MeanSuccessful)
		}
		c.Runs, c.Count, c.Missed = c.Runs+1, c.Count+m.Count, c.Missed+m.Missed
		if t.BrokeOff {
			c.BrokeOff++
		}
		if m.Overloaded() {
			c.Overloaded++
		}
	}
	if c.Runs == 0 {
		return c
	}
	c.Figures = map[string]measure.Estimate{}
	if len(successful) > 0 {
		c.Figures[report.MeanSuccessful] = measure.OverRuns(successful)
	}
	for _, statistic := range measure.Statistics {
		figure := func(s record.Summary) record.Number { return measure.Statistic(s, statistic) }
		c.Figures[statistic] = measure.OverRuns(phrase.Each(summaries, figure))
	}
	return c
}
