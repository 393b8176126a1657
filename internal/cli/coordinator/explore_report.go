package coordinator

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file writes the results of "peerlab explore" as JSON, JUnit XML and web pages. A search runs
// one suite with many seeds, and groups the seeds that fail in the same way. The writers of package
// report only know single runs, so asRun presents the whole search as one run.

// searchFormat is the version of the JSON format. Increase it when a field of searchResult changes
// its meaning or is removed.
const searchFormat = 1

// searchResult is the file of "explore --json". docs/reference/formats.md describes its fields.
type searchResult struct {
	Format  int    `json:"format"`
	Verdict string `json:"verdict"`
	Error   string `json:"error,omitempty"`
	Suite   string `json:"suite"`
	File    string `json:"file"`
	Version string `json:"version"`

	Settings record.Settings `json:"settings,omitzero"`

	FirstSeed uint64 `json:"first_seed"`
	LastSeed  uint64 `json:"last_seed"`
	Complete  bool   `json:"complete"`
	Runs      int    `json:"runs"`
	Failed    int    `json:"failed"`
	Empty     int    `json:"empty"`
	Undecided int    `json:"undecided"`

	Failures  []*searchFailure     `json:"failures"`
	Sometimes []*explore.Sometimes `json:"sometimes"`
	explore.Totals

	summary string // the last line of the output
}

// searchFailure is one kind of failure.
type searchFailure struct {
	record.Place
	Text    string             `json:"text"`
	Kind    record.FailureKind `json:"kind,omitempty"`
	Result  record.Result      `json:"result"`
	Error   string             `json:"error"`
	Details []string           `json:"details,omitempty"`
	Seeds   []uint64           `json:"seeds"`
	Shrunk  *searchShrunk      `json:"shrunk,omitempty"`
	Written string             `json:"written,omitempty"`
	Harsher []*searchFailure   `json:"harsher,omitempty"`

	group *explore.Group
	// advice has the lines that tell the user which faults matter and what to do next.
	advice []string
	// reproduce has those lines of advice that contain commands.
	reproduce []string
}

// searchShrunk is the result of shrinking a failure: of the From random faults of the original run,
// only Faults are needed.
type searchShrunk struct {
	Seed      uint64   `json:"seed"`
	From      int      `json:"from"`
	Faults    []string `json:"faults"`
	Needs     string   `json:"needs,omitempty"`
	Finished  bool     `json:"finished"`
	Tried     int      `json:"tried,omitempty"`
	Confirmed int      `json:"confirmed,omitempty"`
}

func newSearchResult(testSuite *suite.Suite, found *explore.Findings, endedEarly bool) *searchResult {
	return &searchResult{
		Format: searchFormat, Verdict: verdict(!found.OK(), endedEarly),
		Suite: testSuite.Name, File: testSuite.File, Version: daemon.VersionLine(),
		FirstSeed: found.First, LastSeed: found.Last, Complete: found.Complete,
		Runs: found.Runs, Failed: found.Failed, Empty: found.Inconclusive, Undecided: found.Undecided,
		Failures: []*searchFailure{}, Sometimes: append([]*explore.Sometimes{}, found.Sometimes...), // never null
		Totals: found.Totals,
	}
}

func newSearchFailure(g *explore.Group) *searchFailure {
	failure := &searchFailure{
		Place: g.Place, Text: g.Text, Kind: g.Kind, Result: g.Result, Error: g.Why, Details: g.Details, Seeds: g.Seeds, group: g,
	}
	if s := g.Shrunk; s != nil && s.Repeats {
		faults := append([]string{}, phrase.Each(s.Faults, record.TimedFault.String)...) // never null
		failure.Shrunk = &searchShrunk{
			Seed: s.Seed, From: s.From, Faults: faults, Needs: s.Needs.String(),
			Finished: !s.Unfinished, Tried: s.Tried, Confirmed: s.Confirmed,
		}
	}
	for _, other := range g.Harsher {
		harsher := newSearchFailure(other)
		harsher.Seeds = []uint64{other.Shrunk.Origin}
		failure.Harsher = append(failure.Harsher, harsher)
	}
	return failure
}

// asRun converts the search to a record.Run, so that all report writers can show it. There is a
// step for each kind of failure, for each "sometimes" line (a condition that must hold for at least
// one seed) and for each warning, and a last step for the search itself.
func (r *searchResult) asRun(runnerName string, began time.Time) *record.Run {
	run := &record.Run{
		Suite: r.Suite, File: r.File, Runner: runnerName, Seed: r.FirstSeed, Version: r.Version,
		Start: began, Duration: time.Since(began), Over: true, Settings: r.Settings,
	}
	// add appends a step, which has failed for the reason why, or has passed if why is empty.
	add := func(at record.Place, text, why string, details ...string) {
		s := record.Step{Line: at.Line, Text: text}
		if at.Line == 0 {
			s = record.Problem{Text: text}.Step()
		} else if at.File != r.File {
			s.File = at.File
		}
		s.Status, s.Err, s.Details = record.Failed, why, details
		if why == "" {
			s.Status = record.Passed
		}
		run.Steps = append(run.Steps, s)
	}
	runs := phrase.Counted(r.Runs, "seed")
	for _, f := range r.Failures {
		why := fmt.Sprintf("%d of %s: %s", len(f.Seeds), runs, cmp.Or(f.Error, f.Text))
		details := slices.Concat(f.advice, phrase.FirstLines(f.Details, detailsShown))
		for _, harsher := range f.Harsher {
			details = slices.Concat(details, []string{"also with harsher faults: " + harsher.Error}, harsher.advice)
		}
		add(f.Place, f.group.WithKind(f.Text), why, details...)
	}
	for _, s := range r.Sometimes {
		if s.Runs == 0 {
			add(s.Place, s.Text, "never true in "+runs)
		} else {
			add(s.Place, s.Text, "", fmt.Sprintf("true in %d of %s", s.Runs, runs))
		}
	}
	for _, g := range r.Warnings {
		add(g.Place, warningTitle(g), "", howOften(g, r.Runs), exampleOf(g))
	}
	why := r.Error
	if r.Verdict == "FAIL" || r.Verdict == "ENDED" {
		why = cmp.Or(why, r.summary)
	}
	add(record.Place{}, report.SearchStep, why,
		r.summary, fmt.Sprintf("seeds %d..%d", r.FirstSeed, r.LastSeed), totalsLine(r.Totals))
	return run
}

// writeReports writes the reports of a search that has begun.
func (f *exploreCommand) writeReports(r *searchResult) error {
	run := r.asRun(f.real.runnerName, f.began)
	f.github.addRun(run)
	for _, g := range r.Warnings {
		f.github.warn(cmp.Or(g.File, r.File), g.Line, warningTitle(g), howOften(g, r.Runs), exampleOf(g))
	}
	return errors.Join(f.writeVerdicts(r, run), f.writePages(r, run))
}

// reportUnstarted writes the reports of a search that could not begin.
func (f *exploreCommand) reportUnstarted(file string, why error) error {
	invalid := invalidSuite{file, why}
	if all, ok := errors.AsType[invalidSuitesError](why); ok {
		invalid = all[0]
	}
	f.github.addInvalidSuite(invalid)
	testSuite := invalidSuitesError{invalid}.placeholderSuites()[0]
	r := newSearchResult(testSuite, &explore.Findings{Totals: explore.NoTotals()}, true)
	r.Error = invalid.err.Error()
	run := &record.Run{Suite: testSuite.Name, File: testSuite.File, Runner: f.real.runnerName, Start: time.Now()}
	return f.writeVerdicts(r, withProblem(run, cannotStart, invalid.err))
}

// writeVerdicts writes the files that CI reads. search is the same result in the form of a run.
func (f *exploreCommand) writeVerdicts(r *searchResult, search *record.Run) error {
	return errors.Join(
		cmdline.WriteTo("--junit", f.reports.junit, func(w io.Writer) error { return report.WriteJUnit(w, search) }),
		cmdline.WriteTo("--json", f.reports.json, func(w io.Writer) error {
			e := json.NewEncoder(w)
			e.SetIndent("", "  ")
			return e.Encode(r)
		}),
	)
}

// writePages writes a page for the search, one for each kind of failure, and their index.
func (f *exploreCommand) writePages(r *searchResult, search *record.Run) error {
	if r.Runs == 0 {
		return nil // keep the pages of an earlier search
	}
	pages, saved := reportWriter{dir: f.dir}, f.savedFailures()
	add := func(run *record.Run, subdir, title string) error {
		run.Title = title
		return pages.add(run, subdir, title)
	}
	err := add(search, "search-1", r.Suite+", all seeds")
	failures := slices.Clone(r.Failures)
	for _, failure := range r.Failures {
		failures = append(failures, failure.Harsher...)
	}
	for i, failure := range failures {
		g, run := failure.group, failure.group.Run
		for _, seed := range g.Seeds {
			run = cmp.Or(run, saved[seed])
		}
		if run == nil { // it failed on another machine, and did not fail again here
			run = new(runHead(f.explore.Suite, f.chosenRunner(), g.Seeds[0]))
		}
		if run.OK() || !run.Over { // the record shows no failure, as when the simulation aborted
			run = withProblem(run, g.What, errors.New(strings.Join(failureReasons(g, len(g.Details)), "\n")))
		}
		run.Reproduce = failure.reproduce
		err = cmp.Or(err, add(run, fmt.Sprint("failure-", i+1), fmt.Sprintf("%s, seed %d", r.Suite, run.Seed)))
	}
	if err == nil {
		pages.printPath(f.std.Out)
	}
	return err
}
