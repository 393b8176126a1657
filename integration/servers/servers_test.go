// Package servers simulates the examples with large published servers. Building them takes minutes.
package servers

import (
	"os/exec"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
)

func TestExamples(t *testing.T) {
	peerlab := program.Peerlab(t, program.Simulates)
	for _, tt := range []struct {
		name, args, want string
		code             int
	}{
		{"etcd", "explore --jobs 1 --seeds 1..3 --out " + t.TempDir() + " etcd/chaos.lab", "\nPASS ", 0},
		{"old reads of etcd", "run --runner sim --seed 1 --until-failure --repeat 50 --set read=peek etcd/chaos.lab", "not linearizable", 1},
		{"gossipsub", "run --runner sim --seed 1 --until-failure --repeat 50 gossipsub/split.lab", "messages until output ~ /after/\n ", 1},
		{"small meshes of gossipsub", "run --runner sim --seed 1 --set d=2 gossipsub/split.lab", "\nPASS ", 0},
		{"a pause in identify", "run --runner sim --seed 1 findings/gossipsub/identify.lab", `it has "0"`, 1},
		{"a short pause in identify", "run --runner sim --seed 1 --set pause=3s findings/gossipsub/identify.lab", "\nPASS ", 0},
		{"a quick return to gossipsub", "run --runner sim --seed 1 findings/gossipsub/return.lab", `p1  output ""`, 1},
		{"a late return to gossipsub", "run --runner sim --seed 1 --set down=2m findings/gossipsub/return.lab", "\nPASS ", 0},
		{"islands of a DHT", "run --runner sim --seed 1 findings/kad/islands.lab", `p4  it has "1"`, 1},
		{"a lone peer of a DHT", "run --runner sim --seed 1 --set side=p3 findings/kad/islands.lab", "\nPASS ", 0},
		{"the snapshot of serf", "run --runner sim --seed 1 findings/serf/snapshot.lab", `p3  {"alive":["p3"],`, 1},
		{"a flushed snapshot of serf", "run --runner sim --seed 1 --set gap=1s findings/serf/snapshot.lab", "\nPASS ", 0},
		{"a quick return to serf", "run --runner sim --seed 1 findings/serf/tags.lab", `"p2":"new"},"told":{"p1":"new","p2":"old"}`, 1},
		{"a late return to serf", "run --runner sim --seed 1 --set down=5s findings/serf/tags.lab", "\nPASS ", 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), peerlab, strings.Fields("coordinator "+tt.args)...)
			cmd.Dir = "../../examples"
			out, err := cmd.CombinedOutput()
			if cmd.ProcessState.ExitCode() != tt.code || !strings.Contains(string(out), tt.want) {
				t.Errorf("%v; want exit code %d and %q\n%s", err, tt.code, tt.want, out)
			}
		})
	}
}
