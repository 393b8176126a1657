package sim

import (
	"testing"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

func TestWhenFastUsesImages(t *testing.T) {
	t.Parallel()
	if err := native.Check(); err != nil {
		t.Skip(err)
	}
	dir, unpacked := t.TempDir(), sim.Image{Dir: t.TempDir(), WorkDir: "/app"}
	for _, file := range []string{dir + "/both.conf", dir + "/local.conf", unpacked.Root() + "/app/both.conf"} {
		testfile.Write(t, file, "")
	}
	const named = "image registry.example/app:1"
	for lines, want := range map[string]struct {
		simulated bool
		warnings  int
	}{
		named + "\nprogram sleep 9":                     {false, 0},
		named + "\nprogram sleep 9\nneeds images":       {true, 0},
		named + "\nprogram sleep 9\nfor a\nuser 1\nend": {true, 0},
		"image ./app.tar\nprogram sleep 9":              {false, 0},
		named + " both.conf local.conf":                 {true, 1},
		named + " both.conf\nneeds images":              {true, 0},
	} {
		of, err := (&Simulator{Fast: true}).Parse(dir+"/x.lab", []byte("peers a\n"+lines), fastOptions(t))
		if err != nil {
			t.Fatal(err)
		}
		if simulated, warnings := of.SimulatesImage("a"), len(hiddenFiles(of, "a", unpacked)); simulated != want.simulated || warnings != want.warnings {
			t.Errorf("%q: got %v with %d warnings, want %+v", lines, simulated, warnings, want)
		}
	}
}
