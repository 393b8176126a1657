package maelstrom

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/workload"
)

// This file writes the result of a run in the formats of Maelstrom, Jepsen's workbench for
// distributed systems: results.edn (EDN is Clojure's data notation) and history.txt. The workload
// is the step of the run that sends requests to the nodes and checks their responses.

// runResults describes a run in Maelstrom's terms.
type runResults struct {
	run      *record.Run
	verdict  record.Result // CheckPassed, CheckViolated or Undecided
	finished bool          // false if the run was interrupted, or its runner failed
	reasons  []string      // why the run is not valid
	// step is the result of the workload. It is empty if the workload has not ended.
	step record.Step
}

// resultsOf returns the results of a run. runnerErr is the error that kept the run from starting or
// finishing, or nil.
func resultsOf(run *record.Run, runnerErr error) *runResults {
	r := &runResults{run: run, verdict: record.CheckViolated, finished: run.Over && !run.Interrupted && runnerErr == nil}
	if i := slices.IndexFunc(run.Steps, func(s record.Step) bool { return s.Kind == record.WorkloadStep }); i >= 0 {
		r.step = run.Steps[i]
	}
	r.reasons = phrase.Each(run.Failures(), record.Step.Summary)
	if runnerErr != nil {
		r.reasons = slices.Compact(append(r.reasons, runnerErr.Error()))
	}
	_, succeeded := r.stats()
	inconclusive := r.step.Result == record.Inconclusive || r.step.Result == record.Undecided
	switch {
	// The verdict is unknown if the run did not finish, or if its only flaw is that the checker
	// could not decide.
	case !r.finished, len(run.Problems) == 0 && inconclusive && succeeded:
		r.verdict = record.Undecided
	case run.OK():
		r.verdict = record.CheckPassed
	}
	return r
}

// ednVerdicts are the values of the key :valid?.
var ednVerdicts = map[record.Result]string{
	record.CheckPassed: "true", record.CheckViolated: "false", record.Undecided: ":unknown",
}

// ednOutcomes are Maelstrom's words for outcomes.
var ednOutcomes = map[record.Outcome]string{record.OutcomeOK: "ok", record.OutcomeFailed: "fail", record.OutcomeUnknown: "info"}

// writeEDN writes results.edn. As in Maelstrom, the verdict is in the last line.
func (r *runResults) writeEDN(w io.Writer) error {
	stats, _ := r.stats()
	all, ok := len(r.run.Operations), 0
	for _, o := range r.run.Operations {
		if o.Passed() {
			ok++
		}
	}
	entries := []string{
		":stats " + stats, ":availability " + ednMap(2, ":ok-fraction "+ednRatio(ok, all)),
	}
	if f := r.step.Figures; f != nil {
		both := record.Traffic{Sent: f.Clients.Sent + f.Servers.Sent, Received: f.Clients.Received + f.Servers.Received}
		entries = append(entries, ":net "+ednMap(2,
			":all "+ednTraffic(both, all), ":clients "+ednTraffic(f.Clients, all), ":servers "+ednTraffic(f.Servers, all),
		))
	}
	entries = append(entries, ":workload "+r.workload(), fmt.Sprint(":seed ", r.run.Seed))
	if len(r.reasons) > 0 {
		entries = append(entries, ":failures "+ednStrings(r.reasons))
	}
	entries = append(entries, ":valid? "+ednVerdicts[r.verdict])
	_, err := fmt.Fprintf(w, "{%s}\n", strings.Join(entries, ",\n "))
	return err
}

// stats returns the :stats map, which counts the outcomes of all requests, and of each kind. valid
// is true if each kind of request that must succeed has done so at least once.
func (r *runResults) stats() (text string, valid bool) {
	all, byKind := map[string]int{}, map[string]map[string]int{}
	for _, o := range r.run.Operations {
		if byKind[o.Type] == nil {
			byKind[o.Type] = map[string]int{}
		}
		all[ednOutcomes[o.Outcome]]++
		byKind[o.Type][ednOutcomes[o.Outcome]]++
	}
	counts := func(valid bool, n map[string]int) []string {
		return []string{
			fmt.Sprint(":valid? ", valid), fmt.Sprint(":count ", n["ok"]+n["fail"]+n["info"]),
			fmt.Sprint(":ok-count ", n["ok"]), fmt.Sprint(":fail-count ", n["fail"]), fmt.Sprint(":info-count ", n["info"]),
		}
	}
	var kinds []string
	valid = true
	for _, kind := range slices.Sorted(maps.Keys(byKind)) {
		n := byKind[kind]
		enough := n["ok"] > 0 || !workload.MustSucceed(kind)
		valid = valid && enough
		kinds = append(kinds, ":"+kind+" "+ednMap(4, counts(enough, n)...))
	}
	return ednMap(2, append(counts(valid, all), ":by-f "+ednMap(3, kinds...))...), valid
}

// workload returns the verdict of the workload, and what it has found.
func (r *runResults) workload() string {
	entries := []string{":valid? " + cmp.Or(ednVerdicts[r.step.Result], ednVerdicts[record.Undecided])}
	if f := r.step.Figures; f != nil && f.Values > 0 {
		var latencies []string
		for i, d := range f.Latencies {
			latencies = append(latencies, fmt.Sprint(record.Quantiles[i], " ", d.Milliseconds()))
		}
		entries = append(entries,
			fmt.Sprint(":attempt-count ", f.Values), fmt.Sprint(":stable-count ", f.Stable),
			fmt.Sprint(":lost-count ", len(f.Lost)), ":lost ("+strings.Trim(fmt.Sprint(f.Lost), "[]")+")",
			fmt.Sprint(":never-read-count ", f.Values-f.Stable-len(f.Lost)),
			":stable-latencies {"+strings.Join(latencies, ", ")+"}",
		)
	}
	return ednMap(2, append(entries, ":details "+ednStrings(r.step.Details))...)
}

func ednTraffic(t record.Traffic, requests int) string {
	return ednMap(3, fmt.Sprint(":send-count ", t.Sent), fmt.Sprint(":recv-count ", t.Received),
		fmt.Sprint(":msg-count ", t.Sent), ":msgs-per-op "+ednRatio(t.Sent, requests))
}

// ednMap returns a map with an entry in each line.
func ednMap(indent int, entries ...string) string {
	return "{" + strings.Join(entries, ",\n"+strings.Repeat("  ", indent)) + "}"
}

// ednRatio returns n/total, always with a decimal point. It is 0.0 if total is 0.
func ednRatio(n, total int) string {
	if total == 0 {
		return "0.0"
	}
	text := strings.TrimRight(fmt.Sprintf("%.6f", float64(n)/float64(total)), "0")
	if strings.HasSuffix(text, ".") {
		text += "0"
	}
	return text
}

// ednStrings returns a vector of strings without control characters.
func ednStrings(texts []string) string {
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`)
	quoted := phrase.Each(texts, func(s string) string { return `"` + escape.Replace(oneLine(s)) + `"` })
	return "[" + strings.Join(quoted, "\n    ") + "]"
}

// oneLine removes tabs and line breaks from a node's text, and truncates it, so that it fits in one
// column.
func oneLine(s string) string {
	s = phrase.CutBytes(s, 500)
	return phrase.Clean(strings.ReplaceAll(strings.ReplaceAll(s, "\t", " "), "\n", " "))
}

// writeHistory writes a line for the start and for the end of each request, in the order of time. The
// columns are the node, the outcome, the kind of request, the message or the error, and the time.
func (r *runResults) writeHistory(w io.Writer) error {
	type line struct {
		at            time.Duration
		of            *record.Operation
		outcome, text string
	}
	var lines []line
	for i := range r.run.Operations {
		o := &r.run.Operations[i]
		answer := cmp.Or(o.Answer(), "nil")
		lines = append(lines, line{o.Start, o, "invoke", o.Line}, line{max(o.Start, o.End), o, ednOutcomes[o.Outcome], answer})
	}
	slices.SortStableFunc(lines, func(a, b line) int { return cmp.Compare(a.at, b.at) })
	out := bufio.NewWriter(w)
	for _, l := range lines { // Flush returns the first error
		_, _ = fmt.Fprintf(out, "%s\t:%s\t:%s\t%s\t%.6fs\n", l.of.Peer, l.outcome, l.of.Type, oneLine(l.text), l.at.Seconds())
	}
	return out.Flush()
}
