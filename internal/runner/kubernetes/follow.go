package kubernetes

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
)

const (
	pollInterval = 2 * time.Second
	// minWatchInterval is the least time between the starts of two watches. A watch ends at once if
	// the user has no permission to watch pods, and should not be retried at every poll.
	minWatchInterval = time.Minute
)

// indexKey names the annotation or label with the index of a pod's peer.
const indexKey = "batch.kubernetes.io/job-completion-index"

// follow polls the state of the pods until ctx ends. It calls note for each new problem, and ended
// with the reason when a pod has terminated. It reads the state from a "kubectl get --watch" where
// it can, and lists the pods otherwise.
func (j *job) follow(ctx context.Context, note func(string), ended func(name, why string)) {
	lastError := ""
	w := j.watch(ctx)
	defer func() { w.close() }()
	for ctx.Err() == nil {
		var err error
		w, err = j.refresh(ctx, w)
		if err != nil && ctx.Err() == nil && err.Error() != lastError {
			lastError = err.Error()
			note("cannot watch pods: " + lastError)
		}
		for _, line := range j.newProblems() {
			note(line)
		}
		for _, p := range j.peers {
			select {
			case <-p.ended:
			default:
				if current := p.lastSeen().condition(); current.ended {
					close(p.ended)
					ended(p.name, current.text)
				}
			}
		}
		_ = sleep.For(ctx, pollInterval) // the loop ends with ctx
	}
}

// newProblems describes the problems that were not reported yet. Peers with the same problem share
// a line.
func (j *job) newProblems() (lines []string) {
	affected := map[string][]string{} // names of peers, by text
	for _, p := range j.peers {
		current := p.lastSeen().condition()
		if current.problem != "" && current.problem != problemCompleted && current.problem != p.reported {
			affected[current.text] = append(affected[current.text], p.name)
		}
		p.reported = current.problem
	}
	for _, text := range slices.Sorted(maps.Keys(affected)) {
		lines = append(lines, phrase.JoinFirst(affected[text], 5, ", ")+": "+text)
	}
	return lines
}

// refresh updates the state of the pods from a watch. If the watch lacks one of the live pods,
// refresh lists the pods instead. It returns the watch for the next call, which may be a new one.
func (j *job) refresh(ctx context.Context, w *watch) (*watch, error) {
	if pods, ok := w.pods(j.livePodNames()); ok {
		j.update(ctx, pods)
		return w, nil
	}
	if w.ended() && time.Since(w.began) >= minWatchInterval {
		w.close()
		w = j.watch(ctx)
	}
	return w, j.listPods(ctx)
}

// livePodNames returns the names of the pods that have been seen, and have not ended.
func (j *job) livePodNames() (names []string) {
	for _, p := range j.peers {
		if last := p.lastSeen(); last.Metadata.Name != "" && !last.condition().ended {
			names = append(names, last.Metadata.Name)
		}
	}
	return names
}

// getPodsArgs returns the arguments with which kubectl lists the pods of the job.
func (j *job) getPodsArgs() []string {
	selector := "batch.kubernetes.io/controller-uid=" + j.uid
	if j.jobPerPeer { // j stands for several Kubernetes Jobs
		selector = runLabel + "=" + j.name
	}
	return []string{"get", "pods", "--selector=" + selector, "--output=json"}
}

// listPods reads the state of all pods.
func (j *job) listPods(ctx context.Context) error {
	var answer bytes.Buffer
	if err := j.cluster.run(ctx, nil, &answer, j.getPodsArgs()...); err != nil {
		return err
	}
	var list struct{ Items []pod }
	if err := json.Unmarshal(answer.Bytes(), &list); err != nil {
		return fmt.Errorf("kubectl get pods: %w", err)
	}
	j.update(ctx, list.Items)
	return nil
}

// update records the state of the pods that exist now. A terminated pod keeps its state even if it
// is deleted later, until another pod replaces it.
func (j *job) update(ctx context.Context, all []pod) {
	pods, refusal := map[int]pod{}, ""
	for _, found := range all {
		i, err := strconv.Atoi(cmp.Or(found.Metadata.Annotations[indexKey], found.Metadata.Labels[indexKey]))
		if err == nil && found.Metadata.CreationTimestamp >= pods[i].Metadata.CreationTimestamp {
			pods[i] = found
		}
	}
	if len(pods) < len(j.peers) {
		refusal = j.findRefusal(ctx, pods)
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	for i, p := range j.peers {
		current, exists := pods[i]
		switch {
		// A newer pod has replaced it.
		case j.replacesFailedPods && exists && current.Metadata.CreationTimestamp > p.pod.Metadata.CreationTimestamp:
			p.pod = current
		case p.pod.condition().ended: // it keeps its final state
		case exists:
			p.pod = current
		case p.pod.Metadata.Name != "": // it was seen earlier, and is gone now
			p.pod.deleted = true
		default: // the cluster has never created it
			p.pod.refusal = refusal
			p.pod.lacksRights = j.privileged && aboutRights.MatchString(refusal)
		}
	}
}

// aboutRights matches the messages with which Pod Security, OpenShift and common policies reject a
// pod that asks for too many privileges.
var aboutRights = regexp.MustCompile(`(?i)PodSecurity|security context|NET_ADMIN|capabilit|runAs|as.(non.?)?root`)

// findRefusal returns why the cluster refuses to create the first pod that is missing, or "".
func (j *job) findRefusal(ctx context.Context, pods map[int]pod) string {
	jobSelector := "uid=" + j.uid
	if j.jobPerPeer {
		missing := 0
		for pods[missing].Metadata.Name != "" {
			missing++
		}
		jobSelector = "name=" + jobName(j.name, missing)
	}
	var answer bytes.Buffer
	err := j.cluster.run(ctx, nil, &answer, "get", "events",
		"--field-selector=reason=FailedCreate,involvedObject."+jobSelector,
		"--output=jsonpath={.items[-1:].reason}: {.items[-1:].message}")
	if err != nil {
		return "" // there is no event, or this user may not read events
	}
	return withClusterMessage("the job cannot create pods", answer.String())
}
