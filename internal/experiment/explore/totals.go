package explore

import (
	"cmp"
	"slices"

	"peerlab.example/peerlab/internal/record"
)

// Totals add up the faults, operations and warnings of all runs of a search, so that its report can
// say how much was tested.
type Totals struct {
	// Faults counts the faults that the suite has caused, by their kind.
	Faults map[string]int `json:"faults"`
	// Operations counts the commands and requests, by their outcome.
	Operations map[record.Outcome]int `json:"operations"`
	// DuringFaults counts the requests of workloads that overlapped one of these faults.
	DuringFaults record.RequestCounts `json:"during_faults"`
	// KeptUnsynced is set if some run killed a server without dropping its unsynced writes, so that
	// a power loss was not tested.
	KeptUnsynced bool `json:"kept_unsynced,omitempty"`
	// KeptShared is set if some run has record.Run.KeptShared.
	KeptShared bool `json:"kept_shared,omitempty"`
	// FaultsWithoutLoad is the text of a step, such as chaos, that overlapped no workload in some run.
	FaultsWithoutLoad string `json:"faults_without_load,omitempty"`
	// Transactions counts those of transaction workloads.
	Transactions record.TransactionCounts `json:"transactions,omitzero"`
	// KillsMet says which commands have met a kill in some run.
	KillsMet record.EverTrue `json:"met_kill,omitempty"`
	// Succeeded says which commands with "?" in a "repeat" have succeeded in some run.
	Succeeded record.EverTrue `json:"succeeded,omitempty"`
	// Repeats counts the values of set workloads.
	Repeats record.RepeatCounts `json:"repeats,omitzero"`
	// Warnings are in the order of their lines.
	Warnings []WarningSum `json:"gaps"`
}

// Untested returns the line that says what the runs have not tested, or "".
func (t *Totals) Untested() string {
	return record.Untested(t.KeptUnsynced, t.KeptShared, t.FaultsWithoutLoad, t.KillsMet, t.Succeeded, t.DuringFaults, t.Transactions)
}

// WarningSum summarizes all warnings with the same line or measure, kind and topic.
type WarningSum struct {
	// Place and Text are those of the step or invariant. They are empty for the warnings of a whole run.
	// The warnings of a measure have no Place, but its name in Measure.
	record.Place
	Measure string             `json:"measure,omitempty"`
	Text    string             `json:"text,omitempty"`
	Kind    record.WarningKind `json:"kind"`
	Topic   string             `json:"topic,omitempty"`
	// Count is the number of warnings, and Runs the number of runs with any.
	Count int `json:"count"`
	Runs  int `json:"runs"`
	// Seed is the smallest seed of these runs, and Example the text of its first warning.
	Seed    uint64 `json:"seed"`
	Example string `json:"example"`
}

// inconclusiveWarning is the kind of warning that a search adds for an inconclusive line. Its value
// appears in JSON.
const inconclusiveWarning record.WarningKind = "unjudged"

// NoTotals returns the totals of no run. Their JSON has no null.
func NoTotals() Totals {
	return Totals{Faults: map[string]int{}, Operations: map[record.Outcome]int{}, Warnings: []WarningSum{}}
}

// totalsOf returns the totals of one run, which may be nil. file is the main file of the suite.
func totalsOf(r *record.Run, seed uint64, file string) Totals {
	t := NoTotals()
	if r == nil {
		return t
	}
	injected := r.InjectedFaults()
	for _, e := range injected {
		t.Faults[e.Kind]++
	}
	t.DuringFaults, t.KeptUnsynced, t.KeptShared = r.RequestsDuringFaults(), r.KeptUnsynced, r.KeptShared
	t.FaultsWithoutLoad = r.FaultsWithoutLoad()
	for _, o := range r.Operations {
		t.Operations[o.Decided().Outcome]++
	}
	t.Transactions = r.Transactions()
	t.KillsMet, t.Succeeded, t.Repeats = r.KillsMet(), r.Succeeded(), r.Repeats()
	ofMeasures := map[string]bool{} // the steps that take or check a measure repeat these warnings
	for _, m := range r.Measures {
		for _, w := range m.Warnings {
			ofMeasures[w.Text] = true
			t.addWarning(WarningSum{Measure: m.Name, Text: "measure " + m.Name, Kind: w.Kind, Topic: w.Topic, Count: 1, Seed: seed, Example: w.Text})
		}
	}
	add := func(at record.Place, text string, warnings ...record.Warning) {
		for _, w := range warnings {
			if !ofMeasures[w.Text] {
				t.addWarning(WarningSum{Place: at, Text: text, Kind: w.Kind, Topic: w.Topic, Count: 1, Seed: seed, Example: w.Text})
			}
		}
	}
	add(record.Place{}, "", r.Warnings...)
	failed := slices.ContainsFunc(r.Failures(), func(s record.Step) bool { return s.Result != record.Inconclusive })
	for _, s := range r.Results() {
		at := record.Place{File: cmp.Or(s.File, file), Line: s.Line}
		add(at, s.Text, s.Warnings...)
		if s.Result == record.Inconclusive && !failed { // a failure often leaves later checks inconclusive
			add(at, s.Text, record.Warning{Kind: inconclusiveWarning, Text: s.Err})
		}
	}
	for i := range t.Warnings {
		t.Warnings[i].Runs = 1
	}
	return t
}

// add adds the totals of other runs. The result does not depend on the order of the calls.
func (t *Totals) add(other Totals) {
	for kind, n := range other.Faults {
		t.Faults[kind] += n
	}
	for outcome, n := range other.Operations {
		t.Operations[outcome] += n
	}
	t.DuringFaults.Requests += other.DuringFaults.Requests
	t.DuringFaults.OK += other.DuringFaults.OK
	t.DuringFaults.Unservable += other.DuringFaults.Unservable
	t.KeptUnsynced = t.KeptUnsynced || other.KeptUnsynced
	t.KeptShared = t.KeptShared || other.KeptShared
	t.FaultsWithoutLoad = max(t.FaultsWithoutLoad, other.FaultsWithoutLoad)
	t.Transactions.Add(other.Transactions)
	t.KillsMet = t.KillsMet.With(other.KillsMet)
	t.Succeeded = t.Succeeded.With(other.Succeeded)
	t.Repeats.Add(other.Repeats)
	for _, w := range other.Warnings {
		t.addWarning(w)
	}
}

func (t *Totals) addWarning(w WarningSum) {
	i, known := slices.BinarySearchFunc(t.Warnings, w, func(a, b WarningSum) int {
		return cmp.Or(
			cmp.Compare(a.File, b.File), a.Line-b.Line, cmp.Compare(a.Measure, b.Measure),
			cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Topic, b.Topic),
		)
	})
	if !known {
		t.Warnings = slices.Insert(t.Warnings, i, w)
		return
	}
	sum := &t.Warnings[i]
	sum.Count += w.Count
	sum.Runs += w.Runs
	if w.Seed < sum.Seed {
		sum.Seed, sum.Example = w.Seed, w.Example
	}
}

// Nondeterministic reports whether some run has said that it was not deterministic.
func (t *Totals) Nondeterministic() bool {
	return slices.ContainsFunc(t.Warnings, func(w WarningSum) bool { return w.Topic == record.NotDeterministic })
}
