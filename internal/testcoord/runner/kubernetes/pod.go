package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"peerlab.example/peerlab/internal/testcoord/crew"
)

// container is the name of the container that runs a peer.
const container = "peer"

// pod is the state of a pod as kubectl prints it. It is empty if the cluster has made no pod yet.
type pod struct {
	Metadata struct {
		Name              string
		DeletionTimestamp string
		Annotations       map[string]string
	}
	Spec   struct{ NodeName string }
	Status struct {
		Phase, Reason, Message string
		Conditions             []struct{ Type, Status, Reason, Message string }
		ContainerStatuses      []struct {
			Name  string
			State containerState
		}
	}
	deleted bool   // whether the cluster does not list it any more
	refusal string // why the cluster refuses to create it
}

// containerState is the state of a container. Exactly one field is set.
type containerState struct {
	Waiting    *struct{ Reason, Message string }
	Running    *struct{}
	Terminated *struct {
		ExitCode        int
		Reason, Message string
	}
}

func (p pod) state() containerState {
	for _, s := range p.Status.ContainerStatuses {
		if s.Name == container {
			return s.State
		}
	}
	return containerState{}
}

// started reports whether the peer has started. Before that, it has no log.
func (p pod) started() bool {
	s := p.state()
	return s.Running != nil || s.Terminated != nil
}

type situation struct {
	// problem is a keyword for the problem. It stays the same when text changes, and is empty if
	// there is no problem.
	problem, text string
	ended         bool
}

func (p pod) situation() situation {
	s, status := p.state(), &p.Status
	switch {
	case p.refusal != "":
		return situation{problem: "FailedCreate", text: p.refusal}
	case s.Terminated != nil && s.Terminated.ExitCode == 0:
		return situation{ended: true}
	case s.Terminated != nil:
		problem := cmp.Or(status.Reason, s.Terminated.Reason, "Error")
		text := fmt.Sprintf("ended with exit code %d", s.Terminated.ExitCode)
		if problem != "Error" {
			text += " (" + problem + ")"
		}
		return situation{problem, explained(text, cmp.Or(s.Terminated.Message, status.Message)), true}
	case status.Phase == "Succeeded":
		return situation{ended: true}
	case p.deleted:
		return situation{"Deleted", "pod has ended: Deleted", true}
	case status.Phase == "Failed":
		problem := cmp.Or(status.Reason, status.Phase)
		return situation{problem, explained("pod has ended: "+problem, status.Message), true}
	case p.Metadata.DeletionTimestamp != "":
		return situation{problem: "Deleted", text: "pod is being deleted"}
	}
	for _, c := range status.Conditions {
		if c.Type == "PodScheduled" && c.Status == "False" {
			return situation{problem: c.Reason, text: explained("pod has no node: "+c.Reason, c.Message)}
		}
	}
	if w := s.Waiting; w != nil && w.Reason != "" && w.Reason != "ContainerCreating" && w.Reason != "PodInitializing" {
		problem := strings.Replace(w.Reason, "ImagePullBackOff", "ErrImagePull", 1) // the cluster alternates between the two
		return situation{problem: problem, text: explained("container does not start: "+w.Reason, w.Message)}
	}
	return situation{}
}

// String describes where the pod runs, or why it does not run.
func (p pod) String() string {
	now := p.situation()
	switch {
	case p.Metadata.Name == "":
		return cmp.Or(now.text, "the job has made no pod for it yet")
	case now.problem != "":
		return fmt.Sprintf("pod %s: %s", p.Metadata.Name, now.text)
	case p.Spec.NodeName == "":
		return fmt.Sprintf("pod %s is %s", p.Metadata.Name, p.Status.Phase)
	}
	return fmt.Sprintf("pod %s is %s on node %s", p.Metadata.Name, p.Status.Phase, p.Spec.NodeName)
}

// explained appends a message of the cluster to a text, as one line of limited length.
func explained(text, message string) string {
	const limit = 400 // bytes; schedulers write long messages about large clusters
	message = strings.Join(strings.Fields(message), " ")
	if len(message) > limit {
		message = strings.ToValidUTF8(message[:limit], "") + "…"
	}
	if message == "" {
		return text
	}
	return text + ": " + message
}

// process is a peer in a pod. It implements crew.Process.
type process struct {
	job      *job
	name     string
	running  context.Context // ends with the pod
	end      context.CancelFunc
	pod      pod    // guarded by job.mu; the last known state
	reported string // the last problem that was reported
}

// lastSeen returns the last known state of the pod.
func (p *process) lastSeen() pod {
	p.job.mu.Lock()
	defer p.job.mu.Unlock()
	return p.pod
}

func (p *process) Done() <-chan struct{} { return p.running.Done() }

// Status returns why the pod failed, or "".
func (p *process) Status() string { return p.lastSeen().situation().text }

// Signal sends nothing, because the pods end when the job is deleted. Kill marks the pod as ended,
// without waiting for it.
func (p *process) Signal(s crew.Signal) error {
	if s != crew.Kill {
		return errors.ErrUnsupported
	}
	p.end()
	return nil
}
