package measure

import (
	"cmp"
	"slices"
	"strconv"
	"testing"
	"time"

	"pgregory.net/rapid"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testkit/property"
)

// perfect is the log of a program under churn. It answers within 100 ms wherever a process lives that long.
type perfect struct {
	run          *record.Run
	starts, ends []Mark
}

func drawPerfect(t *rapid.T, due Due) (p perfect) {
	span := func(most int) time.Duration { return time.Duration(rapid.IntRange(1, most).Draw(t, "ms")) * ms }
	p.run = calmRun("a")
	p.run.Peers = append(p.run.Peers, "b", "c")
	p.run.Extend(time.Minute)
	for _, name := range p.run.Peers[1:] {
		var l record.Life
		for range 3 {
			l = record.Life{Peer: name, From: l.To + span(500), End: "kill"}
			l.Ready = l.From + span(300)
			l.To = l.Ready + span(4000)
			p.run.Lives = append(p.run.Lives, l)
		}
	}
	all := livesOf(p.run)
	lifeOf := func(peer string, from, to time.Duration) int {
		return slices.IndexFunc(all[peer], func(l record.Life) bool { return l.Ready <= from && to <= l.To })
	}
	for key := range 20 {
		start := Mark{Peer: rapid.SampledFrom(p.run.Peers).Draw(t, "origin"), At: span(8000), Text: strconv.Itoa(key)}
		if start.Life = lifeOf(start.Peer, start.At, start.At); start.Life < 0 {
			continue
		}
		p.starts = append(p.starts, start)
		for _, name := range p.run.Peers {
			end := Mark{Peer: name, At: start.At + span(100), Text: start.Text}
			if end.Life = lifeOf(name, start.At, end.At); end.Life >= 0 && (name == start.Peer) == (due == AtOrigin) {
				p.ends = append(p.ends, end)
			}
		}
	}
	for _, marks := range [][]Mark{p.starts, p.ends} {
		slices.SortStableFunc(marks, func(a, b Mark) int { return cmp.Compare(a.At, b.At) })
	}
	return p
}

// measures returns the success rate, and all latencies.
func (p perfect) measures(due Due) (success record.Measure, latencies []record.Measure) {
	s := spreadOver(p.run, due)
	parts := s.Take(p.run, p.starts, p.ends).Parts
	if latencies = []record.Measure{parts[delays], parts[half], parts[last]}; due == AtOrigin {
		owed := Requests{Run: p.run, Ended: func(Mark) bool { return false }}
		latencies = append(latencies, Durations(s.Scope, owed, p.starts, p.ends).Parts...)
	}
	explicit := Latency{Scope: s.Scope, Within: s.Window, Due: due}.Take(p.run, p.starts, p.ends)
	return parts[reached], append(latencies, explicit.Parts...)
}

func TestPerfectProgramMissesNothing(t *testing.T) {
	t.Parallel()
	property.Check(t, func(t *rapid.T) {
		due := rapid.SampledFrom([]Due{AtOthers, AtOrigin}).Draw(t, "due")
		success, latencies := drawPerfect(t, due).measures(due)
		for _, m := range latencies {
			if m.Missed > 0 || len(m.Warnings) > 0 || success.Count > 0 && success.Min != 1 {
				t.Fatalf("got %s and %s, with the warnings %v", success, m, m.Warnings)
			}
		}
	})
}

func TestLostAnswerImprovesNothing(t *testing.T) {
	t.Parallel()
	property.Check(t, func(t *rapid.T) {
		due := rapid.SampledFrom([]Due{AtOthers, AtOrigin}).Draw(t, "due")
		p := drawPerfect(t, due)
		if len(p.ends) < 2 { // a check fails without any value
			return
		}
		i := rapid.IntRange(0, len(p.ends)-1).Draw(t, "lost")
		if end := p.ends[i]; livesOf(p.run)[end.Peer][end.Life].To < end.At+time.Second { // it may not be owed
			return
		}
		success, latencies := p.measures(due)
		p.ends = slices.Delete(p.ends, i, i+1)
		lower, longer := p.measures(due)
		for j, m := range longer {
			better := func(name string) bool { return Statistic(m.Summary, name) < Statistic(latencies[j].Summary, name) }
			if lower.Mean >= success.Mean || m.Count != latencies[j].Count || slices.ContainsFunc(Statistics, better) {
				t.Fatalf("got %s and %s; with the answer, %s and %s", lower, m, success, latencies[j])
			}
		}
	})
}

// BenchmarkMillionLookups reports all allocations in B/op, which is more than the peak.
func BenchmarkMillionLookups(b *testing.B) {
	run, marks := calmRun("a"), make([]Mark, 1_000_000)
	for i := range marks {
		marks[i] = Mark{Peer: "a", At: time.Duration(i), Text: strconv.Itoa(i)}
	}
	b.ReportAllocs()
	for b.Loop() {
		spreadOver(run, AtOrigin).Take(run, marks, marks)
	}
}
