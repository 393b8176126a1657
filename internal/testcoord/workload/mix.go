package workload

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// The workload Mix has no model of the program. It plays many short cases, each on its own objects,
// such as one order. A case is then left alone, so that no later request repairs its damage before
// the checks at the end.

// MixBlock holds the lines of the workload Mix.
type MixBlock struct {
	// Assignments run first in each case, in this order. They create its objects.
	Assignments []*MixLine
	// Actions are sent at random, and often at the same moment.
	Actions []*MixLine
	// Checks run after the faults, for each case at each peer.
	Checks []*MixLine
}

// MixLine is a line of a MixBlock.
type MixLine struct {
	// Text is the line as it was written, and Name is the name of its command.
	Text, Name string
	Command    words.Line
	// Variable and Path are set in an assignment. Path selects the value from the answer.
	Variable string
	Path     expect.Path
	// Check is set in a check.
	Check *expect.CaseCheck
}

// Load returns the lines that a case sends before the checks.
func (b *MixBlock) Load() []*MixLine { return slices.Concat(b.Assignments, b.Actions) }

// mixRun is one run of the workload Mix.
type mixRun struct {
	*sender
	*MixBlock
	varsAt func(peer string) words.Vars

	cases       []*mixCase                 // guarded by mu
	coverage    map[*MixLine]*lineCoverage // guarded by mu
	serverError *mixRequest                // guarded by mu; the first request with a status such as 500
	unserved    *mixRequest                // the latest request that has broken a series
}

// RunMix runs the workload Mix. varsAt returns the suite's variables at a peer. It returns errors
// as RunCommands does.
func RunMix(ctx context.Context, lab Lab, j Job, b *MixBlock, varsAt func(string) words.Vars) (record.Verdict, error) {
	if err := j.Check(len(j.Peers)); err != nil {
		return record.Verdict{}, err
	}
	s, ctx := newSender(ctx, lab, j)
	defer s.close()
	r := &mixRun{sender: s, MixBlock: b, varsAt: varsAt, coverage: map[*MixLine]*lineCoverage{}}
	for _, l := range slices.Concat(b.Load(), b.Checks) {
		r.coverage[l] = newLineCoverage(l)
	}
	r.generate(ctx)
	if err := context.Cause(ctx); err != nil {
		return record.Verdict{}, err
	}
	return r.completeVerdict(r.check(ctx)), context.Cause(ctx)
}

// generate starts cases for the time in the settings, and waits until they have ended.
func (r *mixRun) generate(ctx context.Context) {
	limited, stop := context.WithTimeout(ctx, r.Length)
	defer stop()
	var all sync.WaitGroup
	defer all.Wait()
	playing := make(chan struct{}, r.clients(len(r.Peers)))
	for wait(limited, r.nextTurn()) {
		// Each case has its own random numbers, so that removing a fault changes few requests.
		chance := rand.New(rand.NewPCG(r.Seed, r.random.Uint64()))
		select {
		case playing <- struct{}{}:
			c := r.newCase()
			c.callerLeaves = r.Chaos && r.turns%leavingOneIn == 0
			all.Go(func() {
				defer func() { <-playing }()
				r.playAtRandom(ctx, c, chance)
			})
		default:
		}
	}
}

// playAtRandom plays a case of the load. Half of its actions go out with the previous one, to find
// races. The others follow after 1 ms to 2 s, to meet the service's background work.
func (r *mixRun) playAtRandom(ctx context.Context, c *mixCase, chance *rand.Rand) {
	const mostActions, longestPauseInMs = 6, 2000
	anyPeer := func() string { return r.Peers[chance.IntN(len(r.Peers))] }
	for _, l := range r.Assignments {
		if !r.assign(ctx, c, l, anyPeer) {
			return
		}
	}
	c.assigned = true
	if len(r.Actions) == 0 {
		return
	}
	var all sync.WaitGroup
	defer all.Wait()
	for range 1 + chance.IntN(mostActions) {
		pause := time.Duration(math.Pow(longestPauseInMs, chance.Float64()) * float64(time.Millisecond))
		if chance.IntN(2) == 0 && sleep.For(ctx, pause) != nil {
			return
		}
		l, peer := r.Actions[chance.IntN(len(r.Actions))], anyPeer()
		all.Go(func() { r.send(ctx, c, l, peer) })
	}
}

// assign runs an assignment, and reports whether it has succeeded. It retries as a real client
// would, because a retry after a failure triggers bugs too.
func (r *mixRun) assign(ctx context.Context, c *mixCase, l *MixLine, anyPeer func() string) bool {
	const attempts = 3
	for n := 1; ; n++ {
		q := r.send(ctx, c, l, anyPeer())
		if q.answered() || n == attempts || sleep.For(ctx, time.Second) != nil {
			return q.Passed()
		}
	}
}

// playInOrder is the sendFunc of a series. It plays a new case at one peer, with each line once.
// The service may reject actions and checks. But one that rejects everything has not recovered, so
// the assignments must succeed, or without them, some action.
func (r *mixRun) playInOrder(ctx context.Context, peer string) *operation {
	c := r.newCase()
	for _, l := range r.Assignments {
		if q := r.send(ctx, c, l, peer); !q.Passed() {
			return r.breakSeries(q)
		}
	}
	c.assigned = true
	for _, l := range slices.Concat(r.Actions, r.Checks) {
		if q := r.send(ctx, c, l, peer); !q.answered() {
			return r.breakSeries(q)
		}
	}
	if !c.anyPassed() {
		return r.breakSeries(c.requests[0])
	}
	return c.requests[0].operation
}

// breakSeries returns the operation of a request as one that was not answered, even if it was rejected.
func (r *mixRun) breakSeries(q *mixRequest) *operation {
	r.unserved, q.mustPass = q, true
	return q.operation
}

// describeLoad says how much the load has tested.
func (r *mixRun) describeLoad(cases []*mixCase) string {
	complete, overlapping := 0, 0
	for _, c := range cases {
		if c.assigned && c.anyPassed() {
			complete++
			if c.overlaps() {
				overlapping++
			}
		}
	}
	verb := "checked"
	if len(r.Checks) == 0 {
		verb = "played"
	}
	return fmt.Sprintf("%s %d of %d cases, %d with overlapping requests", verb, complete, len(cases), overlapping)
}
