package docker

import (
	"runtime"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/integration/sandbox"
)

// simulation runs peerlab itself in a container: with Docker's default profile, without root, and without Go.
func (e *engine) simulation(t *testing.T) {
	if runtime.GOARCH != "amd64" {
		t.Skip("unmodified programs need amd64")
	}
	image := e.Image(t, "registry.example/simulation:1", sandbox.Contents{
		Programs: []string{"redis-server", "redis-cli"},
		Files:    map[string]string{"/peerlab": program.Released(t), "/suite/redis.lab": "../../examples/programs/redis.lab"},
		Env:      []string{"HOME=/tmp"}, User: sandbox.Unprivileged,
	})
	run := e.Command(t.Context(), "docker", "run", "--rm", "--network=none", image, "/peerlab", "run", "--fast", "--verify", "/suite/redis.lab")
	exits(t, run, 0, `(?m)^PASS`)
}
