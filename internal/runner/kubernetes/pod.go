package kubernetes

import (
	"cmp"
	"fmt"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// container is the name of the container that runs a peer's supervisor.
const container = "peer"

// pod is the state of a pod as kubectl prints it. It is empty if the cluster has made no pod yet.
type pod struct {
	Metadata struct {
		Name                string
		CreationTimestamp   string // in UTC, so that it can be compared as text
		DeletionTimestamp   string
		Annotations, Labels map[string]string
	}
	Spec   struct{ NodeName string }
	Status struct {
		Phase, Reason, Message string
		Conditions             []struct{ Type, Status, Reason, Message string }

		InitContainerStatuses, ContainerStatuses []containerStatus
	}
	deleted     bool   // whether the cluster does not list it any more
	refusal     string // why the cluster refuses to create it
	lacksRights bool   // whether it refuses because the pod asks for root or NET_ADMIN
}

// containerStatus is the state of a container. Exactly one field of State is set.
type containerStatus struct {
	Name  string
	State struct {
		Waiting    *struct{ Reason, Message string }
		Running    *struct{}
		Terminated *struct {
			ExitCode        int
			Reason, Message string
		}
	}
}

// stuck reports whether the container waits because of a problem.
func (c containerStatus) stuck() bool {
	w := c.State.Waiting
	return w != nil && w.Reason != "" && w.Reason != "ContainerCreating" && w.Reason != "PodInitializing"
}

// started reports whether the container has started. Before that, it has no log.
func (c containerStatus) started() bool { return c.State.Running != nil || c.State.Terminated != nil }

// container returns the peer's container, or the init container that keeps it from starting.
func (p pod) container() (peer containerStatus) {
	for _, c := range p.Status.ContainerStatuses {
		if c.Name == container {
			peer = c
		}
	}
	for _, c := range p.Status.InitContainerStatuses {
		end := c.State.Terminated
		failed := end != nil && end.ExitCode != 0
		if !peer.started() && (c.stuck() || failed) {
			return c
		}
	}
	return peer
}

const (
	// problemCompleted marks a pod whose supervisor exited with 0, as all do after the run.
	problemCompleted = "Completed"
	// problemError marks a pod that exited with an error for which the cluster knows no reason.
	problemError = "Error"
)

// noRights explains a cluster that refuses the pods of servers.
const noRights = "the cluster rejected the pod: a server needs root and NET_ADMIN, and an image needs root; " +
	"choose a --namespace that allows them, such as one with the label pod-security.kubernetes.io/enforce=privileged, " +
	"or use --runner docker or netns"

// podCondition summarizes the status of a pod. text describes its problem, and ended is set if it
// has terminated or will never start.
type podCondition struct {
	// problem is a keyword for the problem. It stays the same when text changes, and is empty if
	// there is no problem.
	problem, text string
	ended         bool
}

// condition derives the summary from the status that Kubernetes reports.
func (p pod) condition() podCondition {
	c, status := p.container(), &p.Status
	switch end := c.State.Terminated; {
	case p.lacksRights:
		// problem stays empty, because the run fails with this text anyway.
		return podCondition{text: noRights, ended: true}
	case p.refusal != "":
		return podCondition{problem: "FailedCreate", text: p.refusal}
	case p.deleted || p.Metadata.DeletionTimestamp != "":
		text := withClusterMessage("pod was deleted", cmp.Or(p.disruption(), status.Message))
		return podCondition{problem: "Deleted", text: text, ended: true}
	case end != nil:
		problem := cmp.Or(status.Reason, end.Reason, problemError)
		text := fmt.Sprintf("pod terminated with exit code %d", end.ExitCode)
		if c.Name != container {
			text += " in the init container " + c.Name
		}
		if problem != problemError && problem != problemCompleted {
			text += " (" + problem + ")"
		}
		text = withClusterMessage(text, cmp.Or(end.Message, status.Message))
		return podCondition{problem: problem, text: text, ended: true}
	case status.Phase == "Failed" || status.Phase == "Succeeded":
		problem := cmp.Or(status.Reason, status.Phase)
		text := withClusterMessage("pod terminated: "+problem, status.Message)
		return podCondition{problem: problem, text: text, ended: true}
	}
	for _, c := range status.Conditions {
		if c.Type == "PodScheduled" && c.Status == "False" {
			return podCondition{problem: c.Reason, text: withClusterMessage("pod is not scheduled: "+c.Reason, c.Message)}
		}
	}
	if w := c.State.Waiting; c.stuck() {
		problem := strings.Replace(w.Reason, "ImagePullBackOff", "ErrImagePull", 1) // the cluster alternates between the two
		return podCondition{problem: problem, text: withClusterMessage("container failed to start: "+w.Reason, w.Message)}
	}
	return podCondition{}
}

// disruption returns why the cluster removes the pod, such as an eviction, or "".
func (p pod) disruption() string {
	for _, c := range p.Status.Conditions {
		if c.Type == "DisruptionTarget" && c.Status == "True" {
			return c.Message
		}
	}
	return ""
}

// String describes where the pod runs, or why it does not run.
func (p pod) String() string {
	now := p.condition()
	switch {
	case p.Metadata.Name == "":
		return cmp.Or(p.refusal, "the job has not created its pod yet")
	case now.problem != "":
		return p.Metadata.Name + ": " + now.text
	case p.Spec.NodeName == "":
		return fmt.Sprintf("pod %s is %s", p.Metadata.Name, p.Status.Phase)
	}
	return fmt.Sprintf("pod %s is %s on node %s", p.Metadata.Name, p.Status.Phase, p.Spec.NodeName)
}

// withClusterMessage appends a message of the cluster to a text, as one line of limited length.
func withClusterMessage(text, message string) string {
	const limit = 400 // bytes; schedulers write long messages about large clusters
	message = phrase.CutBytes(strings.Join(strings.Fields(message), " "), limit)
	if message == "" {
		return text
	}
	return text + ": " + message
}
