package kubernetes

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

const manifests = "../../deploy/kubernetes"

// instructions returns the commands at the top of a manifest, as one script for each block. It omits
// docker, because our node runs no images.
func instructions(t *testing.T, file string) (scripts []string) {
	t.Helper()
	head, _, _ := strings.Cut(read(t, manifests, file), "apiVersion:")
	for paragraph := range strings.SplitSeq(head, "\n#\n") {
		script := ""
		for line := range strings.Lines(paragraph) {
			if command, ok := strings.CutPrefix(line, "#   "); ok && !strings.HasPrefix(command, "docker ") {
				script += command
			}
		}
		if script != "" {
			scripts = append(scripts, strings.TrimSpace(script))
		}
	}
	return scripts
}

// paste runs a script in a folder, and returns its output. Each command must succeed.
func (c *cluster) paste(t *testing.T, dir, namespace, script string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-ec", strings.ReplaceAll(script, "NAMESPACE", namespace))
	cmd.Dir, cmd.WaitDelay = dir, time.Second
	cmd.Env = append(os.Environ(), "KUBECONFIG="+c.kubeconfig, "HOME="+t.TempDir())
	output, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s\n%v:\n%s", script, err, output)
	}
	return string(output)
}

// bootstrap follows the instructions at the top of bootstrap.yaml. Our cluster has no DNS, so the
// peer calls the address of the pod, and the certificate of the service names all such addresses.
func bootstrap(t *testing.T, n *node, namespace string) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(manifests)); err != nil {
		t.Fatal(err)
	}
	scripts := instructions(t, "bootstrap.yaml")
	if len(scripts) != 2 {
		t.Fatalf("got the instructions %q, want those for the service and for a peer", scripts)
	}
	hosts := "--host "
	for i := range 256 {
		hosts += fmt.Sprintf("127.88.0.%d,", i)
	}
	n.paste(t, dir, namespace, strings.Replace(scripts[0], "--host ", hosts, 1))
	ip := n.kubectl(t, "get", "pods", "-n", namespace, "-o", "jsonpath={.items[0].status.podIP}")
	peer := "POD_IP=127.89.0.1\n" + strings.Replace(scripts[1], "peerlab-bootstrap", ip, 1)
	if output := n.paste(t, dir, namespace, peer+" -e 'init; bootstrap list'"); !strings.Contains(output, "127.89.0.1:") {
		t.Errorf("the roster does not list the peer:\n%s", output)
	}
}

// inside follows the instructions at the top of coordinator-job.yaml. The coordinator has only the
// rights of coordinator-rbac.yaml.
func inside(t *testing.T, n *node, namespace string) {
	n.kubectl(t, "apply", "-n", namespace, "-f", manifests+"/coordinator-rbac.yaml")
	token := n.kubectl(t, "create", "token", "peerlab-coordinator", "-n", namespace)
	n.account = n.user(t, "coordinator", strings.TrimSpace(token), namespace)
	output := n.paste(t, "../..", namespace, instructions(t, "coordinator-job.yaml")[0])
	if !strings.Contains(output, "PASS first steps  3 peers") || strings.Contains(output, "note ") {
		t.Errorf("the suite did not pass, or the coordinator printed a note:\n%s", output)
	}
	n.kubectl(t, "wait", "-n", namespace, "job/peerlab-coordinator", "--for=condition=complete", "--timeout="+patience.String())
	n.kubectl(t, "delete", "job", "peerlab-coordinator", "-n", namespace)
}
