package suite

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// This file has the lines that say when a program starts.

func init() {
	programKind("after", 1, "after db", (*parser).after,
		docRow{"after WHO", "in a `for` block, waits for these peers to be ready whenever they start together"})
	forKind("depends", 2, "depends ready db", (*parser).depends,
		docRow{"depends ready WHO", "in a `for` block, waits [only for these peers](servers.md#dependencies) to be ready"},
		docRow{"depends started WHO", "the same, but waits only until their processes have started"})
	programKind("respawn", 1, "respawn 1s", (*parser).respawn,
		docRow{"respawn D", "restarts a server that has exited on its own, after a delay"},
		docRow{"respawn D on-failure", "the same, but leaves it [stopped after status 0](servers.md#jobs)"})
	forKind("once", 0, "once", (*parser).once,
		docRow{"once", "in a `for` block, runs a [job](servers.md#jobs), which is ready when it has exited with status 0"})
}

func (p *parser) after(l words.Line) error {
	if !p.scope.isForBlock() {
		return needsForBlock(l)
	}
	s := p.scope.spec
	p.needAtEnd(l, CanAdd)
	p.atEnd(l, func() error {
		others, err := p.resolvePeers(l.After(1))
		s.After = append(s.After, others...)
		return cmp.Or(err, p.checkOrder(l, others))
	})
	return nil
}

func (p *parser) depends(l words.Line) error {
	ready := l.Is(1, "ready")
	if !ready && !l.Is(1, "started") {
		return words.ErrorAt(l.Col(1), "", `expected "ready" or "started" before the peers, as in: depends ready db`)
	}
	s := p.scope.spec
	p.needAtEnd(l, CanAdd)
	p.atEnd(l, func() error {
		others, err := p.resolvePeers(l.After(2))
		for _, other := range others {
			s.Depends = append(s.Depends, crew.Dependency{Peer: other, Ready: ready})
		}
		return cmp.Or(err, p.checkOrder(l, others))
	})
	p.onlyForServers(l)
	return nil
}

// checkOrder returns an error if the peers of the scope would wait forever for others.
func (p *parser) checkOrder(l words.Line, others []string) error {
	for _, peer := range p.scope.peers {
		for _, other := range others {
			if slices.Contains(p.suite.Added, other) && !slices.Contains(p.suite.Added, peer) {
				return words.ErrorAt(l.Col(1), "", `%s cannot wait for %s, which only "lab add" starts`, peer, other)
			}
		}
		if circle := p.waitsFor(peer, peer, map[string]bool{}); circle != nil {
			p.scope.spec.After, p.scope.spec.Depends = nil, nil // so that later lines do not report it again
			return words.ErrorAt(l.Col(1), "", "cycle in the start order: %s after %s", peer, strings.Join(circle, " after "))
		}
	}
	return nil
}

// waitsFor returns the peers through which one peer waits for another, or nil if it does not.
func (p *parser) waitsFor(peer, goal string, seen map[string]bool) []string {
	own := p.suite.Program.Of(peer)
	depends := phrase.Each(own.Depends, func(d crew.Dependency) string { return d.Peer })
	for _, next := range slices.Concat(own.After, depends) {
		if next == goal {
			return []string{goal}
		}
		if seen[next] {
			continue
		}
		seen[next] = true
		if rest := p.waitsFor(next, goal, seen); rest != nil {
			return slices.Insert(rest, 0, next)
		}
	}
	return nil
}

// minRespawnDelay is the minimum delay of "respawn". It keeps a program that exits immediately from
// filling the report with restarts.
const minRespawnDelay = 100 * time.Millisecond

func (p *parser) respawn(l words.Line) error {
	pause, err := l.Duration(1)
	end := 2
	if l.Is(end, "on-failure") {
		p.scope.spec.OnFailure = true
		end++
	}
	if err := cmp.Or(err, l.MustEndAt(end), p.scope.rejectDuplicate(l)); err != nil {
		return err
	}
	if pause.V < minRespawnDelay {
		return words.ErrorAt(l.Col(1), "", "the respawn delay must be at least %s, as a literal or a param", minRespawnDelay)
	}
	p.scope.spec.Respawn = pause.V
	p.onlyForServers(l)
	return nil
}

func (p *parser) onlyForServers(l words.Line) {
	p.afterEndChecks(l, func() error {
		if kind := p.suite.Program.Kind; kind != program.Server {
			return words.ErrorAt(l.Col(0), "", "%q is supported only for servers, not for %s", l.First(), kind)
		}
		return nil
	})
}

func (p *parser) once(l words.Line) error {
	if err := cmp.Or(l.MustEndAt(1), p.scope.rejectDuplicate(l)); err != nil {
		return err
	}
	p.scope.spec.Once = true
	p.afterEndChecks(l, func() error { return p.checkJobs(l) })
	return nil
}

// checkJobs returns an error if the rest of the header does not fit a "once" line. Jobs ignore the
// lines for servers in a block that they share with servers.
func (p *parser) checkJobs(l words.Line) error {
	all := p.suite.Program
	switch {
	case len(p.errs) > 0: // a wrong line may have named the program
		return nil
	case all.Kind != program.Server:
		return words.ErrorAt(l.Col(0), "", `"once" is supported only for servers, not for %s`, all.Kind)
	case len(all.Clients(p.scope.peers)) > 0:
		return words.ErrorAt(l.Col(0), "", `a client runs until the end; remove "once", or write "program" instead of "client"`)
	}
	for _, b := range p.forBlocks {
		if len(all.Servers(b.peers)) == 0 && (b.spec.HasActions() || b.spec.Respawn > 0 && !b.spec.OnFailure) {
			return words.ErrorAt(l.Col(0), "",
				`"once" excludes "ready", "command", "metrics" and "respawn"; remove them from the block in %s`, b.at)
		}
	}
	return nil
}
