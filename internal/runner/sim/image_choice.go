package sim

import (
	"slices"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// parseForMachines parses a suite, and returns the abilities that it has got.
//
// A suite that is valid without images uses installed programs, as on other runners without
// containers, unless it names an archive. The parser rejects all others at the first attempt, for
// example for "needs images", or for a peer without a "program". Native machines then run the images.
func (s *Simulator) parseForMachines(file string, src []byte, o suite.Options, e sim.Engine) (*suite.Suite, suite.Runner, error) {
	r := s.abilities(e)
	of, err := suite.Parse(file, src, With(o, r))
	namesFile := func(peer string) bool { return imageRef(of, peer).File != "" }
	if e != sim.NativeMachines || s.inTest() || err == nil && !slices.ContainsFunc(of.Peers, namesFile) {
		return of, r, err
	}
	r.Can = append(r.Can, suite.CanImage, suite.CanReadImage, suite.CanConfigureImage)
	of, err = suite.Parse(file, src, With(o, r))
	return of, r, err
}
