package explore

import (
	"encoding/json"
	"io"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/record"
)

// Shard is one of several parts of a search, counted from 1. It has the seeds that are congruent to
// Number modulo Of. The zero value has all seeds.
type Shard struct {
	Number uint64 `json:"number"`
	Of     uint64 `json:"of"`
}

// seed returns the nth seed of the shard from first on, counted from 0.
func (s Shard) seed(first, n uint64) uint64 {
	of := max(s.Of, 1)
	offset := (s.Number + of - first%of) % of // from first to the next seed that is congruent to Number
	return first + offset + n*of
}

// Count returns the number of its seeds from first to last.
func (s Shard) Count(first, last uint64) uint64 {
	if s.seed(first, 0) > last {
		return 0
	}
	return (last-s.seed(first, 0))/max(s.Of, 1) + 1
}

// Origin has checksums of everything that must be equal in all shards of a search.
type Origin struct {
	Suite string `json:"suite"` // with its path, params and flags
	Build string `json:"build"`
	// Files covers all that "files" lines copy to real peers. It is empty for a simulation.
	Files string `json:"files,omitempty"`
	// ChangedFiles takes the checksums of the real files that simulated programs have read, and
	// returns the files that differ on this computer. It may be nil.
	ChangedFiles func(sums map[string]string) []string `json:"-"`
}

// shardFormat grows when a field of shardFile changes its meaning or is removed.
const shardFormat = 1

// shardFile is the result of a Shard, as it is stored in JSON until Merge combines all shards.
type shardFile struct {
	Format int    `json:"shard_format"`
	Origin Origin `json:"origin"`
	Shard  Shard  `json:"share"` // not a typo: stored files use this name
	// First and Last are the seeds of the whole search. For is its time budget, or 0. With a
	// budget, some of the seeds may not have run.
	First    uint64        `json:"first_seed"`
	Last     uint64        `json:"last_seed"`
	For      time.Duration `json:"for_ns"`
	Reached  uint64        `json:"reached_seed"` // the last seed that the shard has begun
	Complete bool          `json:"complete"`     // the shard did not end early

	// These fields store those of Findings. Void is its failedInconclusive, Durations has the
	// values from which percentiles are computed, and Injected the kinds of faults that chaos has
	// injected.
	Runs      int             `json:"runs"`
	Void      int             `json:"void"` // the runs that failed only by being inconclusive
	Virtual   time.Duration   `json:"virtual_ns"`
	Groups    []shardGroup    `json:"groups"`
	Sometimes []*Sometimes    `json:"sometimes"`
	Durations []*pooledValues `json:"durations"`
	Totals    Totals          `json:"totals"`
	Injected  []chaos.Kind    `json:"injected,omitempty"`
	Summaries []Summary       `json:"summaries,omitempty"`
	// RealFiles has the checksums of the real files that simulated programs have read, by path. A
	// line of a Journal, which has this format too, omits those of earlier lines.
	RealFiles map[string]string `json:"real_files,omitempty"`
}

// shardGroup is a Group in a shardFile. See Group and Sample for its fields.
type shardGroup struct {
	record.Place
	Key     string             `json:"key"`
	Text    string             `json:"text"`
	What    string             `json:"what"`
	Kind    record.FailureKind `json:"kind,omitempty"`
	Result  record.Result      `json:"result"`
	Why     string             `json:"why"`
	Details []string           `json:"details"`
	Seeds   []uint64           `json:"seeds"`
	Runs    []failedRun        `json:"runs"` // the few with which shrinking may begin

	ExitedAfterLoss bool `json:"exited_after_loss,omitempty"`
}

func (s *shardGroup) group() *Group {
	return &Group{
		Place: s.Place, Text: s.Text, What: s.What, Kind: s.Kind,
		Sample: Sample{Why: s.Why, Details: s.Details, ExitedAfterLoss: s.ExitedAfterLoss},
		Seeds:  slices.Sorted(slices.Values(s.Seeds)), Result: s.Result, key: s.Key, smallestSeed: slices.Min(s.Seeds),
	}
}

// failed returns the number of seeds in which a check was violated.
func (s *shardFile) failed() (n int) {
	for _, g := range s.Groups {
		if g.Result == record.CheckViolated {
			n += len(g.Seeds)
		}
	}
	return n
}

// shard returns the findings so far in their stored form. During the search, the caller must hold
// e.mu.
func (e *explorer) shard() *shardFile {
	f := &e.found
	s := &shardFile{
		Format: shardFormat, Shard: e.cfg.Shard, First: e.cfg.First, Last: e.cfg.Last, For: e.cfg.For, Reached: e.lastSeedBegun(),
		Complete: f.Complete, Runs: f.Runs, Void: f.failedInconclusive, Virtual: f.Virtual, Sometimes: f.Sometimes, Durations: e.durations,
		Totals: f.Totals, Injected: f.injected, Summaries: f.Summaries, RealFiles: e.realFiles,
	}
	for _, g := range slices.Concat(f.Groups, f.WithoutVerdict) {
		s.Groups = append(s.Groups, shardGroup{
			g.Place, g.key, g.Text, g.What, g.Kind, g.Result, g.Why, g.Details, g.Seeds, g.runs, g.ExitedAfterLoss,
		})
	}
	return s
}

// WriteShard writes the findings of one shard of a search, for Merge.
func (f *Findings) WriteShard(w io.Writer, from Origin) error {
	f.shard.Origin = from
	return json.NewEncoder(w).Encode(f.shard)
}
