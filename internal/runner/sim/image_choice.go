package sim

import (
	"os"
	"path"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// parseForMachines parses a suite, and returns the abilities that it has got.
//
// A suite that is valid without images uses installed programs, as on other runners without
// containers. The parser rejects all others at the first attempt, for example for "needs images",
// or for a peer without a "program". Native machines then run the images.
func (s *Simulator) parseForMachines(file string, src []byte, o suite.Options, e sim.Engine) (*suite.Suite, suite.Runner, error) {
	r := s.abilities(e)
	of, err := suite.Parse(file, src, With(o, r))
	if e != sim.NativeMachines || s.inTest() || err == nil {
		return of, r, err
	}
	r.Can = append(r.Can, suite.CanImage, suite.CanReadImage, suite.CanConfigureImage)
	of, err = suite.Parse(file, src, With(o, r))
	return of, r, err
}

// hiddenFiles returns a warning for each local file that a peer gets in place of one in its image.
func hiddenFiles(of *suite.Suite, peer string, i sim.Image) (warnings []*record.Warning) {
	for _, name := range of.LocalNames(peer) {
		if _, err := os.Stat(i.Root() + path.Join("/", i.WorkDir, name)); err == nil {
			warnings = append(warnings, suite.HiddenFile(peer, name))
		}
	}
	return warnings
}
