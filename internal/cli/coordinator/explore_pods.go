package coordinator

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"

	"github.com/spf13/cobra"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/experiment/study"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/runner/kubernetes"
	runnersim "peerlab.example/peerlab/internal/runner/sim"
	"peerlab.example/peerlab/internal/runner/supervised"
	"peerlab.example/peerlab/internal/sim"
)

// This file implements --pods, which spreads the seeds of "explore" or "study" over the pods of a
// Kubernetes cluster. Each pod simulates one shard (a subset of the seeds), and streams its results
// back. The programs that a pod needs are built here, and uploaded as a kit (runnersim.Kit).

const (
	// maxPods is low enough for the names of all shards to fit in one Secret.
	maxPods = 10_000
	// shardWorker is the hidden command that runs a shard in a pod.
	shardWorker = "shard-worker"
	imageAdvice = "help: --image needs the same version of peerlab as this machine, built with the tag peerlab_guest, as in its Dockerfile"
)

// podFlags are the flags of --runner kubernetes that also work with --pods.
var podFlags = []string{"image", "listen", "advertise", "attach-timeout", "manifest", "namespace", "kubeconfig", "context"}

// podTask is what a pod reads, as JSON, from its standard input.
type podTask struct {
	Task *explore.Task
	// Grid lists the points of a study: the combinations of parameter values at which the suite
	// runs. It is nil for "explore".
	Grid *study.Grid
	// Kits has a kit for each distinct build.
	Kits []*runnersim.Kit
	// KitOf has an index into Kits for each point of a study. For "explore", it has one element.
	KitOf []int
}

// checkPods checks --pods and the flags of the cluster.
func (f *searchSession) checkPods(cmd *cobra.Command) error {
	flags, r := cmd.Flags(), &f.real
	if f.pods < 1 || f.pods > maxPods {
		return cmdline.UsageError(fmt.Errorf("--pods %d: must be between 1 and %d", f.pods, maxPods))
	}
	// These flags are normally rejected without --runner kubernetes. Allow them here.
	for _, name := range podFlags {
		delete(r.runnersOfFlag, name)
	}
	if err := r.checkFlags(cmd, &f.explore.Jobs); err != nil {
		return err
	}
	if err := r.common.FromEnvironment(cmd); err != nil {
		return err
	}
	r.Secrets, r.ListenSet = r.common.Secrets, flags.Changed("listen")
	return withExitCode(f.cluster().CheckSearch(&r.Setup))
}

// cluster returns the Kubernetes runner, which holds the flags that select the cluster.
func (f *searchSession) cluster() *kubernetes.Runner {
	return f.real.runners[slices.Index(runnerNames(), "kubernetes")].(*kubernetes.Runner) //nolint:forcetypeassert // it has this name
}

// searchInPods runs all seeds in pods, and merges their results. It then shrinks the failures on
// this machine.
func (f *searchSession) searchInPods(ctx context.Context) (*explore.Findings, error) {
	if _, err := f.real.openLogsAndSecurity(f.std.Err); err != nil {
		return nil, err
	}
	localTask, err := f.podTask(ctx)
	if err != nil {
		return nil, err
	}
	shards, err := explore.Gather(ctx, f.explore, f.pods)
	if err != nil {
		return nil, err
	}
	err = f.cluster().RunSearch(ctx, &f.real.Setup, kubernetes.Search{
		Title: f.explore.Suite.Name, Shards: f.pods, For: f.explore.For,
		Work: shardWork(localTask, shards), Say: cmdline.NoticePrinter(f.std.Err),
	})
	if _, ok := errors.AsType[*supervised.ExitError](err); ok {
		err = fmt.Errorf("%w\n%s", err, imageAdvice)
	}
	return shards.Finish(ctx, withExitCode(err))
}

// podTask returns the input that all pods share. Its Task is not set yet, and its paths are still
// local.
func (f *searchSession) podTask(ctx context.Context) (podTask, error) {
	specs, indexes := f.distinctBuilds()
	t := podTask{Grid: f.grid, KitOf: indexes}
	for _, spec := range specs {
		kit, err := f.Kit(ctx, &f.setup, spec)
		if err != nil {
			return t, withExitCode(err)
		}
		t.Kits = append(t.Kits, kit)
	}
	return t, nil
}

// shardWork returns the function that runs one shard in a pod. It uploads the programs, starts
// shardWorker there, and streams the results into shards.
func shardWork(local podTask, shards *explore.Gathering) supervised.Work {
	return func(ctx context.Context, index int, w *supervised.Worker) error {
		remote, paths := podTask{Grid: local.Grid, KitOf: local.KitOf}, map[string]string{}
		sendOnce := func(file string) (_ string, err error) {
			if paths[file] == "" {
				paths[file], err = w.Send(ctx, file)
			}
			return paths[file], err
		}
		for _, kit := range local.Kits {
			sent, err := kit.Send(sendOnce)
			if err != nil {
				return err
			}
			remote.Kits = append(remote.Kits, sent)
		}
		remote.Task = shards.Task(index)
		task, err := json.Marshal(remote)
		if err != nil {
			return err
		}
		return w.RunItself(ctx, []string{"coordinator", shardWorker}, task, func(results io.Reader) error {
			return shards.Follow(index, results)
		})
	}
}

func newShardWorker(std cmdline.Stdio) *cobra.Command {
	return &cobra.Command{
		Use: shardWorker, Short: "run a shard for --pods", Hidden: true, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return runShard(cmd.Context(), std) },
	}
}

// runShard reads a podTask, and prints its results.
func runShard(ctx context.Context, std cmdline.Stdio) error {
	var in podTask
	if err := json.NewDecoder(std.In).Decode(&in); err != nil {
		return fmt.Errorf("read the task: %w", err)
	}
	if len(in.Kits) == 0 || len(in.KitOf) == 0 || in.Task == nil || len(in.Task.Spec.Sources) == 0 {
		return errors.New("read the task: incomplete input")
	}
	pool := in.Kits[0].Open(cmdline.SelfCommand) // all kits have the same build of peerlab, so any will do
	defer pool.Close()
	return in.Task.Do(ctx, runtime.GOMAXPROCS(0), in.runner(pool), std.Out)
}

// runner returns the function that simulates the seeds of the task.
func (t *podTask) runner(pool *sim.Pool) explore.Runner {
	runnerFor := func(index int, peers []string) explore.Runner {
		return func(ctx context.Context, spec *sim.Spec) (*record.Run, error) {
			t.Kits[t.KitOf[index]].Complete(spec)
			book := record.New(record.Run{File: t.Task.File, Peers: peers, Runner: sim.RunnerName, Seed: spec.Seed})
			_, _, err := pool.Run(ctx, spec, book)
			return simulationResult(book, err)
		}
	}
	if t.Grid == nil {
		return runnerFor(0, t.Task.Peers)
	}
	var runners []explore.Runner
	for i, p := range t.Grid.Points {
		runners = append(runners, runnerFor(i, p.Peers))
	}
	return t.Grid.Runner(runners)
}
