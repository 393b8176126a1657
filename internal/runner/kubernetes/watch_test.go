package kubernetes

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testkit/await"
)

// podEvent returns an event of a watch about the pod of a peer.
func podEvent(kind string, index int, phase string) string {
	return fmt.Sprintf(`{"type":%q,"object":{"metadata":{"name":"peerlab-first-%d","annotations":{%q:"%[2]d"}},"status":{"phase":%[4]q}}}`,
		kind, index, indexKey, phase)
}

const running = `"phase":"Running"`

// watching returns a job with two running pods, and a watch that has printed some events and goes on.
func watching(t *testing.T, events ...string) (*job, *watch) {
	t.Helper()
	c := recorded(t, map[string]string{"create": createdJob, "get pods": podList(running, running), "watch": strings.Join(events, "\n")})
	j := create(t, c, "alice", "bob")
	look(t, j)
	w := j.watch(t.Context())
	t.Cleanup(w.close)
	return j, w
}

// refreshUntil refreshes the pods until the last peer has a problem.
func refreshUntil(t *testing.T, j *job, w *watch, problem string) {
	t.Helper()
	await.Success(t, time.Minute, func() error {
		if _, err := j.refresh(t.Context(), w); err != nil {
			t.Error(err)
		}
		if got := j.peer("bob").lastSeen().condition().problem; got != problem {
			return fmt.Errorf("bob has the problem %q, want %q", got, problem)
		}
		return nil
	})
}

func TestWatchReplacesLists(t *testing.T) {
	t.Parallel()
	for kind, problem := range map[string]string{"MODIFIED": "Failed", "DELETED": "Deleted"} {
		j, w := watching(t, podEvent("ADDED", 0, "Running"), podEvent("ADDED", 1, "Running"), podEvent(kind, 1, "Failed"))
		refreshUntil(t, j, w, problem)
		answer(t, j.cluster, "get pods.err", "the pods were listed")
		refreshUntil(t, j, w, problem)
		if got := j.livePodNames(); !slices.Equal(got, []string{"peerlab-first-0"}) {
			t.Errorf("%s: got the running pods %q, want only the first", kind, got)
		}
	}
}

func TestPodDeletedBeforeTheWatch(t *testing.T) {
	t.Parallel()
	j, w := watching(t, podEvent("ADDED", 0, "Running"))
	answer(t, j.cluster, "get pods", podList(running))
	refreshUntil(t, j, w, "Deleted")
}

// TestWatchEnds checks that lists take the place of a watch, until it is time for the next one.
func TestWatchEnds(t *testing.T) {
	t.Parallel()
	added := podEvent("ADDED", 0, "Running") + podEvent("ADDED", 1, "Running")
	for file, output := range map[string]string{
		"watch pods": added,
		"watch":      added + `{"type":"ERROR","object":{"kind":"Status","status":"Failure","reason":"Expired","code":410}}`,
		"watch.err":  `Error from server (Forbidden): pods is forbidden: User "a" cannot watch resource "pods"`,
	} {
		c := recorded(t, map[string]string{"create": createdJob, "get pods": podList(running, `"phase":"Failed"`), file: output})
		j := create(t, c, "alice", "bob")
		first := j.watch(t.Context())
		first.running.Wait()
		first.began = time.Now()
		if next, err := j.refresh(t.Context(), first); next != first || err != nil || !j.peer("bob").lastSeen().condition().ended {
			t.Errorf("%s: got error %v and %v, want the failure of bob from a list", file, err, j.peer("bob").lastSeen())
		}
		first.began = first.began.Add(-minWatchInterval)
		next, _ := j.refresh(t.Context(), first)
		if next.close(); next == first {
			t.Errorf("%s: got no new watch", file)
		}
	}
}
