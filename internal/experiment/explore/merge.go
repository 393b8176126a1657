package explore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// Merge combines the result files of all shards of a search, where each shard has run a part of the
// seeds. It evaluates them together, and shrinks each kind of failure. The seeds in cfg are
// ignored. want identifies the suite and the build that all files must come from. If a file does
// not match, or a shard is missing, Merge returns only an error.
func Merge(ctx context.Context, cfg Config, want Origin, files []string) (*Findings, error) {
	m := newShardMerger(cfg, want)
	for _, file := range files {
		if err := m.read(file); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	}
	if err := m.checkAllShards(); err != nil {
		return nil, err
	}
	m.found.Complete = true
	m.finishMerged(ctx, true)
	return &m.found, context.Cause(ctx)
}

// shardMerger combines the results of shards, or the lines of a Journal (the saved runs of an
// interrupted search), into one set of findings. For studies, see Config.Study.
type shardMerger struct {
	*explorer
	want  Origin
	first *shardFile        // the first shard that was read; the others must match its settings
	files map[uint64]string // the name of the file of each shard so far, by its number
}

func newShardMerger(cfg Config, want Origin) *shardMerger {
	return &shardMerger{explorer: newExplorer(cfg), want: want, files: map[uint64]string{}}
}

// finishMerged is like finish, but also reruns the failures whose records stayed with their shards.
func (m *shardMerger) finishMerged(ctx context.Context, shrink bool) {
	m.finish(ctx, shrink)
	for _, g := range m.found.Failures() {
		m.addRun(ctx, g)
	}
}

func (m *shardMerger) read(file string) error {
	data, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	s := &shardFile{}
	if err := json.Unmarshal(data, s); err != nil {
		return fmt.Errorf("incomplete shard result file (%w); run that shard again", err)
	}
	return m.addChecked(file, s)
}

// addChecked validates and adds a whole shard, which comes from a file with this name.
func (m *shardMerger) addChecked(file string, s *shardFile) error {
	if m.first == nil {
		m.first, m.found.First = s, s.First
	}
	if err := m.check(s); err != nil {
		return err
	}
	m.files[s.Shard.Number] = file
	m.add(s)
	return nil
}

// check returns an error if a shard does not belong to the search, or is not whole.
func (m *shardMerger) check(s *shardFile) error {
	share, first := s.Shard, m.first
	validNumber := share.Number >= 1 && share.Number <= share.Of
	readable := s.Format <= shardFormat // checkOrigin reports a newer format
	if readable && (s.Format < 1 || !validNumber || !s.consistent()) {
		return errors.New("not a shard result file")
	}
	if err := m.checkOrigin(s); err != nil {
		return err
	}
	sameSeeds := s.Last == first.Last && (s.First == first.First || s.drewSeeds())
	switch {
	case m.cfg.Study && !s.summarizes(m.cfg.Last):
		return errors.New("not a shard result file of a study")
	case share.Of != first.Shard.Of || s.For != first.For || !sameSeeds:
		return fmt.Errorf("--seeds, --for or shard count differs from %s", m.files[first.Shard.Number])
	case m.files[share.Number] != "":
		return fmt.Errorf("shard %d/%d is also in %s; keep only one of them", share.Number, share.Of, m.files[share.Number])
	case !s.Complete || s.lacksSeeds():
		return fmt.Errorf("shard %d/%d stopped early; run it again", share.Number, share.Of)
	}
	return nil
}

// checkOrigin returns an error if a shard or a journal has another suite, build or set of params.
func (m *shardMerger) checkOrigin(s *shardFile) error {
	switch {
	case s.Format > shardFormat:
		return fmt.Errorf("unsupported format %d (expected %d); use the peerlab version that wrote the file", s.Format, shardFormat)
	case s.Origin.Suite != m.want.Suite && s.Origin.Build != m.want.Build:
		// Either can cause the other: a build encodes the suite in its own way, and flags choose the build.
		return errors.New("written by a different build; use the same peerlab, Go, programs, suite and flags " +
			"for all runs, or start again")
	case s.Origin.Suite != m.want.Suite:
		flags := "--set, --latency and --fast"
		if m.cfg.Study {
			flags = "--vary, --runs, --seed, " + flags
		}
		return errors.New("written for a different suite; use the same path and text, and the same flags, such as " + flags)
	case s.Origin.Build != m.want.Build:
		return errors.New("written by a different build; use the same peerlab, Go and programs for all runs")
	case s.Origin.Files != m.want.Files:
		return errors.New(`a file that "files" copies was added, changed or removed; undo that, or start again`)
	}
	return m.checkRealFiles(s)
}

// checkRealFiles returns an error if unmodified programs have read files that are different now.
func (m *shardMerger) checkRealFiles(s *shardFile) error {
	const shown = 3
	if m.want.ChangedFiles == nil || len(s.RealFiles) == 0 {
		return nil
	}
	if changed := m.want.ChangedFiles(s.RealFiles); len(changed) > 0 {
		const text = "written with another version of %s; use the same programs and libraries for all runs"
		return fmt.Errorf(text, phrase.Clean(phrase.JoinFirst(changed, shown, ", ")))
	}
	return nil
}

// lacksSeeds reports whether a shard has not run all of its seeds, although it had no time budget.
func (s *shardFile) lacksSeeds() bool {
	return s.For == 0 && uint64(s.Runs) != s.Shard.Count(s.First, s.Last) //nolint:gosec // consistent has checked it
}

// drewSeeds reports whether the search has chosen its first seed at random.
func (s *shardFile) drewSeeds() bool { return s.For > 0 && s.Last == math.MaxInt64 }

// consistent reports whether the lists and numbers of a file fit together.
func (s *shardFile) consistent() bool {
	seeds := 0
	for _, g := range s.Groups {
		if len(g.Seeds) == 0 {
			return false
		}
		seeds += len(g.Seeds)
	}
	return seeds <= s.Runs && s.Void <= s.Runs && !slices.Contains(s.Sometimes, nil) && !slices.Contains(s.Durations, nil)
}

// summarizes reports whether a file has a summary for each of its runs, with seeds from 1 to last.
func (s *shardFile) summarizes(last uint64) bool {
	return len(s.Summaries) == s.Runs && !slices.ContainsFunc(s.Summaries, func(r Summary) bool { return r.Seed < 1 || r.Seed > last })
}

func (m *shardMerger) checkAllShards() error {
	if m.first == nil {
		return errors.New("no shard results found")
	}
	of := m.first.Shard.Of
	for n := uint64(1); n <= of; n++ {
		if m.files[n] == "" {
			return fmt.Errorf("only %d of %d shards have a result; the first missing shard is %d/%[2]d", len(m.files), of, n)
		}
	}
	if m.found.Runs == 0 {
		return errors.New("no shard has run a seed")
	}
	return nil
}

// add adds the counts, failures, injected kinds of faults and durations of s, without checking it.
func (m *shardMerger) add(s *shardFile) {
	f := &m.found
	f.Runs += s.Runs
	f.failedInconclusive += s.Void // the inconclusive runs that failed; addGroup counts all of them
	f.Virtual += s.Virtual
	f.Totals.add(s.Totals)
	f.addInjected(s.Injected)
	m.addRealFiles(s.RealFiles)
	if s.Runs > 0 {
		f.First, f.Last = min(f.First, s.First), max(f.Last, s.Reached)
	}
	for _, g := range s.Groups {
		m.addGroup(g)
	}
	for _, line := range s.Sometimes {
		f.sometimes(line.Place, line.Text).Runs += line.Runs
	}
	for _, d := range s.Durations {
		m.addPooled(d)
	}
	f.Summaries = append(f.Summaries, s.Summaries...)
}

func (m *shardMerger) addGroup(s shardGroup) {
	groups, count := &m.found.Groups, &m.found.Failed
	switch s.Result {
	case record.Inconclusive:
		groups, count = &m.found.WithoutVerdict, &m.found.Inconclusive
	case record.Undecided:
		groups, count = &m.found.WithoutVerdict, &m.found.Undecided
	default:
	}
	*count += len(s.Seeds)
	g := joinGroup(groups, s.group())
	for _, run := range s.Runs {
		g.keep(run)
	}
}

// addRun runs the smallest seed of a failure again, to get a full record for the report. Result
// files hold no records, so a failure has one only if shrinking has made it. If the failure recurs,
// that run becomes the group's Sample, and repeat checks it as in a search.
func (m *shardMerger) addRun(ctx context.Context, g *Group) {
	if g.Run != nil || m.cfg.Study {
		return
	}
	run, failure, _ := m.run(ctx, g.smallestSeed, m.searchedVariant(), gracefulEnd)
	if ctx.Err() == nil && g.reproducedBy(run, failure) {
		g.takeSample(failure)
		m.repeat(ctx, g)
	}
}
