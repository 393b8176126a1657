package fault

import "peerlab.example/peerlab/internal/chaos"

// relocate gives a peer another address before it restarts, if its fault f is a move. The peer
// takes over a former address of the peer f.To. If none is free, it gets a fresh address, so that
// the move still happens when shrinking has removed the earlier fault that freed one.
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
