package kubernetes

import (
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/matrix"
	"peerlab.example/peerlab/integration/sandbox"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// member is the program of the matrix, which is also its coordinator.
type member struct{ path, image string }

// matrixSubtests returns the subtests that need the programs of the matrix. Only servers get a
// namespace that gives rights.
func matrixSubtests(t *testing.T, c *sandbox.Cluster) (all []subtest) {
	m := member{path: matrix.Member(t)}
	m.image = c.Image(t, "registry.example/member:1", sandbox.Contents{
		Programs: []string{m.path}, Entrypoint: []string{"member"}, User: sandbox.Unprivileged,
	})
	for _, program := range matrix.Programs() {
		standard, server := "restricted", program == "server" || program == "fixed-ports"
		if server {
			standard = "privileged"
		}
		all = append(all, subtest{"matrix-" + program, standard, tidy(func(t *testing.T, c *sandbox.Cluster, namespace string) {
			file := matrix.Suite(t, "kubernetes", program, func(a suite.Ability) bool { return !server || a != suite.CanDelay })
			args := []string{file}
			if program == "node" || program == "fixed-ports" { // any image without peerlab will do
				args = append(args, "--program-image", c.RedisImage(t))
			}
			m.coordinate(t, c, namespace, args...).ends(t, 0, "PASS ")
		})})
	}
	return append(all, subtest{"matrix-delay", "privileged", tidy(m.delay)}, subtest{"released", "restricted", tidy(m.released)})
}

func (m member) coordinate(t *testing.T, c *sandbox.Cluster, namespace string, args ...string) *coordinator {
	t.Helper()
	return startCoordinator(t, c, m.path, namespace, append(args, "--image", m.image)...)
}

// delay checks that the packets of a server are delayed, or that the error names what the kernel lacks.
func (m member) delay(t *testing.T, c *sandbox.Cluster, namespace string) {
	file := matrix.Suite(t, "kubernetes", "server", func(a suite.Ability) bool { return a == suite.CanDelay })
	r := m.coordinate(t, c, namespace, file)
	const probe = "tc qdisc add dev lo root netem delay 1ms"
	if c.Command(t.Context(), "unshare", "--net", "sh", "-c", probe).Run() == nil {
		r.ends(t, 0, "PASS ")
	} else {
		r.ends(t, 1, "netem")
	}
}

// released uses the manifest of earlier releases, with a flag, variables and a volume of the user.
func (m member) released(t *testing.T, c *sandbox.Cluster, namespace string) {
	manifest := testfile.Temp(t, "peers.yaml", edit(t, read(t, "../../internal/runner/kubernetes/testdata/released.yaml"),
		"- --data=/data\n", "- --data=/data\n            - --log-format=json\n",
		"env:\n", "env:\n            - {name: COLOUR, value: blue}\n            - {name: NOTE, value: /mine/name}\n",
		"volumeMounts:\n", "volumeMounts:\n            - {name: mine, mountPath: /mine}\n",
		"volumes:\n", "volumes:\n        - name: mine\n"+
			"          downwardAPI: {items: [{path: name, fieldRef: {fieldPath: metadata.name}}]}\n",
	))
	run := func(text string, args ...string) *coordinator {
		return m.coordinate(t, c, namespace, append(args, testfile.Temp(t, "one.lab", text), "--manifest", manifest)...)
	}
	const advice = ` coordinator manifest", and reapply your changes`
	run(server).ends(t, 2, "peers.yaml cannot run a server", advice)
	run(small, "--program-image", "python").ends(t, 2, "peers.yaml does not work with --program-image", advice)

	logs := t.TempDir()
	const steps = "lab kill bob\nlab restart bob\nbob init\nall call colour\nall call note\n"
	run(small+steps, "--logs", logs).ends(t, 0, "PASS small")
	if log := read(t, logs, "bob.log"); !strings.Contains(log, `"level":"info"`) {
		t.Errorf("the flag of the manifest has not reached bob:\n%s", log)
	}
}
