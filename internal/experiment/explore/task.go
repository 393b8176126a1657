package explore

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Task asks another machine to run one shard of a search, that is, a part of its seeds. It carries
// all that the machine needs from the parsed suite, because that machine may not know the suite's
// commands, and then cannot parse it.
type Task struct {
	// Spec is the simulation to run with each seed. It has the text of the suite.
	Spec sim.Spec
	// ChaosLines are the line numbers of the "chaos" lines in that text.
	ChaosLines []int
	File       string   // the name of the suite's file
	Peers      []string // the names of the suite's peers

	First, Last uint64        // the range of seeds of the whole search
	AtLeast     uint64        // the shard runs up to this seed even after the time budget is used up
	Shard       Shard         `json:"Share"` // selects the seeds of that range that this machine runs
	For         time.Duration // the time budget of the search, or 0
	Spent       time.Duration // how much of that budget is already used up
	Study       bool          // the seeds only number the runs of a study
	// Probe is the checksum of the sender's run of the seed First, or "" if its simulation aborted.
	// The machine must get the same, which shows that both simulate alike.
	Probe string
}

// reportEvery is the shortest time between two results of a Task, unless there is a new kind of failure.
const reportEvery = time.Second

// errRemoteRunDiffers is returned if a machine cannot repeat a run of the machine that has sent it a Task.
var errRemoteRunDiffers = errors.New("the remote peerlab produces a different run from the same seed")

// Do runs the seeds of the task. It writes its results so far to out from time to time, for Gathering.Follow.
func (t *Task) Do(ctx context.Context, jobs int, run Runner, out io.Writer) error {
	e := t.explorer(jobs, run)
	got, err := e.probe(ctx)
	if err != nil {
		return err
	}
	if got != t.Probe {
		return errRemoteRunDiffers
	}
	results := json.NewEncoder(out)
	var reported time.Time
	// A new kind of failure is reported without delay.
	e.cfg.Found = func(*Group) { reported = time.Time{} }
	e.cfg.Status = func(string) {
		if time.Since(reported) >= reportEvery {
			reported = time.Now()
			_ = results.Encode(e.shard()) // if this fails, the final Encode below fails too
		}
	}
	e.began = time.Now().Add(-t.Spent)
	if err := cmp.Or(e.search(ctx), context.Cause(ctx)); err != nil {
		return err
	}
	return results.Encode(e.shard())
}

// explorer returns an explorer that can search, but not shrink.
func (t *Task) explorer(jobs int, run Runner) *explorer {
	e := newExplorer(Config{
		Spec: t.Spec, Suite: &suite.Suite{File: t.File, Peers: t.Peers}, First: t.First, Last: t.Last, Shard: t.Shard,
		For: t.For, AtLeast: t.AtLeast, Study: t.Study, Jobs: jobs, Run: run,
	})
	for _, number := range t.ChaosLines {
		e.text.chaos[number] = &chaosLine{}
	}
	return e
}

// probe returns a checksum of the run of the first seed, or "" if its simulation aborts.
func (e *explorer) probe(ctx context.Context) (string, error) {
	run, _, err := e.run(ctx, e.cfg.First, e.searchedVariant(), gracefulEnd)
	if err := cmp.Or(context.Cause(ctx), err); err != nil || run == nil || !run.Over {
		return "", err
	}
	return checksum(run), nil
}

// checksum covers all times of a run. Almost any difference in a simulation changes them.
func checksum(run *record.Run) string {
	sum := sha256.New()
	for _, s := range run.Steps {
		_, _ = fmt.Fprintln(sum, s.Line, s.Status, s.Start, s.Duration)
	}
	for _, e := range run.Events {
		_, _ = fmt.Fprintln(sum, e.At)
	}
	_, _ = fmt.Fprintln(sum, run.Duration)
	return fmt.Sprintf("%x", sum.Sum(nil))
}
