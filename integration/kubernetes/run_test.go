package kubernetes

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

const (
	small = "suite \"small\"\npeers alice bob\nall init\nexpect all within 60s members alive = 2\n"
	// long runs for 10 minutes, so that tests can interrupt it.
	long = small + "bob within 10m sleep 10m\n"
)

func TestKubernetes(t *testing.T) {
	n := startNode(t, startCluster(t))
	for name, test := range map[string]func(*testing.T, *node, string){
		"passes": passes, "parallel": parallel, "manifest": manifest, "image": missingImage, "quota": quota,
		"killed-pod": killedPod, "deleted-pod": deletedPod, "interrupted": interrupted, "killed": killed,
		"forbidden": forbidden, "abilities": abilities,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, n, n.namespace(t, name))
			n.isEmpty(t, name)
		})
	}
}

func passes(t *testing.T, n *node, namespace string) {
	folder := t.TempDir()
	n.coordinate(t, namespace, small, "--logs", folder).ends(t, 0, "2 pods attach to 127.0.0.1:", "PASS small  2 peers")
	for _, name := range []string{"alice", "bob"} {
		if log := read(t, folder, name+".log"); !strings.Contains(log, "peer "+name+" serves gRPC on 127.88.0.") {
			t.Errorf("the log of %s does not show its gRPC address: %s", name, log)
		}
		if read(t, folder, name+".events.jsonl") == "" {
			t.Errorf("%s has no events", name)
		}
	}
}

func abilities(t *testing.T, n *node, namespace string) {
	n.coordinate(t, namespace, read(t, "testdata", "abilities.lab")).ends(t, 0, "PASS abilities")
}

func parallel(t *testing.T, n *node, namespace string) {
	n.coordinate(t, namespace, small, "--repeat", "2", "--parallel", "2").ends(t, 0, "2 of 2 runs passed")
}

// manifest uses a manifest whose pods fit no node. It also has an extra object, which must be
// deleted with the Job.
func manifest(t *testing.T, n *node, namespace string) {
	text := strings.Replace(run(t, "peerlab", "coordinator", "manifest"), "restartPolicy: Never", "restartPolicy: Never\n      nodeSelector: {disk: fast}", 1)
	text += "---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: mine, labels: {app.kubernetes.io/managed-by: peerlab}}\n"
	file := filepath.Join(t.TempDir(), "peers.yaml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	n.coordinate(t, namespace, small, "--manifest", file, "--attach-timeout", "10s").
		ends(t, 1, "pod has no node: Unschedulable: 0/1 nodes are available", "not attached within 10s: alice, bob")
}

func missingImage(t *testing.T, n *node, namespace string) {
	n.coordinate(t, namespace, small, "--image", "registry.example/missing:1", "--attach-timeout", "10s").
		ends(t, 1, "container does not start: ", "not attached within 10s: alice, bob")
}

func quota(t *testing.T, n *node, namespace string) {
	n.kubectl(t, "create", "quota", "few", "--hard=pods=1", "-n", namespace)
	eventually(t, "the quota", func() error {
		if n.kubectl(t, "get", "quota", "few", "-n", namespace, "-o", "jsonpath={.status.hard}") == "" {
			return errors.New("it is not in force")
		}
		return nil
	})
	n.coordinate(t, namespace, small, "--attach-timeout", "15s").ends(t, 1, "the job cannot make its pods: FailedCreate: ", "exceeded quota: few")
}

func killedPod(t *testing.T, n *node, namespace string) {
	c := n.coordinate(t, namespace, long)
	c.prints(t, "members alive = 2")
	_, bob := n.process(t, namespace, 1)
	if err := syscall.Kill(bob.pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	c.ends(t, 1, "FAIL small", "ended with exit code 137", "bob | ")
}

func deletedPod(t *testing.T, n *node, namespace string) {
	c := n.coordinate(t, namespace, long)
	c.prints(t, "members alive = 2")
	name, _ := n.process(t, namespace, 1)
	n.kubectl(t, "delete", "pod", name, "-n", namespace, "--wait=false")
	c.ends(t, 1, "FAIL small", "bob | pod "+name)
}

func interrupted(t *testing.T, n *node, namespace string) {
	c := n.coordinate(t, namespace, long)
	c.prints(t, "members alive = 2")
	_ = c.cmd.Process.Signal(os.Interrupt) // c.ends fails if the process ignores the signal
	c.ends(t, 130, "interrupted")
	c = n.coordinate(t, namespace, long, "--image", "registry.example/missing:1")
	c.prints(t, "container does not start")
	_ = c.cmd.Process.Signal(syscall.SIGTERM)
	c.ends(t, 143, "interrupted")
}

// killed checks that the peers end after their coordinator was killed, and that deleting the Job
// also deletes its Secret.
func killed(t *testing.T, n *node, namespace string) {
	c := n.coordinate(t, namespace, long)
	c.prints(t, "members alive = 2")
	_ = c.cmd.Process.Kill()
	eventually(t, "the end of the job", func() error {
		if failed := n.kubectl(t, "get", "jobs", "-n", namespace, "-o", "jsonpath={.items[0].status.failed}"); failed != "2" {
			return fmt.Errorf("the number of failed pods is %q, want 2", failed)
		}
		return nil
	})
	n.kubectl(t, "delete", "jobs", "--all", "-n", namespace)
}

func forbidden(t *testing.T, n *node, namespace string) {
	stranger := []string{"--kubeconfig", n.user(t, "stranger", "stranger-token", namespace)}
	allow := func(resource, verbs string) {
		n.kubectl(t, "create", "role", resource, "--resource="+resource, "--verb="+verbs, "-n", namespace)
		n.kubectl(t, "create", "rolebinding", resource, "--role="+resource, "--user=stranger", "-n", namespace)
	}
	n.coordinate(t, namespace, small, stranger...).ends(t, 2, `User "stranger" cannot create resource "jobs"`)
	allow("jobs", "create,delete")
	n.coordinate(t, namespace, small, stranger...).ends(t, 2, `User "stranger" cannot create resource "secrets"`)
	allow("secrets", "create")
	n.coordinate(t, namespace, small, stranger...).ends(t, 0, "PASS small")
	n.coordinate(t, "nowhere", small).ends(t, 2, `namespaces "nowhere" not found`)
	n.coordinate(t, namespace, small, "--context", "other").ends(t, 2, "other")
	gone := strings.ReplaceAll(read(t, n.kubeconfig), n.url, "https://"+freeAddress(t))
	n.coordinate(t, namespace, small, "--kubeconfig", n.write(t, "gone.kubeconfig", gone)).ends(t, 3, "cannot reach the cluster")
}

// isEmpty waits until a namespace contains no more objects from runs.
func (c *cluster) isEmpty(t *testing.T, namespace string) {
	t.Helper()
	eventually(t, "the end of all runs", func() error {
		left := c.kubectl(t, "get", "jobs,pods", "-n", namespace, "-o", "name") +
			c.kubectl(t, "get", "secrets,configmaps", "-n", namespace, "-o", "name", "-l", "app.kubernetes.io/managed-by=peerlab")
		if left != "" {
			return fmt.Errorf("left in the namespace: %s", left)
		}
		return nil
	})
}

// coordinator is a running "peerlab coordinator run".
type coordinator struct {
	cmd    *exec.Cmd
	output buffer
	ended  chan struct{}
}

func (c *cluster) coordinate(t *testing.T, namespace, suite string, args ...string) *coordinator {
	t.Helper()
	folder := t.TempDir()
	file := filepath.Join(folder, "one.lab")
	if err := os.WriteFile(file, []byte(suite), 0o600); err != nil {
		t.Fatal(err)
	}
	r := &coordinator{ended: make(chan struct{})}
	r.cmd = exec.Command("peerlab", append([]string{
		"coordinator", "run", "--runner", "kubernetes", "--image", "registry.example/peerlab:1", "--listen", "127.0.0.1:0",
		"--kubeconfig", c.kubeconfig, "--namespace", namespace, file,
	}, args...)...)
	r.cmd.Env = append(os.Environ(), "HOME="+folder)
	r.cmd.Stdout, r.cmd.Stderr = &r.output, &r.output
	if err := r.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(r.ended)
		_ = r.cmd.Wait() // r.ends checks the exit code
	}()
	t.Cleanup(func() {
		_ = r.cmd.Process.Kill() // it may have ended
		<-r.ended
	})
	return r
}

// prints waits until the coordinator has printed a text.
func (r *coordinator) prints(t *testing.T, text string) {
	t.Helper()
	eventually(t, "the coordinator", func() error {
		if output := r.output.String(); !strings.Contains(output, text) {
			return fmt.Errorf("its output does not contain %q:\n%s", text, output)
		}
		return nil
	})
}

// ends waits for the end of the coordinator, and checks its exit code and its output.
func (r *coordinator) ends(t *testing.T, code int, texts ...string) {
	t.Helper()
	select {
	case <-r.ended:
	case <-time.After(patience):
		t.Fatalf("the coordinator does not end:\n%s", r.output.String())
	}
	output := r.output.String()
	if got := r.cmd.ProcessState.ExitCode(); got != code {
		t.Errorf("exit code: got %d, want %d", got, code)
	}
	for _, text := range texts {
		if !strings.Contains(output, text) {
			t.Errorf("the output does not contain %q", text)
		}
	}
	t.Log("\n" + output)
}

func read(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Error(err)
	}
	return string(text)
}
