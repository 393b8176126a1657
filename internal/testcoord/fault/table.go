// Package fault injects and heals the faults of a run, and checks that they had an effect. One
// Table holds both the faults of the suite's own lines and those of chaos, so that neither heals a
// fault of the other by accident.
//
//	t := fault.New(crew, fault.Config{Book: book})
//	out, err := t.Begin(ctx, chaos.Fault{Kind: chaos.Disk, Peers: []string{"alice"}, State: "full"}, begun)
//	out, err = t.Play(ctx, fault.Span{Length: 30 * time.Second}, fault.Random{Settings: settings, Rand: random})
package fault

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/network/nat"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// Crew is what a Table needs of the peers. Package crew describes the methods.
type Crew interface {
	Now() time.Duration
	Present() []string
	Servers() []string
	Awake(name string) bool
	Runs(name string) bool
	Listen(match func(record.Event) bool) (events <-chan record.Event, stop func())

	Kill(ctx context.Context, names []string, how chaos.KillOptions) error
	StopForFault(names []string) error
	InterruptStart(ctx context.Context, name string, after time.Duration, how chaos.KillOptions) (hit bool, err error)
	InterruptStop(name string, after time.Duration, how chaos.KillOptions) (hit bool, err error)
	Wipe(name string) error
	Relocate(name, to string) (found bool, err error)
	Freeze(ctx context.Context, names []string) error
	Stall(name string, s crew.Stall, paused func(site string)) (end func(), err error)
	Away(name string) (back func())
	ThawAfter(ctx context.Context, name string, after time.Duration) error
	AwaitDependencies(ctx context.Context, name string, extra time.Duration)
	RestartAfterFault(ctx context.Context, name string, extra time.Duration) error

	Fault(ctx context.Context, r network.Fault) error
	NetworkFaults() []network.FaultStatus
	Heal(ctx context.Context, links [][2]string) error
	HealFault(ctx context.Context, id string) error
	SetDisk(name, state string) error
	FailSyncs(name string, fail bool) error
	DelaySyncs(name string, from, to time.Duration) error
	FaultySyncs(name string) crew.FaultySyncs
	Corrupt(name string, what crew.Corruption) (*crew.Damage, error)
	SyncDisk(name string) error
	SetClock(name string, ahead time.Duration) error
	ResetRouter(ctx context.Context, name string, action nat.Action) error
	ResetConnection(ctx context.Context, r network.Fault, key uint64) (ends []string, err error)
}

// Config configures a Table.
type Config struct {
	Book *record.Book
	Seed uint64
	// Routed are the peers that have a router.
	Routed []string
	// Bootstrap stops or starts the bootstrap service.
	Bootstrap func(ctx context.Context, stop bool) error
	// Sending sets chaos.Fault.Sending for all stalls.
	Sending bool
}

// Table has the active faults of a run. It is safe for concurrent use.
//
// Faults arrive in two ways. A "fault of the suite" is a step of its own, such as "lab kill alice",
// and comes through Begin. A "played" fault belongs to a step that injects many faults over time
// (chaos, churn or a "faults" block), and comes through Play.
type Table struct {
	crew   Crew
	config Config
	claims *peerClaims  // lets steps and faults take turns at a peer
	down   *downTracker // knows which peers count as down for limits
	// deciding is the lock for checking a fault against limits such as "at most 1 down". It is a
	// channel, because the check may query peers, and waiting for a mutex would stop virtual time.
	deciding        chan struct{}
	timers          sync.WaitGroup  // the goroutines that wait to end faults of the suite
	lifetime        context.Context // ends with Close
	close           context.CancelFunc
	activePlayed    atomic.Int64 // the active played faults, except kills, stops and freezes
	stalls          atomic.Int64 // the active stalls
	pendingRestores atomic.Int64 // the peers that restore has yet to bring back
	latestTakedown  sync.Map     // the *chaos.Fault with which the suite has last ended or frozen each peer
	// zeroSizeIDs has the IDs of network faults without an effect, such as a loss of 0%. The
	// network never gets them, but a later step may still heal them by ID.
	zeroSizeIDs sync.Map

	corrupted sync.Map // the peers at which a fault has damaged data

	mu     sync.Mutex
	stacks map[faultTarget]*faultStack    // guarded by mu; the faults of disks, clocks and the bootstrap service
	spent  map[record.Place]time.Duration // guarded by mu; how long Play has run for each line
	rounds map[string]int                 // guarded by mu; how often the suite had each fault
	limits []*Limits                      // guarded by mu; of the running calls of Play
}

// New returns an empty table.
func New(crew Crew, config Config) *Table {
	t := &Table{
		crew: crew, config: config, claims: newClaims(), deciding: make(chan struct{}, 1),
		down:   newDownTracker(crew),
		stacks: map[faultTarget]*faultStack{}, spent: map[record.Place]time.Duration{}, rounds: map[string]int{},
	}
	t.lifetime, t.close = context.WithCancel(context.Background())
	return t
}

// SetSeed replaces Config.Seed. Call it before the first fault.
func (t *Table) SetSeed(seed uint64) { t.config.Seed = seed }

// Close leaves all active faults as they are. Play must have returned.
func (t *Table) Close() {
	t.close()
	t.timers.Wait()
}

// Begin begins a fault of the suite. If it has a length, it ends by itself. A stall takes effect later, so
// Begin calls begun, and then waits until each peer has paused a goroutine, or until the stall is over.
func (t *Table) Begin(ctx context.Context, f chaos.Fault, begun func()) (StepResult, error) {
	switch f.Kind {
	case chaos.Stall:
		return t.beginStall(ctx, f, begun)
	case chaos.Reset:
		return t.beginReset(ctx, f)
	case chaos.Failing, chaos.Slow:
		return t.beginSyncFault(ctx, f)
	case chaos.Corrupt:
		return t.beginCorruption(f)
	case chaos.Sync:
		return StepResult{}, each(f.Peers, t.crew.SyncDisk)
	case "": // a network fault without an effect, such as a loss of 0%, has no kind
		t.zeroSizeIDs.Store(f.Rule.ID, true)
		return StepResult{}, nil
	case chaos.Kill, chaos.Stop, chaos.Freeze:
		for _, name := range f.Peers {
			t.latestTakedown.Store(name, &f)
		}
	}
	var out StepResult
	var end func() error
	var err error
	if f.Into != "" { // a kill in the middle of a start or a stop
		out, err = t.beginInterruption(ctx, f)
	} else {
		end, err = t.begin(ctx, f, false) // false: not a played fault
	}
	switch {
	case f.For == 0: // it lasts until a step repairs it
	case end != nil:
		t.EndLater(f.For, end)
	case err == nil && !f.Kind.OfNetwork(): // the peers are down or frozen, and must come back
		for _, name := range f.Peers {
			t.pendingRestores.Add(1)
			t.EndLater(f.For, func() error { return t.restore(name, &f) })
		}
	}
	return out, err
}

// nextID returns an ID that selects the random numbers of a fault of the suite. It depends only on how often the
// suite has had the same fault.
func (t *Table) nextID(f chaos.Fault) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.rounds[f.String()]++
	return fmt.Sprintln(f, t.rounds[f.String()])
}

// restore thaws or restarts a peer at the end of a fault of the suite, unless a later step has decided otherwise.
func (t *Table) restore(name string, f *chaos.Fault) (err error) {
	defer t.pendingRestores.Add(-1)
	// Update the record of which peers are down, both now and after the peer is back.
	defer t.Changing(nil)()
	switch runs := t.crew.Runs(name); {
	case !t.latestTakedown.CompareAndDelete(name, f): // a later step has taken over the peer
	case f.Kind == chaos.Freeze && runs && !t.crew.Awake(name):
		err = t.crew.ThawAfter(t.lifetime, name, 0)
	case f.Kind != chaos.Freeze && !runs:
		defer t.claims.reserve(name)()
		err = cmp.Or(t.crew.RestartAfterFault(t.lifetime, name, 0), t.restoreClock(t.lifetime, name))
	}
	if err != nil && t.lifetime.Err() == nil {
		problem := record.Problem{Text: fmt.Sprintf("%s did not recover: %v", name, err), At: t.crew.Now()}
		t.config.Book.Write(record.Change{Problem: &problem})
	}
	return err
}

// CancelRestore cancels the return of peers from earlier faults of the suite.
func (t *Table) CancelRestore(names []string) {
	for _, name := range names {
		t.latestTakedown.Delete(name)
	}
}

// Heal ends the faults of the network between pairs of peers, also those of Play. Without any links, it
// ends all of them.
func (t *Table) Heal(ctx context.Context, links [][2]string) error { return t.crew.Heal(ctx, links) }

// HealFault ends the fault of the network with an ID.
func (t *Table) HealFault(ctx context.Context, id string) error {
	err := t.crew.HealFault(ctx, id)
	if _, zero := t.zeroSizeIDs.LoadAndDelete(id); zero {
		return nil
	}
	return err
}

// EndLater ends a fault of the suite after its length.
func (t *Table) EndLater(length time.Duration, end func() error) {
	t.timers.Go(func() {
		if sleep.For(t.lifetime, length) == nil {
			_ = end() // the peer may have ended
		}
	})
}

// begin injects one of the simple kinds of faults, which always have an effect, for both Begin and
// Play. played is set if Play calls it. end repairs the fault. It is nil if the fault needs no
// repair, or if the caller must restart or thaw the peers.
func (t *Table) begin(ctx context.Context, f chaos.Fault, played bool) (end func() error, err error) {
	switch f.Kind {
	case chaos.Kill:
		return nil, t.crew.Kill(ctx, f.Peers, f.KillOptions)
	case chaos.Stop:
		return nil, t.crew.StopForFault(f.Peers)
	case chaos.Freeze:
		return nil, t.crew.Freeze(ctx, f.Peers)
	case chaos.Router:
		return nil, each(f.Peers, func(name string) error { return t.crew.ResetRouter(ctx, name, f.Action) })
	case chaos.Disk, chaos.Clock, chaos.Bootstrap:
		return t.push(ctx, &stackedFault{Fault: f, played: played})
	}
	due := time.Now().Add(f.For)
	f.Rule.For = f.For // the network ends the rule by itself, also at a peer that is frozen by then
	if err := t.crew.Fault(ctx, f.Rule); err != nil || !played {
		return nil, err
	}
	return func() error {
		if time.Now().Before(due) { // the step was cut short, so the rule has not expired
			_ = t.crew.HealFault(ctx, f.Rule.ID) // fails if a step has healed it
		}
		return nil
	}, nil
}

// Use waits until no fault of Play holds any of the peers. Until release is called, no such fault
// kills or freezes them.
func (t *Table) Use(ctx context.Context, names []string) (release func(), err error) {
	return t.claims.use(ctx, names)
}

// UseAny is like Use for n of some peers. It takes the first that no fault has, and waits only if there are too few.
func (t *Table) UseAny(ctx context.Context, names []string, n int) (taken []string, release func(), err error) {
	return t.claims.useAny(ctx, names, n)
}

// WatchKills watches the kills, stops and freezes of Play while a step uses some peers. The result
// reports whether one was active at another peer since the call, and whether one has had to wait
// for these peers.
func (t *Table) WatchKills(names []string) func() (met, waited bool) {
	wantedBefore, _, returnedBefore := t.claims.counts(names)
	return func() (bool, bool) {
		wanted, taken, _ := t.claims.counts(names)
		return taken > returnedBefore, wanted > wantedBefore
	}
}

// maxActiveFaults is the number of active played faults from which chaos adds no more network
// faults. It stays well below the 256 network rules that a peer accepts.
const maxActiveFaults = 50

// Free returns, for each kind, the peers that a random fault can hit now.
func (t *Table) Free() map[chaos.Kind][]string {
	all := t.crew.Present()
	only := func(of []string, keep func(name string) bool) []string {
		return slices.DeleteFunc(slices.Clone(of), func(name string) bool { return !keep(name) })
	}
	awake := only(all, func(name string) bool { return t.crew.Awake(name) && t.claims.isFree(name) })
	free := map[chaos.Kind][]string{}
	for _, k := range slices.Concat(chaos.All, chaos.DiskKinds) {
		switch {
		case k.OfNetwork() && t.activePlayed.Load() < maxActiveFaults, k == chaos.Bootstrap && t.claims.isFree(bootstrapClaim):
			free[k] = all
		case k == chaos.Router:
			free[k] = t.config.Routed
		case k == chaos.Kill, k == chaos.Stop, k == chaos.Move, k == chaos.Freeze, k == chaos.Stall, k == chaos.Reset,
			k == chaos.Corrupt:
			free[k] = awake
		case k == chaos.Disk, k == chaos.Failing, k == chaos.Slow, k == chaos.Clock:
			free[k] = only(awake, func(name string) bool { return !t.hasTimedFault(faultTarget{k, name}) })
		}
	}
	return free
}
