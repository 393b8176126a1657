package explore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// Gathering is a search over seeds that is split into shards, which run on other machines. For each
// shard, the caller sends the result of Task to a machine, and passes that machine's output to
// Follow. If the machine is lost, the caller starts a new attempt at the shard. Finish merges the
// results.
//
// A Gathering keeps one result for each shard, so no seed counts twice if a shard is repeated. It
// is safe for concurrent use.
type Gathering struct {
	probe string // the checksum of the first seed's run, which each machine must reproduce

	mu      sync.Mutex
	e       *explorer         // guarded by mu; its findings only count the runs, for the progress
	started bool              // guarded by mu; whether a shard has begun
	shards  []shardProgress   // guarded by mu
	known   map[string]uint64 // guarded by mu; one seed of each failure reported so far, by its key
}

// shardProgress is what all attempts at one shard have reported.
type shardProgress struct {
	best shardFile // the most complete result so far
	// reached is the last seed that any attempt has begun. A new attempt must get this far, or it
	// could miss a failure that was already found.
	reached uint64
}

// Gather splits a search into shards. It runs the first seed, which each machine must repeat
// exactly.
func Gather(ctx context.Context, cfg Config, shards int) (*Gathering, error) {
	g := &Gathering{e: newExplorer(cfg), shards: make([]shardProgress, shards), known: map[string]uint64{}}
	var err error
	g.probe, err = g.e.probe(ctx)
	return g, err
}

// Task returns the task for a new attempt at the shard with this index, counted from 0. The time
// budget of the search, Config.For, starts with the first call.
func (g *Gathering) Task(index int) *Task {
	g.mu.Lock()
	defer g.mu.Unlock()
	e, c := g.e, &g.e.cfg
	if !g.started {
		g.started, e.began = true, time.Now()
	}
	t := &Task{
		Spec: c.Spec, ChaosLines: slices.Sorted(maps.Keys(e.text.chaos)), File: c.Suite.File, Peers: c.Suite.Peers,
		First: c.First, Last: c.Last, Shard: g.shardAt(index), For: c.For, Spent: time.Since(e.began),
		AtLeast: g.shards[index].reached, Study: c.Study, Probe: g.probe,
	}
	// The first source is the suite's main file. Send it with the line that Config.Chaos adds.
	t.Spec.Sources = slices.Concat([][]byte{e.searchedVariant().src}, c.Spec.Sources[1:])
	return t
}

func (g *Gathering) shardAt(index int) Shard {
	return Shard{Number: uint64(index) + 1, Of: uint64(len(g.shards))} //nolint:gosec // not negative
}

// Follow reads what Task.Do writes. It returns nil when the shard is complete. After an error of
// the reader, the shard can be repeated. Pass any other error to Finish.
func (g *Gathering) Follow(index int, results io.Reader) error {
	for decoder := json.NewDecoder(results); ; {
		var s shardFile
		if err := decoder.Decode(&s); err != nil {
			return err
		}
		if s.Format != shardFormat || s.Shard != g.shardAt(index) || !s.consistent() {
			return errors.New("the remote peerlab sent an incompatible result")
		}
		if err := g.add(&g.shards[index], &s); err != nil || s.Complete {
			return err
		}
	}
}

// add notes a result of a shard. While a repeated shard catches up, the result of the lost attempt
// stays.
func (g *Gathering) add(to *shardProgress, s *shardFile) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	found, cfg := &g.e.found, &g.e.cfg
	to.reached = max(to.reached, s.Reached)
	if s.Complete || s.Runs > to.best.Runs || s.failed() > to.best.failed() {
		found.Runs += s.Runs - to.best.Runs
		found.Failed += s.failed() - to.best.failed()
		to.best = *s
	}
	for _, group := range s.Groups {
		if group.Result != record.Inconclusive && g.known[group.Key] == 0 { // not reported yet; seeds begin at 1
			g.known[group.Key] = group.Seeds[0]
			cfg.Found(group.group())
		}
	}
	cfg.Status(fmt.Sprintf("%s; %d of %s done", g.e.progress(), g.complete(), phrase.Counted(len(g.shards), "shard")))
	if found.Failed > 0 && cfg.UntilFailure {
		return errFound
	}
	return nil
}

// complete returns the number of complete shards. The lock is held.
func (g *Gathering) complete() (n int) {
	for i := range g.shards {
		if g.shards[i].best.Complete {
			n++
		}
	}
	return n
}

// Finish merges the results of the shards, shrinks the failures, and returns the findings. ended
// says why the shards have ended early, or is nil. Call it after all calls of Follow have returned.
func (g *Gathering) Finish(ctx context.Context, ended error) (*Findings, error) {
	m := newShardMerger(g.e.cfg, Origin{})
	m.found.First, m.found.Last = m.cfg.First, m.cfg.First // Last grows as shards are added
	m.found.Complete = ended == nil || g.complete() == len(g.shards)
	for i := range g.shards {
		s := &g.shards[i].best
		if !m.found.Complete {
			m.add(s) // a partial result would not pass addChecked
		} else if err := m.addChecked(fmt.Sprint("shard ", i+1), s); err != nil {
			return nil, fmt.Errorf("shard %d: %w", i+1, err)
		}
	}
	if !m.found.Complete {
		m.found.Sometimes = nil // a line "sometimes …" may be true in a seed that did not run
	}
	if errors.Is(ended, errFound) {
		ended = nil
	}
	shrink := ended == nil
	m.finishMerged(ctx, shrink)
	return &m.found, errors.Join(ended, context.Cause(ctx), g.checkKnown(&m.found))
}

// checkKnown returns an error if a failure was seen only by an attempt whose machine was lost. The
// search must not pass then.
func (g *Gathering) checkKnown(found *Findings) error {
	groups := slices.Concat(found.Groups, found.WithoutVerdict)
	for _, key := range slices.Sorted(maps.Keys(g.known)) {
		switch {
		case slices.ContainsFunc(groups, func(group *Group) bool { return group.key == key }):
		case g.e.cfg.Study:
			return errors.New("a run failed, but its machine was lost and the failure did not recur; run the study again")
		default:
			const text = "seed %d failed, but its machine was lost and the failure did not recur; retry with --seeds %[1]d..%[1]d"
			return fmt.Errorf(text, g.known[key])
		}
	}
	return nil
}
