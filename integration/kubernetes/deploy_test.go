package kubernetes

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/integration/sandbox"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// The images of the sandbox have the names that these manifests use, so the tests change nothing.
const manifests = "../../deploy/kubernetes"

// instructions returns the commands at the top of a manifest, as one script for each block. It omits
// docker, because the cluster has no registry.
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

// paste runs a script in a directory, and returns its output. Each command must succeed.
func paste(t *testing.T, c *sandbox.Cluster, dir, namespace, script string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	defer cancel()
	cmd := c.Command(ctx, "sh", "-ec", strings.ReplaceAll(script, "NAMESPACE", namespace))
	cmd.Dir = dir
	output, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s\n%v:\n%s", script, err, output)
	}
	return string(output)
}

// peerPod is a pod with what bootstrap.yaml tells users to give to a peer. It runs a script.
const peerPod = `apiVersion: v1
kind: Pod
metadata: {name: peer}
spec:
  restartPolicy: Never
  securityContext: {runAsNonRoot: true, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: peer
      image: %s
      command: [sh, -c, %q]
      workingDir: /secrets
      env: [{name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}]
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumeMounts: [{name: secrets, mountPath: /secrets}]
  volumes:
    - name: secrets
      secret:
        secretName: peer
        defaultMode: 0440
        items: [{key: token, path: token}, {key: ca.crt, path: certs/ca.crt}, {key: ca.key, path: certs/ca.key}]
`

// deployBootstrap follows the instructions at the top of bootstrap.yaml. The peer runs in a pod, and
// reaches the service by its name.
func deployBootstrap(t *testing.T, c *sandbox.Cluster, namespace string) {
	c.PeerlabImage(t)
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(manifests)); err != nil {
		t.Fatal(err)
	}
	scripts := instructions(t, "bootstrap.yaml")
	if len(scripts) != 2 {
		t.Fatalf("got the instructions %q, want those for the service and for a peer", scripts)
	}
	paste(t, c, dir, namespace, scripts[0])

	image := c.Image(t, "registry.example/peerlab-shell:1", sandbox.Contents{
		Programs: []string{"sh", c.Peerlab()}, Env: []string{"HOME=/tmp"}, User: sandbox.Unprivileged,
	})
	pod := fmt.Sprintf(peerPod, image, scripts[1]+" -e 'init; bootstrap list'")
	testfile.Write(t, filepath.Join(dir, "peer.yaml"), pod)
	paste(t, c, dir, namespace, `kubectl -n NAMESPACE create secret generic peer \
			--from-file=token --from-file=certs/ca.crt --from-file=certs/ca.key
		kubectl -n NAMESPACE apply -f peer.yaml`)
	eventually(t, "the peer", func() error { return kubectlPrints(t, c, "EXPIRES", "logs", "peer", "-n", namespace) })
	c.Kubectl(t, "wait", "pod/peer", "-n", namespace, "--for=jsonpath={.status.phase}=Succeeded", "--timeout="+patience.String())
	ip := c.Kubectl(t, "get", "pod/peer", "-n", namespace, "-o", "jsonpath={.status.podIP}")
	if roster := c.Kubectl(t, "logs", "peer", "-n", namespace); !strings.Contains(roster, "  "+ip+":") {
		t.Errorf("the roster does not list the peer at %s:\n%s", ip, roster)
	}
}

// deployCoordinator follows the instructions at the top of coordinator-job.yaml. The coordinator has
// only the rights of coordinator-rbac.yaml.
func deployCoordinator(t *testing.T, c *sandbox.Cluster, namespace string) {
	c.PeerlabImage(t)
	c.CoordinatorImage(t)
	output := paste(t, c, "../..", namespace, instructions(t, "coordinator-job.yaml")[0])
	notes := strings.Count(output, "note ") - strings.Count(output, "note the CPU was overloaded")
	if !strings.Contains(output, "PASS first steps  3 peers") || notes > 0 {
		t.Fatalf("the suite did not pass, or the coordinator printed a note:\n%s", output)
	}
	const job = "job/peerlab-coordinator"
	c.Kubectl(t, "wait", job, "-n", namespace, "--for=condition=complete", "--timeout="+patience.String())
	c.Kubectl(t, "delete", job, "-n", namespace)
}

// deployService runs examples/service with service.yaml, and replaces all its pods one by one.
func deployService(t *testing.T, c *sandbox.Cluster, namespace string) {
	service := filepath.Join(t.TempDir(), "orders")
	program.Static(t, "../../examples/service", service)
	c.Image(t, "registry.example/orders:1", sandbox.Contents{Programs: []string{service}, Entrypoint: []string{"orders"}})
	c.Kubectl(t, "apply", "--warnings-as-errors", "-n", namespace, "-f", manifests+"/service.yaml")
	pods := []string{"orders-0", "orders-1", "orders-2"}
	allSeeEachOther := func() {
		c.Kubectl(t, "rollout", "status", "statefulset/orders", "-n", namespace, "--timeout="+(2*patience).String())
		for _, pod := range pods {
			url := "/api/v1/namespaces/" + namespace + "/pods/" + pod + ":8080/proxy/peer/readyz"
			eventually(t, pod, func() error { return kubectlPrints(t, c, "ok: 3 members", "get", "--raw", url) })
		}
	}
	allSeeEachOther()
	var oldLogs []func() string
	for _, pod := range pods {
		oldLogs = append(oldLogs, followLog(t, c, namespace, pod))
	}
	c.Kubectl(t, "rollout", "restart", "statefulset/orders", "-n", namespace)
	allSeeEachOther()

	logs := ""
	for i, pod := range pods {
		logs += oldLogs[i]() + c.Kubectl(t, "logs", pod, "-n", namespace)
	}
	for _, pod := range pods {
		if !regexp.MustCompile(` left .* peer=` + pod).MatchString(logs) {
			t.Errorf("no member saw the graceful leave of %s:\n%s", pod, logs)
		}
	}
	if strings.Contains(logs, " lost ") {
		t.Errorf("a member was lost:\n%s", logs)
	}
}

// followLog begins to read the log of a pod. The function that it returns waits for the end of the
// pod, and returns the whole log.
func followLog(t *testing.T, c *sandbox.Cluster, namespace, pod string) func() string {
	t.Helper()
	cmd := c.Command(t.Context(), "kubectl", "logs", "--follow", pod, "-n", namespace)
	pipe, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	log := bufio.NewReader(pipe)
	if _, err := log.Peek(1); err != nil {
		t.Fatalf("the log of %s: %v", pod, err)
	}
	return func() string {
		text, err := io.ReadAll(log)
		if err := errors.Join(err, cmd.Wait()); err != nil {
			t.Errorf("the log of %s: %v", pod, err)
		}
		return string(text)
	}
}

// kubectlPrints runs kubectl, and returns an error unless its output contains a text.
func kubectlPrints(t *testing.T, c *sandbox.Cluster, text string, args ...string) error {
	output, err := c.Command(t.Context(), "kubectl", args...).CombinedOutput()
	if err != nil || !strings.Contains(string(output), text) {
		return errors.Join(err, fmt.Errorf("kubectl %s does not print %q:\n%s", args[0], text, output))
	}
	return nil
}
