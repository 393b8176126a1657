// Package embed tests a program that embeds peerlab as a library.
package embed

import (
	"os/exec"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
)

// run runs a program in the directory of this test and returns its output.
func run(t *testing.T, name string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Env = append(cmd.Environ(), "HOME="+t.TempDir(), "GOCACHE="+goEnv(t, "GOCACHE"), "GOMODCACHE="+goEnv(t, "GOMODCACHE"))
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %v: %v\n%s", name, args, err, out)
	}
	return string(out)
}

func goEnv(t *testing.T, name string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", "env", name).Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(out))
}

// TestProgramWithPubsub builds a program that embeds peerlab and uses go-libp2p-pubsub. Both pubsub
// and etcd's client have a protobuf file named rpc.proto, so the program would panic at the start
// without package protonames.
func TestProgramWithPubsub(t *testing.T) {
	t.Parallel()
	for pkg := range strings.FieldsSeq(run(t, "go", "list", "-deps", "./gossip")) {
		for _, unwanted := range []string{"cloud.google.com/", "google.golang.org/api/", "k8s.io/"} {
			if strings.HasPrefix(pkg, unwanted) {
				t.Errorf("the program links %s", pkg)
			}
		}
	}
	gossip := program.Build(t, "gossip")
	if out := run(t, gossip, "version"); !strings.HasPrefix(out, "gossip ") {
		t.Errorf("version: %s", out)
	}
	run(t, gossip, "coordinator", "run", "gossip.lab")
}
