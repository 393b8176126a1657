package kubernetes

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"peerlab.example/peerlab/integration/sandbox"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

const (
	small = "suite \"small\"\nprofile lan\npeers alice bob\nall init\nexpect all within 2m members alive = 2\n"
	// long runs for 10 minutes, so that tests can interrupt it.
	long   = small + "bob within 10m sleep 10m\n"
	server = "program redis-server\nready redis-cli ping\ncommand redis = redis-cli\npeers alice\nalice redis ping\n"
)

func chaos(t *testing.T, c *sandbox.Cluster, namespace string) {
	const steps = "lab chaos kill,freeze,partition for 5s every 300ms\nexpect all within 2m members alive = 2\n"
	coordinate(t, c, namespace, small+steps).ends(t, 0, "PASS small")
}

func parallel(t *testing.T, c *sandbox.Cluster, namespace string) {
	coordinate(t, c, namespace, small, "--repeat", "2", "--parallel", "2").ends(t, 0, "2 of 2 runs passed")
}

// explore runs two seeds side by side.
func explore(t *testing.T, c *sandbox.Cluster, namespace string) {
	out, err := c.Command(t.Context(), "peerlab", "coordinator", "explore", "--runner", "kubernetes", "--seeds", "1..2",
		"--listen", sandbox.Address+":0", "--namespace", namespace, "--image", c.PeerlabImage(t),
		testfile.Temp(t, "one.lab", "peers bob\nbob echo one\nexpect bob output = one\n")).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "PASS one  2 seeds") {
		t.Errorf("got error %v, want 2 seeds that pass:\n%s", err, out)
	}
}

// manifest returns the path of an edited default manifest.
func manifest(t *testing.T, c *sandbox.Cluster, pairs ...string) string {
	t.Helper()
	return testfile.Temp(t, "peers.yaml", edit(t, c.Run(t, "peerlab", "coordinator", "manifest"), pairs...))
}

// unscheduled uses a manifest whose pods fit no node. It also has an extra object, which must be
// deleted with the Job.
func unscheduled(t *testing.T, c *sandbox.Cluster, namespace string) {
	const nowhere = "restartPolicy: Never\n      nodeSelector: {disk: fast}"
	file := manifest(t, c, "restartPolicy: Never", nowhere,
		"---\n", "---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: mine}\n---\n")
	r := coordinate(t, c, namespace, small, "--manifest", file)
	r.prints(t, "pod is not scheduled: Unschedulable: 0/1 nodes are available")
	c.Kubectl(t, "get", "configmap", "mine", "-n", namespace)
	r.signal(t, syscall.SIGTERM)
	r.ends(t, 143, "interrupted")
	file = manifest(t, c, "restartPolicy: Never", nowhere)
	coordinate(t, c, namespace, small, "--manifest", file, "--attach-timeout", "3s").
		ends(t, 1, "timed out after 3s waiting for peers to attach: alice, bob", "bob | ")
}

// missingImage lacks the image of the init container.
func missingImage(t *testing.T, c *sandbox.Cluster, namespace string) {
	r := coordinate(t, c, namespace, small, "--image", "registry.example/missing:1", "--program-image", c.RedisImage(t))
	r.prints(t, "container failed to start: ")
	r.signal(t, os.Interrupt)
	r.ends(t, 130, "registry.example/missing:1")
}

// quota checks that a run goes on when a person has fixed its problem.
func quota(t *testing.T, c *sandbox.Cluster, namespace string) {
	c.Kubectl(t, "create", "quota", "few", "--hard=pods=1", "-n", namespace)
	eventually(t, "the quota", func() error {
		if c.Kubectl(t, "get", "quota", "few", "-n", namespace, "-o", "jsonpath={.status.hard}") == "" {
			return errors.New("it is not in force")
		}
		return nil
	})
	r := coordinate(t, c, namespace, small)
	r.prints(t, "exceeded quota: few")
	c.Kubectl(t, "delete", "quota", "few", "-n", namespace)
	r.ends(t, 0, "the job cannot create pods: FailedCreate: ", "PASS small")
}

func refusedRights(t *testing.T, c *sandbox.Cluster, namespace string) {
	coordinate(t, c, namespace, server, "--program-image", c.RedisImage(t), "--attach-timeout", "1h").
		ends(t, 1, "a server needs root and NET_ADMIN", "choose a --namespace", `violates PodSecurity "baseline`)
}

func endsEarly(t *testing.T, c *sandbox.Cluster, namespace string) {
	file := manifest(t, c, "- --data={{$data}}", "- --no-such-flag")
	coordinate(t, c, namespace, small, "--manifest", file, "--attach-timeout", "1h").
		ends(t, 1, "exited before it attached: pod terminated with exit code 2", "unknown flag --no-such-flag")
}

// bobsPod waits until a long run has begun, and returns a field of bob's pod.
func bobsPod(t *testing.T, c *sandbox.Cluster, namespace string, r *coordinator, field string) (value string) {
	t.Helper()
	r.prints(t, "members alive = 2")
	eventually(t, field, func() error {
		value = c.Kubectl(t, "get", "pods", "-n", namespace, "-l", "batch.kubernetes.io/job-completion-index=1",
			"-o", "jsonpath={.items[0]"+field+"}")
		if value == "" {
			return errors.New("the cluster does not know it yet")
		}
		return nil
	})
	return value
}

func killedPod(t *testing.T, c *sandbox.Cluster, namespace string) {
	r := coordinate(t, c, namespace, long)
	id := bobsPod(t, c, namespace, r, ".status.containerStatuses[0].containerID")
	c.Run(t, "ctr", "--namespace", "k8s.io", "tasks", "kill", "--signal", "SIGKILL", strings.TrimPrefix(id, "containerd://"))
	r.ends(t, 1, "FAIL small", "pod terminated with exit code 137")
}

// deletedPod also checks the two places of a peer's log.
func deletedPod(t *testing.T, c *sandbox.Cluster, namespace string) {
	const line = "peer bob serves gRPC on 10.88."
	logs := t.TempDir()
	r := coordinate(t, c, namespace, long, "--logs", logs)
	name := bobsPod(t, c, namespace, r, ".metadata.name")
	eventually(t, "the log", func() error { return kubectlPrints(t, c, line, "logs", name, "-n", namespace) })
	c.Kubectl(t, "delete", "pod", name, "-n", namespace, "--wait=false")
	r.ends(t, 1, "FAIL small", "pod was deleted")
	if strings.Contains(r.output.String(), "error: ") {
		t.Error("the run has an error besides its failure")
	}
	if log := read(t, logs, "bob.log"); !strings.Contains(log, line) {
		t.Errorf("the saved log of bob lacks %q:\n%s", line, log)
	}
	if read(t, logs, "bob.events.jsonl") == "" {
		t.Error("bob has no events")
	}
}

func interrupted(t *testing.T, c *sandbox.Cluster, namespace string) {
	r := coordinate(t, c, namespace, long)
	r.prints(t, "members alive = 2")
	r.signal(t, os.Interrupt)
	r.ends(t, 130, "2 pods attach to "+sandbox.Address, "interrupted")
}

// killed checks that the pods end after their coordinator was killed, and that deleting the Job
// also deletes its Secret.
func killed(t *testing.T, c *sandbox.Cluster, namespace string) {
	r := coordinate(t, c, namespace, long)
	r.prints(t, "members alive = 2")
	r.signal(t, os.Kill)
	eventually(t, "the end of the job", func() error {
		if failed := c.Kubectl(t, "get", "jobs", "-n", namespace, "-o", "jsonpath={.items[0].status.failed}"); failed != "2" {
			return fmt.Errorf("the number of failed pods is %q, want 2", failed)
		}
		return nil
	})
	c.Kubectl(t, "delete", "jobs", "--all", "-n", namespace)
}

func forbidden(t *testing.T, c *sandbox.Cluster, namespace string) {
	stranger := []string{"--kubeconfig", c.User(t, "stranger", namespace)}
	allow := func(resource, verbs string) {
		c.Kubectl(t, "create", "role", resource, "--resource="+resource, "--verb="+verbs, "-n", namespace)
		c.Kubectl(t, "create", "rolebinding", resource, "--role="+resource, "--user=stranger", "-n", namespace)
		eventually(t, "the role", func() error {
			return kubectlPrints(t, c, "yes", "auth", "can-i", "create", resource, "--as=stranger", "-n", namespace)
		})
	}
	coordinate(t, c, namespace, small, stranger...).ends(t, 2, `User "stranger" cannot create resource "jobs"`)
	allow("jobs", "create,delete")
	coordinate(t, c, namespace, small, stranger...).ends(t, 2, `User "stranger" cannot create resource "secrets"`)
	allow("secrets", "create")
	coordinate(t, c, namespace, small, stranger...).ends(t, 0, "PASS small")
	coordinate(t, c, "nowhere", small).ends(t, 2, `namespaces "nowhere" not found`)
	coordinate(t, c, namespace, small, "--context", "other").ends(t, 2, "other")
	gone := testfile.Temp(t, "kubeconfig", edit(t, read(t, c.Kubeconfig()), sandbox.Server, "https://"+sandbox.Address+":1"))
	coordinate(t, c, namespace, small, "--kubeconfig", gone).ends(t, 3, "cannot reach the cluster")
}
