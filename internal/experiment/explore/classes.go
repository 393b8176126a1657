package explore

import (
	"context"
	"slices"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// One kind of failure can have several causes: a server may lose data at a kill, as it documents,
// and also at a graceful stop, which is a bug. This file tells such failures apart by the class of
// faults that they need. From mild to harsh, the classes are: no fault, network, graceful stop,
// process kill, power loss and disk fault. A failure needs a class if it disappears when its faults
// are weakened to the class below. A Group has the seeds that fail in the same way, and shrinking
// reduces the faults of one of them to the few that matter.

func (e *explorer) powerCuts() bool { return e.cfg.Suite.Can(suite.CanCutPower) }

// classOf returns the harshest class among some faults. A plain kill is a power loss if the runner
// can cut the power, and otherwise a process kill.
func (e *explorer) classOf(faults []record.TimedFault) chaos.Class {
	class := chaos.NoFault
	for _, f := range faults {
		class = max(class, f.Fault.Class(e.powerCuts()))
	}
	return class
}

// weakened returns the same schedule without any fault above a class.
func (e *explorer) weakened(faults []record.TimedFault, to chaos.Class) (weaker []record.TimedFault) {
	for _, f := range faults {
		if f.Fault.Class(e.powerCuts()) <= to {
			weaker = append(weaker, f)
		} else if w, ok := f.Fault.Weakened(to, e.powerCuts()); ok {
			weaker = append(weaker, f.With(w))
		}
	}
	return weaker
}

// classify weakens the shrunk faults as far as the failure remains, and sets s.Needs to the class
// of the result. Each successful call of s.fails stores its faults in s.Faults.
func (s *shrinker) classify(ctx context.Context) {
	// Try stops instead of kills, and then no disk faults. ProcessKill is tried below.
	for _, to := range []chaos.Class{chaos.GracefulStop, chaos.PowerLoss} {
		if s.classOf(s.Faults) > to && s.fails(ctx, s.weakened(s.Faults, to)) {
			dropFaults(ctx, s.Faults, s.fails)
		}
	}
	class := s.classOf(s.Faults)
	// A silent kill mutes the whole machine, which a process kill cannot, so it stays a power loss.
	silent := slices.ContainsFunc(s.Faults, func(f record.TimedFault) bool { return f.Fault.Silent })
	// This call matters for other classes too: it drops a needless line about power cuts from the
	// suite.
	killsSuffice := class > chaos.NoFault && s.failsWithoutPowerCuts(ctx)
	if killsSuffice && class == chaos.PowerLoss && !silent {
		class = chaos.ProcessKill
	}
	if ctx.Err() == nil {
		s.Needs = class
	}
}

// splitByClass looks for failures of a shrunk group that need other classes of faults, and shrinks
// one seed of each. The group then shows the mildest, and has the others in Harsher.
func (e *explorer) splitByClass(ctx context.Context, g *Group) {
	if g.Shrunk == nil || g.Shrunk.Needs == 0 { // 0 is "not classified", and differs from NoFault
		return
	}
	found, passed := []*Group{new(*g)}, map[string]bool{}
	for class := chaos.NoFault; class <= chaos.DiskFault; class++ {
		if other := e.findClass(ctx, found, class, passed); other != nil {
			found = append(found, other)
		}
	}
	slices.SortFunc(found, func(a, b *Group) int { return int(a.Shrunk.Needs - b.Shrunk.Needs) })
	g.takeSample(found[0])
	g.Shrunk, g.Harsher, g.ClassesLeft = found[0].Shrunk, found[1:], ctx.Err() != nil
}

// findClass looks among the kept runs of a group for one whose failure needs the given class, and
// shrinks it. known has the shrunk failures of that group so far. It returns nil if there is no
// such run, or if shrinking ends at a class that is already known. passed caches the suite texts
// that did not fail.
func (e *explorer) findClass(ctx context.Context, known []*Group, class chaos.Class, passed map[string]bool) *Group {
	isKnown := func(c chaos.Class) bool {
		return slices.ContainsFunc(known, func(g *Group) bool { return g.Shrunk.Needs == c })
	}
	if isKnown(class) {
		return nil
	}
	for _, run := range known[0].runs {
		g := new(*known[0])
		s := e.newShrinker(g, run, known)
		s.passed = passed
		run.Faults = e.weakened(e.withoutKnownCauses(run.Faults, known, class), class)
		if e.classOf(run.Faults) != class || !s.needsClass(ctx, run.Faults, class) {
			continue
		}
		s.Needs = class        // in case the time ends before classify
		s.failsEarly(ctx, run) // on success, s keeps the shorter schedule
		s.reduce(ctx)
		if isKnown(s.Needs) {
			return nil
		}
		g.Shrunk = &s.Shrunk
		return g
	}
	return nil
}

// needsClass reports whether the suite fails with some faults of a class, but not with weaker ones.
func (s *shrinker) needsClass(ctx context.Context, faults []record.TimedFault, class chaos.Class) bool {
	if !s.fails(ctx, faults) {
		return false
	}
	return class == chaos.NoFault || !s.fails(ctx, s.weakened(faults, class-1)) && ctx.Err() == nil
}

// withoutKnownCauses removes the faults that resemble the causes of a known failure of a milder
// class. For example, if a stop of alice is enough to fail, her kills would only show that failure
// again, and hide what a kill of bob does.
func (e *explorer) withoutKnownCauses(faults []record.TimedFault, known []*Group, class chaos.Class) []record.TimedFault {
	for _, g := range known {
		for _, cause := range g.Shrunk.Faults {
			if g.Shrunk.Needs < class {
				faults = withoutSimilar(faults, cause.Fault)
			}
		}
	}
	return faults
}

// withoutSimilar removes the faults of the same kind as cause from its peers. Kills and stops count
// as one kind.
func withoutSimilar(faults []record.TimedFault, cause chaos.Fault) (rest []record.TimedFault) {
	ends := func(k chaos.Kind) bool { return k == chaos.Kill || k == chaos.Stop }
	for _, timed := range faults {
		f := timed.Fault
		if f.Kind != cause.Kind && (!ends(f.Kind) || !ends(cause.Kind)) {
			rest = append(rest, timed)
		} else if f.Peers = phrase.Without(f.Peers, cause.Peers); len(f.Peers) > 0 {
			rest = append(rest, timed.With(f))
		}
	}
	return rest
}
