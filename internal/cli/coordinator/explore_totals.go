package coordinator

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/measure"
)

// This file prints the totals of a search: its warnings, faults and operations.

// showTotals prints each warning once for all seeds, and then the numbers of faults, operations
// and starts.
func (f *exploreCommand) showTotals(found *explore.Findings) {
	// The statistics of one graph, such as shape.degree, are separate measures with the same
	// warnings. Print those only once, under the name of the graph.
	shown := map[string]bool{}
	for _, g := range found.Totals.Warnings {
		if graph, ok := graphOf(g.Measure); ok {
			if shown[graph+" "+g.Example] {
				continue
			}
			shown[graph+" "+g.Example], g.Text = true, "measure "+graph
		}
		about := cmp.Or(g.Text, string(g.Kind))
		if g.Line > 0 {
			about = fmt.Sprintf("%s:%d: %s", g.File, g.Line, g.Text)
		}
		f.print([]string{fmt.Sprintf("warning: %s: %s", howOften(g, found.Runs), about), "    " + exampleOf(g)})
	}
	if found.Runs > 0 {
		f.print([]string{totalsLine(found.Totals)})
	}
	if line := found.Totals.Repeats.Summary(); line != "" {
		f.print([]string{line})
	}
	if line := startsLine(&f.explore, found); line != "" {
		f.print([]string{line})
	}
}

// startsLine says how many starts a search had. It returns "" if each seed had its own.
func startsLine(search *explore.Config, found *explore.Findings) string {
	starts, exact := search.Starts(found)
	if !search.Spec.SharesStarts || starts == found.Runs {
		return ""
	}
	bound := ""
	if !exact {
		bound = "at most "
	}
	const text = "starts: %s%d for %d seeds; seeds with the same start share their programs' random state"
	return fmt.Sprintf(text, bound, starts, found.Runs)
}

// graphOf returns the name of the graph that a measure describes: "shape" for "shape.degree". ok is
// false if the measure is not a statistic of a graph.
func graphOf(name string) (graph string, ok bool) {
	for _, part := range measure.GraphParts {
		if graph, ok := strings.CutSuffix(name, part.Suffix); ok {
			return graph, true
		}
	}
	return "", false
}

// howOften returns, for example, "3 of 10 seeds, 15 times".
func howOften(g explore.WarningSum, runs int) string {
	text := fmt.Sprintf("%d of %s", g.Runs, phrase.Counted(runs, "seed"))
	if g.Count > g.Runs {
		text += fmt.Sprintf(", %d times", g.Count)
	}
	return text
}

func exampleOf(g explore.WarningSum) string { return fmt.Sprintf("seed %d: %s", g.Seed, g.Example) }

// warningTitle returns the title of a warning in reports. It has no counts, so that CI tools can
// match it across searches.
func warningTitle(g explore.WarningSum) string {
	return fmt.Sprintf("warning (%s): %s", g.Kind, cmp.Or(g.Text, "the run"))
}

// totalsLine returns, for example, "total: no faults, 12 operations (10 ok, 2 unknown)".
func totalsLine(t explore.Totals) string {
	line := fmt.Sprintf("total: %s, %s", breakdown(t.Faults, "fault"), breakdown(t.Operations, "operation"))
	if n := t.DuringFaults; n.Requests > n.Unservable {
		percent := 100 * float64(n.OK) / float64(n.Requests)
		line += fmt.Sprintf("; during faults, %d of %s succeeded (%.1f%%)", n.OK, phrase.Counted(n.Requests, "request"), percent)
	}
	return line
}

// breakdown returns the sum of counts, and then each of them, the largest first.
func breakdown[K ~string](counts map[K]int, noun string) string {
	keys := slices.SortedFunc(maps.Keys(counts), func(a, b K) int { return cmp.Or(counts[b]-counts[a], cmp.Compare(a, b)) })
	sum := 0
	var parts []string
	for _, key := range keys {
		sum += counts[key]
		parts = append(parts, fmt.Sprintf("%d %s", counts[key], key))
	}
	if sum == 0 {
		return "no " + noun + "s"
	}
	return fmt.Sprintf("%s (%s)", phrase.Counted(sum, noun), strings.Join(parts, ", "))
}
