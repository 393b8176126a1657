package kubernetes

import (
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/sandbox"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// The suites in this directory must have the same verdict in pods as on other machines.
const examples = "../../examples/"

// TestExamples runs the examples with short timeouts, which a node cannot meet while it starts many
// other pods.
func TestExamples(t *testing.T) {
	c := sandbox.Kubernetes(t)
	runSubtests(t, c, 1, hurriedSubtests(c))
	t.Run("examples", func(t *testing.T) { ownExamples(t, c) })
}

// exampleSubtests returns a subtest for each example that a busy node does not disturb.
func exampleSubtests(c *sandbox.Cluster) []subtest {
	return []subtest{
		{"example-postgres", "privileged", tidy(imagePasses(examples+"programs/postgres.lab", c.PostgresImage))},
		{"image-settings", "privileged", tidy(imagePasses("../sandbox/testdata/settings.lab", c.SettingsImage))},
		{"example-etcd", "privileged", examplePasses("programs/etcd.lab", c.EtcdImage)},
		{"example-redis", "privileged", examplePasses("programs/redis.lab", c.RedisImage)},
	}
}

// hurriedSubtests returns a subtest for each of the other examples with a program or a failure.
func hurriedSubtests(c *sandbox.Cluster) []subtest {
	return []subtest{
		{"example-register", "privileged", examplePasses("register/register.lab", nil)},
		{"example-broadcast", "restricted", examplePasses("programs/broadcast.lab", c.PythonImage)},
		{"example-service", "restricted", examplePasses("service/service.lab", nil)},
		{"example-failing", "restricted", exampleFails},
	}
}

// examplePasses returns a subtest for a suite. If image is nil, the program runs in peerlab's image.
func examplePasses(suite string, image func(testing.TB) string) func(*testing.T, *sandbox.Cluster, string) {
	return func(t *testing.T, c *sandbox.Cluster, namespace string) {
		args := []string{"--image", c.PeerlabImage(t), examples + suite}
		if image != nil {
			args = append(args, "--program-image", image(t))
		}
		startCoordinator(t, c, "peerlab", namespace, args...).ends(t, 0, "PASS ")
	}
}

// imagePasses returns a subtest for a suite that has the name of its image as a param. It adds the
// settings that a cluster does not tell.
func imagePasses(suite string, image func(testing.TB) string) func(*testing.T, *sandbox.Cluster, string) {
	return func(t *testing.T, c *sandbox.Cluster, namespace string) {
		stated := strings.NewReplacer("# Kubernetes needs: ", "", "image   $image second", "program /app/serve second")
		file := testfile.Temp(t, filepath.Base(suite), stated.Replace(read(t, suite)))
		startCoordinator(t, c, "peerlab", namespace, "--image", c.PeerlabImage(t), "--set", "image="+image(t), file).
			ends(t, 0, "PASS ")
	}
}

func exampleFails(t *testing.T, c *sandbox.Cluster, namespace string) {
	startCoordinator(t, c, "peerlab", namespace, "--image", c.PeerlabImage(t), examples+"failing/missed-message.lab").
		ends(t, 1, "FAIL a message during a split", "carol was not a recipient: alice had considered carol lost")
}

// ownExamples runs the suites for peerlab's own program. Some have short gossip timings, so they
// need the node for themselves.
func ownExamples(t *testing.T, c *sandbox.Cluster) {
	startCoordinator(t, c, "peerlab", c.Namespace(t, "examples", "restricted"),
		"--image", c.PeerlabImage(t), "--parallel", "3", "--tag", "!large", examples).ends(t, 0, " runs passed")
}
