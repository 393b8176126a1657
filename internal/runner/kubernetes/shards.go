package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/runner/supervised"
	"peerlab.example/peerlab/internal/testcoord/lab"
)

// Search describes a search for failing seeds that runs in a cluster. The search is split into
// shards, and each shard runs its simulations in one pod.
type Search struct {
	// Title is the title of the suite.
	Title  string
	Shards int
	// For is how long the search runs, or 0 if it has no time limit.
	For time.Duration
	// Work runs a shard. It is called again if its pod is lost.
	Work supervised.Work
	// Say receives the name of the Job, and the problems of its pods.
	Say func(format string, args ...any)
}

// maxSearchTime is added to Search.For to get the deadline of the Job, in case it is never deleted.
const maxSearchTime = 7 * 24 * time.Hour

// CheckSearch returns an error if the flags do not allow RunSearch. Without --insecure, it also
// creates the certificates and the token.
func (r *Runner) CheckSearch(s *lab.Setup) error { return r.check(s, "--pods") }

// RunSearch runs the shards as an Indexed Job, and then deletes it. The cluster replaces pods that
// are lost.
func (r *Runner) RunSearch(ctx context.Context, setup *lab.Setup, s Search) (err error) {
	v := &manifestValues{
		Name: newName(s.Title), Suite: s.Title, Image: r.Image, Search: true, DeadlineSeconds: int((s.For + maxSearchTime).Seconds()),
	}
	for n := range s.Shards {
		v.Peers = append(v.Peers, fmt.Sprint("shard-", n+1))
	}
	workers := supervised.NewWorkers(v.Peers, s.Work)
	bound, err := workers.Start(ctx, setup)
	defer func() { err = errors.Join(err, workers.Close()) }()
	if err != nil {
		return err
	}
	addr := r.Reach(bound, true)
	v.Files, v.Args = workers.Launch(addr, runFilesDir)
	j, err := r.launch(ctx, v)
	if err != nil {
		return err
	}
	s.Say("%s", j.announcement(addr))
	stop := j.followShards(ctx, workers, s.Say)
	missing, err := workers.Wait(r.Timeout)
	stop()
	if len(missing) > 0 {
		err = j.explain(err, missing[0])
	}
	if left := j.close(ctx); left != nil { // the results are still true, and the cluster cleans up later
		s.Say("cannot delete the job %s: %v", j.name, left)
	}
	return err
}

// followShards reports the problems of the pods, until stop is called. Each pod runs a supervisor,
// which attaches (connects) to this process. If one exits with an error before any has attached,
// its replacement would do the same, so the search fails.
func (j *job) followShards(ctx context.Context, workers *supervised.Workers, say func(string, ...any)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var following sync.WaitGroup
	following.Go(func() {
		j.follow(ctx, func(line string) { say("%s", phrase.Clean(line)) }, func(name, why string) {
			if j.peer(name).lastSeen().condition().problem == problemError && !workers.Attached() {
				workers.Fail(j.explain(fmt.Errorf("%s exited before it attached: %s", name, why), name))
			}
		})
	})
	return func() {
		cancel()
		following.Wait()
	}
}

// explain adds the state and the last lines of a pod to an error.
func (j *job) explain(err error, name string) error {
	lines := phrase.Each(j.describe(j.peer(name).lastSeen()), func(line string) string {
		return name + " | " + phrase.Clean(line)
	})
	return fmt.Errorf("%w\n%s", err, strings.Join(lines, "\n"))
}
