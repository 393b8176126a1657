package clusters

import (
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/need"
)

func TestShop(t *testing.T) {
	need.Programs(t, "redis-server", "redis-cli", "/usr/bin/python3")
	peerlab, dir := program.Peerlab(t, program.Simulates), "../../examples/shop"
	exits(t, peerlab, dir, "run --fast --seed 1 balances.lab charges.lab jobs.lab", 0, `(?m)^PASS`)

	search := "explore --fast --jobs 1 --until-failure --shrink 0 --seeds 1..60"
	out := " --out " + t.TempDir() // only for suites with chaos
	exits(t, peerlab, dir, search+out+" --set bug=update balances.lab", 1, `add-up is broken`)
	exits(t, peerlab, dir, search+" --set bug=retry charges.lab", 1, `invalid: \d+ of \d+ values were repeated`)
	exits(t, peerlab, dir, search+out+" --set bug=pop jobs.lab", 1, `values were lost`)
	exits(t, peerlab, dir, search+out+" --set bug=ack jobs.lab", 1, `invalid: \d+ of \d+ values were repeated`)
}
