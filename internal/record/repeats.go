package record

import (
	"fmt"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// RepeatCounts says how many values of set workloads some read has returned more than once.
type RepeatCounts struct {
	Values   int `json:"values"`
	Repeated int `json:"repeated"`
	// Watched is how long "duplicates none" has watched for repeats after the load and the faults.
	// It is nil without that setting, and if the workload failed earlier. A sum has the shortest.
	Watched *time.Duration `json:"watched_ns,omitempty"`
}

// Add adds other counts.
func (n *RepeatCounts) Add(other RepeatCounts) {
	n.Values += other.Values
	n.Repeated += other.Repeated
	if other.Watched != nil && (n.Watched == nil || *other.Watched < *n.Watched) {
		n.Watched = other.Watched
	}
}

// Summary describes the counts. It is "" if no value was repeated, and no workload forbade that.
func (n *RepeatCounts) Summary() string {
	text := fmt.Sprintf("%d of %d values were repeated", n.Repeated, n.Values)
	switch {
	case n.Watched == nil && n.Repeated == 0:
		return ""
	case n.Watched == nil:
		return text
	case *n.Watched == 0:
		return text + ` (did not watch for late repeats; set "recovery" to do so)`
	}
	return fmt.Sprintf("%s (watched for %s)", text, phrase.Duration(*n.Watched))
}

// Repeats adds up the counts of all set workloads.
func (r *Run) Repeats() (n RepeatCounts) {
	for _, s := range r.Steps {
		n.Add(s.Repeats)
	}
	return n
}
