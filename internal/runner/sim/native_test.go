package sim

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/peer/workbench"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/system/gobuild"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

func fastOptions(t *testing.T) suite.Options {
	t.Helper()
	table, err := workbench.Table(nil)
	if err != nil {
		t.Fatal(err)
	}
	return suite.Options{Table: table, Runners: []suite.Runner{About(true)}, Runner: sim.RunnerName}
}

func TestSuiteChoosesItsEngine(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]bool{
		"peers a b\nlab chaos for 1s":                  false,
		"[!sim] lab kill a torn":                       false,
		"needs init\nmachines init":                    false,
		"needs machines\na init":                       true,
		"needs power-cuts\nneeds machines\nlab kill a": true,
		"lab kill a torn":                              true,
		"peers a b\nlab chaos stall for 1s":            true,
		"peers a b\nbehind home a":                     true,
		"program ./server\npeers a":                    true,
	} {
		of, err := ParseFast("x.lab", []byte(src), fastOptions(t), About(false), nil)
		if err != nil {
			t.Fatalf("%q: %v", src, err)
		}
		if cuts := of.Can(suite.CanCutPower); of.Native != want || cuts != want {
			t.Errorf("%q: got native machines: %t, and power cuts: %t; want %t", src, of.Native, cuts, want)
		}
		unavailable := errors.New("not here")
		if _, err := ParseFast("x.lab", []byte(src), fastOptions(t), About(false), unavailable); errors.Is(err, unavailable) != want {
			t.Errorf("%q without native machines: got the error %v, want one: %t", src, err, want)
		}
	}
}

func TestFastRejects(t *testing.T) {
	t.Parallel()
	s := &Simulator{fast: true, noBuild: true}
	for src, advises := range map[string]bool{"needs machines\na init": true, "lab kill a torn\nlab sleep never": false} {
		_, err := s.Parse("x.lab", []byte(src), fastOptions(t))
		if err == nil || strings.Contains(fmt.Sprint(err), "remove --fast") != advises {
			t.Errorf("%q: got the error %v, want advice to remove --fast: %t", src, err, advises)
		}
	}
}

func TestWarnsOfIgnoredRaceFlag(t *testing.T) {
	for flags, want := range map[string]bool{"-trimpath -race": gobuild.Self().Setting("-race") == "", "-race=false": false} {
		t.Setenv("GOFLAGS", flags)
		said := ""
		s, setup := &Simulator{fast: true, noBuild: true}, &lab.Setup{Say: func(format string, _ ...any) { said += format }}
		if err := s.Open(t.Context(), setup, &sim.Spec{}); err != nil {
			t.Fatal(err)
		}
		s.Close()
		if strings.Contains(said, "build it with -race") != want {
			t.Errorf("GOFLAGS=%s: got %q, want a warning: %t", flags, said, want)
		}
	}
}
