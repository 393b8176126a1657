package kubernetes

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/runner"
	"peerlab.example/peerlab/internal/runner/supervised"
	"peerlab.example/peerlab/internal/testcoord/lab"
)

const (
	// These limit the time to create the job, to ask about its pods, and to delete it.
	launchTimeout, queryTimeout, deleteTimeout = 30 * time.Second, 10 * time.Second, 15 * time.Second
	// exitReasonTimeout is how long to wait until the cluster knows why a supervisor is gone. Kubelets
	// check about once a second.
	exitReasonTimeout = 10 * time.Second
	// linesShown limits the output about a failed pod.
	linesShown = 12
)

// pods is the supervised.Launcher that creates the pods of one run.
type pods struct {
	runner *Runner
	run    *lab.Job // the run of the suite
	job    *job     // its Kubernetes Job; nil before Open

	stop      context.CancelFunc // stops following the job
	following sync.WaitGroup
	// exitReasonDeadline returns the time until which Describe waits for a pod's exit reason. All
	// calls share it, so that the waits for many missing supervisors do not add up.
	exitReasonDeadline func() time.Time
}

// launch creates the Kubernetes Job. It adds a file for each pod to the Secret, such as 0.yaml, in
// which the pod with that index finds its peer's name.
func (r *Runner) launch(ctx context.Context, v *manifestValues) (*job, error) {
	for i, name := range v.Peers {
		v.Files[strconv.Itoa(i)+".yaml"] = fmt.Appendf(nil, "version: 1\nname: %q\n", name)
	}
	late := fmt.Errorf("%w: timed out after %s", errUnreachable, launchTimeout)
	bounded, stop := context.WithTimeoutCause(ctx, launchTimeout, late)
	defer stop()
	j, err := createJob(bounded, r.cluster, r.manifest, v)
	if err != nil && !errors.Is(err, errUnreachable) {
		return nil, &runner.UsageError{Err: err}
	}
	return j, err
}

// announcement returns the line that tells the user about a new job.
func (j *job) announcement(coordinator string) string {
	attach := "1 pod attaches"
	if n := len(j.peers); n != 1 {
		attach = strconv.Itoa(n) + " pods attach"
	}
	return fmt.Sprintf("job %s in namespace %s: %s to %s", j.name, j.cluster.Namespace, attach, coordinator)
}

func (p *pods) Open(ctx context.Context, plan lab.Plan, ended func(name, why string)) (err error) {
	if p.job, err = p.runner.launch(ctx, p.values(plan)); err != nil {
		return err
	}
	_, _ = fmt.Fprintln(p.run.Out, p.job.announcement(plan.Coordinator))
	for _, name := range p.run.Suite.Peers {
		if p.job.jobPerPeer && !hostname.MatchString(name) {
			const note = " is not the host name of its pod, which may have only lower-case letters, digits and hyphens"
			p.run.Book.Write(record.Change{Note: name + note})
		}
	}
	p.exitReasonDeadline = sync.OnceValue(func() time.Time { return time.Now().Add(exitReasonTimeout) })
	// After an interruption, follow must still report which pods end.
	follow, stopFollow := context.WithCancel(context.WithoutCancel(ctx))
	p.stop = stopFollow
	p.following.Go(func() {
		p.job.follow(follow, func(line string) { p.run.Book.Write(record.Change{Note: line}) }, ended)
	})
	return nil
}

// Describe returns the state of a pod, and the last lines of its output if they are available.
func (p *pods) Describe(name string) []string {
	peer := p.job.peer(name)
	if peer.lastSeen().condition().problem == "" {
		select {
		case <-peer.ended:
		case <-time.After(time.Until(p.exitReasonDeadline())):
		}
	}
	lines := p.job.describe(peer.lastSeen())
	if notPeerlab.MatchString(lines[0]) {
		lines = append(lines, "help: with Kubernetes, --image is an image whose entry point is peerlab; "+
			`name your program's image with --program-image, or with an "image" line in the suite`)
	}
	return lines
}

// notPeerlab matches the state of a pod that exited at once, as it does if the entry point of
// --image is not peerlab.
var notPeerlab = regexp.MustCompile(`exec: "(peer|copy-self)"|exit code (2|127)\b|in the init container supervisor`)

// describe returns the state of a pod and its last lines.
func (j *job) describe(now pod) []string {
	var text bytes.Buffer
	if c := now.container(); c.started() {
		ctx, stop := context.WithTimeout(context.Background(), queryTimeout)
		defer stop()
		// A deleted pod has no log, and not everybody may read logs.
		_ = j.cluster.run(ctx, nil, &text, "logs", now.Metadata.Name, "--container="+c.Name,
			"--tail="+strconv.Itoa(linesShown), "--limit-bytes="+strconv.Itoa(64<<10))
	}
	lines := []string{now.String()}
	for line := range strings.Lines(strings.ToValidUTF8(text.String(), "\ufffd")) {
		lines = append(lines, strings.TrimSuffix(line, "\n"))
	}
	return lines
}

// Close deletes the job. After a failed run, it first reports the latest problems of pods, because the
// run may have failed for one that the coordinator had not seen yet.
func (p *pods) Close(ctx context.Context, failed bool) error {
	p.stop()
	p.following.Wait()
	if failed {
		bounded, stop := context.WithTimeout(ctx, queryTimeout)
		defer stop()
		_ = p.job.listPods(bounded) // follow has reported if the pods cannot be watched
		for _, line := range p.job.newProblems() {
			_, _ = fmt.Fprintf(p.run.Out, "  %s\n", phrase.Clean(line))
		}
	}
	return p.job.close(ctx)
}

// values returns the data for the manifest template.
func (p *pods) values(plan lab.Plan) *manifestValues {
	of := p.run.Suite
	files, args := supervised.Launch(p.run, plan, runFilesDir)
	images := map[string]string{}
	for _, peer := range phrase.Without(of.Peers, supervised.WithoutImage(of)) {
		images[peer] = of.Program.Of(peer).Image
	}
	return &manifestValues{
		images: images,
		Name:   newName(of.Name), Suite: of.Name, Peers: of.Peers, Image: p.runner.Image, ProgramImage: p.runner.programImage,
		Server: of.Program.IsServer(), Files: files, Args: args, DeadlineSeconds: int(p.deadline().Seconds()),
	}
}

// deadline returns the time limit of the job, in case it is never deleted. It must be longer than
// any run. Suites without a limit, and runs that people inspect, get a day.
func (p *pods) deadline() time.Duration {
	limit := cmp.Or(p.run.Suite.Timeout, p.run.Timeout)
	if limit == 0 || p.run.ByHand != "" {
		limit = 24 * time.Hour
	}
	return p.runner.Timeout + limit + 15*time.Minute // for builds, and for cleanup
}
