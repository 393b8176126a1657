package kubernetes

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/testkit/testfile"
)

const createdJob = "peerlab-first lab 11-22"

// podList returns the output of "kubectl get pods" for pods with these statuses.
func podList(statuses ...string) string {
	var pods []string
	for i, status := range statuses {
		index := strconv.Itoa(i)
		pods = append(pods, `{"metadata":{"name":"peerlab-first-`+index+`",`+
			`"annotations":{"batch.kubernetes.io/job-completion-index":"`+index+`"}},"spec":{"nodeName":"node-1"},"status":{`+status+`}}`)
	}
	return `{"items":[` + strings.Join(pods, ",") + `]}`
}

// answer sets the output of the fake kubectl for a command.
func answer(t *testing.T, c cluster, command, output string) {
	t.Helper()
	testfile.Write(t, filepath.Join(c.Kubeconfig, command), output)
}

// look lets the job read the state of its pods.
func look(t *testing.T, j *job) {
	t.Helper()
	if err := j.listPods(t.Context()); err != nil {
		t.Fatal(err)
	}
}

func create(t *testing.T, c cluster, peers ...string) *job {
	t.Helper()
	run := &manifestValues{Name: "peerlab-first", Peers: peers, Files: map[string][]byte{"token": []byte("secret")}}
	j, err := createJob(t.Context(), c, parse(t, DefaultManifest), run)
	if err != nil {
		t.Fatal(err)
	}
	return j
}

// follow follows the job until n pods have ended, and returns the notes and their fates.
func follow(t *testing.T, j *job, n int) (notes, fates []string) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	j.follow(ctx, func(line string) { notes = append(notes, line) }, func(name, why string) {
		if fates = append(fates, name+": "+why); len(fates) == n {
			stop()
		}
	})
	return notes, fates
}

// TestJob checks a complete run in which two of three pods fail.
func TestJob(t *testing.T) {
	t.Parallel()
	c := recorded(t, map[string]string{
		"create":               createdJob,
		"get pods":             podList(`"phase":"Pending"`, `"phase":"Pending"`, `"phase":"Running","containerStatuses":[{"name":"peer","state":{"running":{}}}]`),
		"logs peerlab-first-1": "bob writes\nand fails\n",
	})
	j := create(t, c, "alice", "bob", "carol")
	if j.name != "peerlab-first" || j.cluster.Namespace != "lab" {
		t.Errorf("got job %q in namespace %q, want peerlab-first in lab", j.name, j.cluster.Namespace)
	}
	look(t, j)
	answer(t, c, "get pods", podList( // without the pod of carol
		`"phase":"Succeeded","containerStatuses":[{"name":"peer","state":{"terminated":{"exitCode":0,"reason":"Completed"}}}]`,
		`"phase":"Failed","containerStatuses":[{"name":"peer","state":{"terminated":{"exitCode":3,"reason":"Error"}}}]`,
	))
	notes, fates := follow(t, j, 3)
	want := []string{"bob: pod terminated with exit code 3", "carol: pod was deleted"}
	if diff := cmp.Diff(want, notes); diff != "" {
		t.Errorf("notes: -want +got:\n%s", diff)
	}
	if diff := cmp.Diff(append([]string{"alice: pod terminated with exit code 0"}, want...), fates); diff != "" {
		t.Errorf("fates: -want +got:\n%s", diff)
	}
	want = []string{"peerlab-first-1: pod terminated with exit code 3", "bob writes", "and fails"}
	if got := j.describe(j.peer("bob").lastSeen()); !slices.Equal(got, want) {
		t.Errorf("last lines of bob: got %q, want %q", got, want)
	}
	if err := j.close(t.Context()); err != nil {
		t.Error(err)
	}
	made := calls(t, c)
	if !strings.Contains(made[1], `"ownerReferences":[{"apiVersion":"batch/v1","kind":"Job","name":"peerlab-first","uid":"11-22"}]`) {
		t.Errorf("the Secret does not belong to the Job: %s", made[1])
	}
	const deletes = "delete job peerlab-first --ignore-not-found --wait=false " +
		"--interactive=false --cascade=background --dry-run=none --namespace=lab"
	if last := made[len(made)-1]; last != deletes {
		t.Errorf("last call of kubectl: got %q, want the deletion of the Job", last)
	}
}

// TestInterruptedCreate checks that the Job is deleted if kubectl may have created it before the
// interruption.
func TestInterruptedCreate(t *testing.T) {
	t.Parallel()
	c := recorded(t, nil)
	ctx, stop := context.WithCancel(t.Context())
	stop()
	if _, err := createJob(ctx, c, parse(t, DefaultManifest), &manifestValues{Name: "peerlab-first"}); !errors.Is(err, context.Canceled) {
		t.Errorf("got error %v, want %v", err, context.Canceled)
	}
	if got := calls(t, c); !strings.HasPrefix(got[len(got)-1], "delete job peerlab-first ") {
		t.Errorf("last call of kubectl: got %q, want the deletion of the Job", got[len(got)-1])
	}
}

// TestSameProblem checks that a problem of several pods is reported once, even if the cluster pulls
// the image again.
func TestSameProblem(t *testing.T) {
	t.Parallel()
	peers := []string{"a", "b", "c", "d", "e", "f", "g"}
	c := recorded(t, map[string]string{"create": createdJob})
	j := create(t, c, peers...)
	var got []string
	for _, reason := range []string{"ErrImagePull", "ImagePullBackOff", "ErrImagePull"} {
		status := `"containerStatuses":[{"name":"peer","state":{"waiting":{"reason":"` + reason + `"}}}]`
		answer(t, c, "get pods", podList(slices.Repeat([]string{status}, len(peers))...))
		look(t, j)
		got = append(got, j.newProblems()...)
	}
	want := []string{"a, b, c, d, e and 2 more: container failed to start: ErrImagePull"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

// TestRefusedRights checks which refusals end a run. A person can fix the others while it waits.
func TestRefusedRights(t *testing.T) {
	t.Parallel()
	const standard = `violates PodSecurity "baseline:latest": non-default capabilities`
	for _, test := range []struct {
		refusal      string
		server, ends bool
	}{
		{standard, true, true},
		{"unable to validate against any security context constraint", true, true},
		{"exceeded quota: few", true, false},
		{standard, false, false},
	} {
		c := recorded(t, map[string]string{"create": createdJob, "get pods": podList(), "get events": test.refusal})
		j := create(t, c, "alice")
		j.privileged = test.server
		look(t, j)
		if got := j.peer("alice").lastSeen().condition(); got.ended != test.ends {
			t.Errorf("%+v: got %+v", test, got)
		}
	}
}

// TestRefusedPods checks that an exceeded quota is explained.
func TestRefusedPods(t *testing.T) {
	t.Parallel()
	c := recorded(t, map[string]string{"create": createdJob, "get pods": podList()})
	j := create(t, c, "alice")
	answer(t, c, "get events", "FailedCreate: Error creating: pods \"p-1\" is forbidden:\n\nexceeded quota\n")
	look(t, j)
	want := `the job cannot create pods: FailedCreate: Error creating: pods "p-1" is forbidden: exceeded quota`
	if got := j.peer("alice").lastSeen().String(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	answer(t, c, "get events.err", "error: array index out of bounds: index -1, length 0")
	look(t, j)
	if got, want := j.peer("alice").lastSeen().String(), "the job has not created its pod yet"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
