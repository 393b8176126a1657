package crew

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
)

// With Options.Respawn, a program that exits on its own is started again, as by a service manager.
// That could hide a program that crashes again and again. So this file checks at the end of a run
// that each respawned program finally stays up.

// steadyUptime is how long a program must run to count as staying up. Docker uses the same time.
const steadyUptime = 10 * time.Second

// AwaitSteady waits until each peer that has respawned stays up and is ready. It reports the others, so that
// Options.Respawn cannot hide a program that keeps crashing.
func (c *Crew) AwaitSteady(ctx context.Context) {
	if c.opt.Respawn == nil {
		return
	}
	names := c.Names()
	errs := make([]error, len(names)) // indexed by the number of the peer, minus 1
	var waiting sync.WaitGroup
	for n, name := range names {
		if c.historyOf(name).deaths > 0 {
			waiting.Go(func() { errs[n] = c.awaitSteady(ctx, c.instanceOf(name)) })
		}
	}
	waiting.Wait()
	if ctx.Err() != nil {
		return
	}
	unsteady := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return errs[c.Number(name)-1] == nil || c.downAndCorrupted(name) || c.hasFinished(name)
	})
	c.reportProblems(unsteady, func(n int) (record.Verdict, time.Duration) {
		name := unsteady[n]
		h, err := c.historyOf(name), errs[c.Number(name)-1]
		text := fmt.Sprintf("%s %v; it exited on its own %s, most recently with %s", name, err, phrase.Counted(h.deaths, "time"), h.last)
		kind := "respawned-after-" + c.crashKind(h.dead)
		return record.Verdict{Summary: text, Kind: kind, Details: c.tail(c.instanceOf(name).process)}, c.Now()
	})
}

// NoteVersion records that some peers run another program from their next start on.
func (c *Crew) NoteVersion(names []string, version string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range names {
		c.peers[name].version = version
	}
}

// historyOf adds up the respawn histories of all instances of a peer; a new instance begins
// whenever a step or a fault restarts it. The longest uptime is tracked for each version of the
// program, so that a stable old version cannot hide the crash loop of a newer one. Exits that
// corrupted data explains do not count. The result has the longest uptime of the version that died
// last, or of any later one.
func (c *Crew) historyOf(name string) (sum respawnHistory) {
	c.mu.Lock()
	defer c.mu.Unlock()
	longest := map[string]time.Duration{} // by version
	for _, i := range c.peers[name].lives {
		r, ok := i.process.(*respawningProcess)
		if !ok || i.endedBy == staysDown { // its data is corrupted
			continue
		}
		_, h := r.state()
		longest[i.version] = max(longest[i.version], h.longest, h.uptime(c.Now()))
		if h.deaths > 0 {
			sum.longest = 0
			sum.last, sum.dead = h.last, h.dead // the status and the process of the latest exit
		}
		sum.deaths += h.deaths
		sum.longest = max(sum.longest, longest[i.version])
	}
	return sum
}

// awaitSteady waits until an instance has run for steadyUptime and is ready. Otherwise, it returns
// the reason.
func (c *Crew) awaitSteady(ctx context.Context, i *instance) error {
	name, unsteady := i.peer.Name, fmt.Errorf("does not stay up for %s", phrase.Duration(steadyUptime))
	r, ok := i.process.(*respawningProcess)
	if !ok || !c.Awake(name) {
		if c.historyOf(name).longest < steadyUptime { // it is not running, so only its past counts
			return unsteady
		}
		return nil
	}
	ctx, stop := context.WithTimeout(ctx, r.pause+steadyUptime+c.opt.StartTimeout)
	defer stop()
	for {
		if p, h := r.state(); h.uptime(c.Now()) >= steadyUptime {
			var err error
			if h.deaths > 0 { // the crew has seen only the first start become ready
				err = c.opt.Program.Ready(ctx, name, i.peer.machine)
			}
			switch {
			case isClosed(p.Done()): // it has exited again; wait for the next start
			case err != nil:
				return fmt.Errorf("is not ready again (%w)", err)
			default:
				return nil
			}
		}
		if isClosed(i.ended) || sleep.For(ctx, 100*time.Millisecond) != nil {
			return unsteady
		}
	}
}
