package fault

import (
	"context"
	"fmt"
	"slices"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// This file injects the faults that only a simulated disk has: failing syncs, slow syncs and
// corrupted data. The begin functions serve a fault that is a step of its own, such as "lab disk
// alice failing". The play functions serve a fault within a chaos step or a "faults" block. A fault
// "reaches" a peer if it has an effect there, and a step whose faults reach nothing is inconclusive.

// diskStacks are the independent aspects of a disk, which can be full, failing and slow at once.
// Each aspect has its own stack of overlapping faults, of which the top one applies.
var diskStacks = []chaos.Kind{chaos.Disk, chaos.Failing, chaos.Slow}

// These texts explain why a fault may reach nothing.
const (
	SyncNeeds    = "the program must sync a file while the fault lasts, so send it writes"
	corruptNeeds = `only durable data can be damaged, so wait for the program's sync, or use "lab disk WHO sync"`
)

// beginSyncFault makes disks fail or slow down their syncs, and schedules the end of that if the
// fault has a length.
func (t *Table) beginSyncFault(ctx context.Context, f chaos.Fault) (StepResult, error) {
	l := &stackedFault{Fault: f}
	end, err := t.push(ctx, l)
	if f.For > 0 {
		t.EndLater(f.For, end)
	}
	return StepResult{Reached: func() []string { return t.reachedBy(l) }}, err
}

// playSyncFault is like beginSyncFault for a fault of chaos or a "faults" block. The fault has had
// an effect only if it has hit a sync by its end.
func (p *faultStep) playSyncFault(ctx context.Context, f chaos.Fault) {
	p.recordFault(f)
	p.awaitedSync = true
	l := &stackedFault{Fault: f, played: true}
	end, err := p.push(ctx, l)
	p.failOnError(f, err)
	p.endAfter(f.For, func() error {
		reached := p.reachedBy(l)
		if len(reached) > 0 {
			p.reached.Store(true)
		}
		if idle := phrase.Without(f.Peers, reached); len(idle) > 0 {
			p.skip(&p.skipped, f, "reached no sync of "+phrase.List(idle))
		}
		return end()
	})
}

// applySyncFault updates a disk when the top of its stack changes from previous to next. It does
// nothing if neither fault has the kind of the target. This matters for real disks: they support no
// failing or slow syncs, but the repair of a disk is pushed on all of its stacks.
func (t *Table) applySyncFault(target faultTarget, previous, next *stackedFault) error {
	switch {
	case previous.Kind != target.kind && next.Kind != target.kind:
		return nil
	case target.kind == chaos.Slow:
		return t.crew.DelaySyncs(target.peer, previous.Delay, next.Delay)
	}
	return t.crew.FailSyncs(target.peer, next.Kind == chaos.Failing)
}

// reachedBy returns the peers at which a fault has failed or delayed a sync so far.
func (t *Table) reachedBy(l *stackedFault) []string {
	return slices.DeleteFunc(slices.Clone(l.Peers), func(name string) bool {
		s := t.lock(faultTarget{l.Kind, name}) // brings l.hit up to date
		defer s.mu.Unlock()
		_, hit := l.hit.Load(name)
		return !hit
	})
}

// creditSyncs marks all faults in a stack as effective if a sync was failed or delayed since the
// previous call. The caller holds the stack's lock.
func (t *Table) creditSyncs(target faultTarget, s *faultStack) {
	if target.kind != chaos.Failing && target.kind != chaos.Slow {
		return
	}
	all := t.crew.FaultySyncs(target.peer)
	count := all.Failed
	if target.kind == chaos.Slow {
		count = all.Delayed
	}
	if count > s.syncs {
		for _, l := range s.layers {
			l.hit.Store(target.peer, true)
		}
	}
	s.syncs = count
}

// beginCorruption damages data at the peers of f. The step is inconclusive if one of them has none.
func (t *Table) beginCorruption(f chaos.Fault) (StepResult, error) {
	details, intact, err := t.corrupt(f, t.nextID(f))
	out := StepResult{Details: details}
	if err == nil && len(intact) > 0 {
		out.Verdict = inconclusive("%s; %s", nothingToCorrupt(f, intact), corruptNeeds)
	}
	return out, err
}

// playCorruption damages data, and records the fault only if it has found some.
func (p *faultStep) playCorruption(f chaos.Fault) {
	_, intact, err := p.corrupt(f, idOf(p.timed(f)))
	p.failOnError(f, err)
	if len(intact) > 0 {
		p.foundNoData = true
		p.skip(&p.skipped, f, "found "+nothingToCorrupt(f, intact))
	}
	if len(intact) < len(f.Peers) {
		p.recordFault(f)
		p.reached.Store(true)
	}
}

// corrupt damages data at each peer of a fault. intact lists the peers that have no data to damage.
// Only the seed and id choose the data, so the same bytes are hit when shrinking removes other
// faults.
func (t *Table) corrupt(f chaos.Fault, id string) (details, intact []string, err error) {
	err = each(f.Peers, func(name string) error {
		damage, err := t.crew.Corrupt(name, crew.Corruption{Key: network.KeyedRandom(t.config.Seed, id+name), Glob: f.Glob})
		if damage == nil {
			intact = append(intact, name)
			return err
		}
		t.corrupted.Store(name, true)
		details = append(details, fmt.Sprintf("%s: damaged %s", name, damage))
		return nil
	})
	return details, intact, err
}

func nothingToCorrupt(f chaos.Fault, peers []string) string {
	text := "no data to corrupt at " + phrase.List(peers)
	if f.Glob != "" {
		text += fmt.Sprintf(" in files that match %q", f.Glob)
	}
	return text
}

// limitCorruption limits how many targets get corrupted during the whole run. Once the limit is
// reached, it leaves only the already corrupted peers in free, the candidates for each kind. The
// damage is permanent, and no program survives it in a majority of its replicas.
func (r *randomRun) limitCorruption(free map[chaos.Kind][]string) {
	corrupted := slices.DeleteFunc(slices.Clone(r.Targets), func(name string) bool {
		_, is := r.step.corrupted.Load(name)
		return !is
	})
	most := r.MostCorrupted
	if most == 0 {
		most = max(1, (len(r.Targets)-1)/2)
	}
	if len(corrupted) >= most {
		free[chaos.Corrupt] = phrase.Only(free[chaos.Corrupt], corrupted)
	}
}
