package kubernetes

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"text/template"
)

// job is the Kubernetes Job of a run, with a pod for each peer. If each peer has its own Job, the
// first one owns the others. It is safe for concurrent use.
type job struct {
	cluster            cluster
	name, uid          string
	privileged         bool // whether the pods ask for root, or for the privileges of a third-party server
	replacesFailedPods bool // whether the cluster does so
	jobPerPeer         bool // whether each peer has its own Job
	peers              []*peerPod
	mu                 sync.Mutex // guards the pods of peers
}

// peerPod is the last known state of a peer's pod.
type peerPod struct {
	job      *job
	name     string
	pod      pod           // guarded by job.mu; the last known state
	ended    chan struct{} // closed when the pod has ended, or will never begin
	reported string        // the last problem that was reported
}

// lastSeen returns the last known state of the pod.
func (p *peerPod) lastSeen() pod {
	p.job.mu.Lock()
	defer p.job.mu.Unlock()
	return p.pod
}

// createJob creates the objects of a run. It does not wait for the pods. After an error, nothing is
// left in the cluster.
func createJob(ctx context.Context, c cluster, manifest *template.Template, run *manifestValues) (*job, error) {
	if err := checkManifest(manifest, run); err != nil {
		return nil, err
	}
	j := &job{
		cluster:            c,
		name:               run.Name,
		privileged:         run.Server || len(run.images) > 0, // a supervisor needs root to become an image's USER
		replacesFailedPods: run.Search,                        // such pods run simulations, and are not peers
		jobPerPeer:         run.needsOwnJobs(manifest),
	}
	render := renderObjects
	if j.jobPerPeer {
		render = renderJobPerPeer
	}
	jobObject, others, err := render(manifest, run)
	if err != nil {
		return nil, err
	}
	for _, name := range run.Peers {
		j.peers = append(j.peers, &peerPod{job: j, name: name, ended: make(chan struct{})})
	}
	answer, err := c.create(ctx, jobObject)
	switch {
	case err == nil:
		err = j.createOthers(ctx, answer, others)
	case ctx.Err() == nil: // kubectl has failed by itself, so there is no Job to delete
		return nil, err
	}
	// Either createOthers has failed, or ctx has ended, perhaps after kubectl created the Job.
	if err != nil {
		return nil, errors.Join(err, j.close(ctx))
	}
	return j, nil
}

// createOthers makes the Job the owner of the other objects, and creates them. answer is what
// kubectl printed when it created the Job: its name, namespace and UID. Even if this program is
// killed, the Job ends at its time limit, and the cluster later deletes it with these objects. The
// pods start only when their Secret exists, which is one of these objects.
func (j *job) createOthers(ctx context.Context, answer string, others []object) error {
	if _, err := fmt.Sscan(answer, &j.name, &j.cluster.Namespace, &j.uid); err != nil {
		return fmt.Errorf("kubectl create: %w", err)
	}
	if len(others) == 0 {
		return nil
	}
	for _, o := range others {
		metadata, _ := o["metadata"].(object)
		if metadata == nil {
			metadata = object{}
			o["metadata"] = metadata
		}
		metadata["ownerReferences"] = []object{{"apiVersion": "batch/v1", "kind": "Job", "name": j.name, "uid": j.uid}}
	}
	_, err := j.cluster.create(ctx, others...)
	return err
}

// create creates objects. For a single object, it returns the name, the namespace and the UID.
func (c cluster) create(ctx context.Context, objects ...object) (string, error) {
	var input, answer bytes.Buffer
	for _, o := range objects {
		if err := json.NewEncoder(&input).Encode(o); err != nil {
			return "", err
		}
	}
	const output = "--output=jsonpath={.metadata.name} {.metadata.namespace} {.metadata.uid}"
	err := c.run(ctx, &input, &answer, "create", "--filename=-", output)
	return answer.String(), err
}

// close deletes the Job, even if ctx has ended. The cluster then deletes its pods, the Secret and
// all other objects of the run.
func (j *job) close(ctx context.Context) error {
	bounded, stop := context.WithTimeout(context.WithoutCancel(ctx), deleteTimeout)
	defer stop()
	var ignored bytes.Buffer
	return j.cluster.run(bounded, nil, &ignored, "delete", "job", j.name, "--ignore-not-found", "--wait=false",
		"--interactive=false", "--cascade=background", "--dry-run=none") // a kuberc may have other defaults
}

// peer returns the pod of a peer.
func (j *job) peer(name string) *peerPod {
	return j.peers[slices.IndexFunc(j.peers, func(p *peerPod) bool { return p.name == name })]
}
