package fault

import "peerlab.example/peerlab/internal/chaos"

// relocate gives a peer that is about to return another address, if its fault asks for that. If there is none to
// inherit, the peer gets a fresh one. So a move still happens when a search has removed the faults before it.
func (p *faultStep) relocate(f chaos.Fault, name string) error {
	if !f.Moves {
		return nil
	}
	if found, err := p.crew.Relocate(name, f.To); found || err != nil {
		return err
	}
	p.skip(&p.skipped, f, "gave "+name+" a fresh address: all previous addresses of "+f.To+" were in use")
	_, err := p.crew.Relocate(name, "")
	return err
}
