package sandbox

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testimage"
)

// Server is the URL of a cluster's API server.
const Server = "https://" + Address + ":6443"

// Cluster is a Kubernetes cluster with RBAC, Pod Security admission, DNS, and one node named
// "node". Commands inside act as its administrator.
type Cluster struct{ *Sandbox }

// Kubernetes starts a cluster. It skips the test if this machine cannot run one.
func Kubernetes(t testing.TB) *Cluster {
	t.Helper()
	checkMachine(t)
	for _, name := range []string{
		"kube-apiserver", "kube-controller-manager", "kube-scheduler", "kube-proxy", "kubelet", "kubectl", "coredns",
	} {
		if _, err := exec.LookPath(name); err != nil {
			t.Skip(err) // even in CI, because Debian does not have them
		}
	}
	need.Programs(t, "conntrack", "ctr", "etcd", "openssl", "/usr/lib/cni/bridge")
	pause, err := testimage.Archive("registry.example/pause:1", Contents{
		Programs: []string{"sleep"}, Entrypoint: []string{"sleep", "infinity"}, User: Unprivileged,
	})
	check(t, err)
	s := prepare(t, "ctr", "--namespace", "k8s.io", "images", "import", "-")
	check(t, os.WriteFile(s.path("pause.tar"), pause, 0o600))
	s.start(t, "kubernetes")
	return &Cluster{s}
}

// Kubeconfig returns the path of the administrator's kubeconfig.
func (c *Cluster) Kubeconfig() string { return c.path("kubeconfig") }

// Kubectl runs kubectl as the administrator, and returns its output. It must succeed.
func (c *Cluster) Kubectl(t testing.TB, args ...string) string {
	t.Helper()
	return c.Run(t, "kubectl", args...)
}

// User returns the path of a kubeconfig for a user who has no rights until a role is bound to the
// name.
func (c *Cluster) User(t testing.TB, name, namespace string) string {
	t.Helper()
	admin, err := os.ReadFile(c.Kubeconfig())
	check(t, err)
	text := strings.NewReplacer(
		`as: ""`, fmt.Sprintf("as: %q", name),
		`namespace: "default"`, fmt.Sprintf("namespace: %q", namespace),
	).Replace(string(admin))
	path := filepath.Join(t.TempDir(), "kubeconfig")
	check(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// Namespace creates a namespace, and returns its name. It admits only pods that meet a Pod Security
// Standard: "restricted", "baseline" or "privileged".
func (c *Cluster) Namespace(t testing.TB, name, standard string) string {
	t.Helper()
	c.Kubectl(t, "create", "namespace", name)
	c.Kubectl(t, "label", "namespace", name, "pod-security.kubernetes.io/enforce="+standard)
	c.Kubectl(t, "wait", "--for=create", "serviceaccount/default", "--namespace", name, "--timeout=5m")
	return name
}
