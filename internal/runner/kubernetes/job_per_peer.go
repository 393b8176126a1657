package kubernetes

import (
	"cmp"
	"fmt"
	"regexp"
	"text/template"
)

// Normally one Indexed Job has the pods of all peers. This file gives each peer a Job of its own
// instead. That is needed if the suite names images or runs third-party servers, because the pods
// of one Job cannot have different images, and an Indexed Job chooses their host names.

// ownJob describes the Job of one peer.
type ownJob struct {
	Name     string // the name of the Job
	Index    int    // the position of the peer in the suite
	Hostname string // the peer's name, or "" if that is not a valid host name for a pod
	Image    bool   // whether the suite names the image, so that the program runs as its USER
}

// runLabel is set on all pods of a run whose peers have their own Jobs. Its value is the name of
// the first Job.
const runLabel = "peerlab.example/run"

// userFile is where an init container notes the USER of an image.
const userFile = "/.peerlab/user"

var hostname = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`)

// jobName returns the name of a peer's own Job. The first has the name of the run.
func jobName(run string, index int) string {
	if index == 0 {
		return run
	}
	return fmt.Sprintf("%s-%d", run, index)
}

// forPeer returns the values with which the manifest template renders the Job of one peer.
func (v *manifestValues) forPeer(index int) *manifestValues {
	values, peer := *v, v.Peers[index]
	values.ProgramImage = cmp.Or(v.images[peer], v.ProgramImage)
	values.Own = &ownJob{
		Name: jobName(v.Name, index), Index: index, Hostname: hostname.FindString(peer), Image: v.images[peer] != "",
	}
	return &values
}

// needsOwnJobs reports whether each peer gets its own Job: the peers are servers or have images,
// and the manifest template uses .Own. It tests the latter by rendering the template with and
// without that value.
func (v *manifestValues) needsOwnJobs(manifest *template.Template) bool {
	if len(v.Peers) == 0 || !v.Server && len(v.images) == 0 {
		return false
	}
	shared := v.forPeer(0)
	shared.Own = nil
	return !sameText(manifest, v.forPeer(0), shared)
}

// renderJobPerPeer renders the manifest once for each peer. It returns the Job of the first peer,
// and all other objects, which include the Jobs of the other peers.
func renderJobPerPeer(manifest *template.Template, run *manifestValues) (first object, others []object, err error) {
	first, others, err = renderObjects(manifest, run.forPeer(0))
	for i := 1; i < len(run.Peers) && err == nil; i++ {
		var job object
		job, _, err = renderObjects(manifest, run.forPeer(i))
		others = append(others, job)
	}
	return first, others, err
}
