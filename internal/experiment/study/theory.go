package study

import (
	"slices"
	"strconv"
	"strings"

	"peerlab.example/peerlab/internal/experiment/predict"
	"peerlab.example/peerlab/internal/membership"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// If a study varies the number of peers, its charts can show what the theory of SWIM and gossip
// predicts beside the measured values. This file recognizes the measures for which there is a
// formula, by the events at which they start and end.

// formula is the predicted number for one statistic of a measure, or 0 if that is unknown. name
// describes it in the report.
type formula struct {
	statistic, name string
	number          record.Number
}

// addTheory adds expected numbers if the x axis is the number of peers.
func (g *Grid) addTheory(s *report.Study) {
	if slices.ContainsFunc(g.Points, func(p Point) bool { return p.Values[0] != strconv.Itoa(len(p.Peers)) }) {
		return
	}
	for point, p := range g.Points {
		tuning, err := membership.Profile(p.Suite.Profile())
		if err != nil || !p.Suite.Program.Gossips() {
			continue
		}
		figures, _ := predict.Of(predict.Group{Peers: len(p.Peers), Tuning: tuning}) // all are 0 after an error
		for _, m := range p.Suite.Measures {
			i := slices.IndexFunc(s.Measures, func(studied report.StudyMeasure) bool { return studied.Name == m.Name })
			for _, f := range formulas(p.Suite, m, figures) {
				f.addTo(&s.Measures[i], point)
			}
		}
	}
}

func (f formula) addTo(m *report.StudyMeasure, point int) {
	if m.Theory == nil {
		m.Theory = map[string]string{}
	}
	m.Theory[f.statistic] = f.name
	c := &m.Cells[point]
	if c.Expected == nil {
		c.Expected = map[string]record.Number{}
	}
	if f.number != 0 {
		c.Expected[f.statistic] = f.number
	}
}

// formulas returns those that describe what a measure of a suite measures.
func formulas(of *suite.Suite, m *expect.Measure, f predict.Figures) []formula {
	const epidemic = "by gossip as a push epidemic (Demers et al. 1987)"
	line := commandLine(m.From)
	switch {
	case m.Metric == "gossip_packets_sent_total":
		return []formula{{"p50", "an idle peer sends a ping and an ack in each probe interval (SWIM)", record.Number(f.Packets)}}
	case m.To.CustomKind, excludedPeers(of, m) > 1: // the formulas cover all peers except the sender or the crashed peer
	case m.To.Kind == "data" && strings.HasPrefix(line, "broadcast add"):
		return []formula{
			{"p50", "half of the peers know it, " + epidemic, record.Number(f.Half)},
			{"max", "all know it, " + epidemic, record.Number(f.All)},
		}
	case m.To.Kind == "suspected" && killFollows(of.Steps, line):
		return []formula{{"min", "the mean until the first probe of it has failed (SWIM, Das et al. 2002)", record.Number(f.Suspected)}}
	case m.To.Kind == "lost" && killFollows(of.Steps, line):
		return []formula{
			{"min", "until the first suspicion has run out, with confirmations (Lifeguard, Dadgar et al. 2017)", record.Number(f.Lost)},
			{"max", "and until all know it, by gossip", record.Number(f.LostByAll)},
		}
	}
	return nil
}

// excludedPeers returns the number of peers whose values do not count in a measure.
func excludedPeers(of *suite.Suite, m *expect.Measure) int {
	return len(of.Peers) - len(words.Peers{Names: m.By, Except: m.Except}.Of(of.Peers))
}

// commandLine returns the line that an event "command line=…" asks for, or "".
func commandLine(e expect.Event) string {
	i := slices.IndexFunc(e.Tests, func(t expect.Test) bool { return t.Field == "line" && t.Op == "=" })
	if e.Kind != "command" || e.CustomKind || i < 0 {
		return ""
	}
	return e.Tests[i].Want
}

// killFollows reports whether the step after a command is "lab kill". A crash has no event, so a measure of its
// consequences begins at such a command.
func killFollows(steps []*suite.Step, line string) bool {
	for i, s := range steps {
		if c, ok := s.Action.(*suite.Command); ok && c.Line.V == line && i+1 < len(steps) {
			next := steps[i+1]
			if next.Kind == record.LabStep && slices.Index(strings.Fields(next.Text), "kill") == 1 {
				return true
			}
		}
		if killFollows(s.Body, line) {
			return true
		}
	}
	return false
}
