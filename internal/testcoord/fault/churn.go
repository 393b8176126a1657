package fault

import (
	"container/heap"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// Churn is the Source that makes peers leave and return. Its Span must have a length.
type Churn struct {
	chaos.Churn
	Rand    *rand.Rand
	Targets []string
	// Departure is the kill or the stop of each peer, without the peer and the times.
	Departure chaos.Fault
}

// churnRun is the state of a Churn while its step runs. Each peer has a schedule of absences, which
// depends only on the random numbers. A departure is the kill or stop that begins an absence. A
// slow restart can delay the next departure, but that absence still ends at its scheduled time, so
// that delays do not add up.
type churnRun struct {
	Churn
	step    *faultStep
	next    absenceHeap
	planned float64 // the seconds of all absences so far
	// These count the departures that did not happen.
	overdue int // the peer had not come back, or still waited for an earlier departure
	ended   int // a step had ended or frozen the peer
}

// absence is the next time at which a peer is down.
type absence struct {
	peer     string
	from, to time.Duration
	schedule *chaos.Absences // generates the peer's later absences
}

// absenceHeap is a heap with the earliest absence first.
type absenceHeap []*absence

func (h absenceHeap) Len() int           { return len(h) }
func (h absenceHeap) Less(i, j int) bool { return h[i].from < h[j].from }
func (h absenceHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *absenceHeap) Push(a any)        { *h = append(*h, a.(*absence)) } //nolint:forcetypeassert // it gets no others

func (h *absenceHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

// departureRetryInterval is how often an overdue departure checks whether its peer is back.
const departureRetryInterval = 10 * time.Millisecond

func (c Churn) supply(ctx context.Context, p *faultStep) {
	run := &churnRun{Churn: c, step: p}
	p.mustInject, p.churn = true, run
	for _, name := range c.Targets {
		own := rand.New(rand.NewPCG(c.Rand.Uint64(), c.Rand.Uint64()))
		a := &absence{peer: name, schedule: c.Absences(own, p.Length)}
		run.advance(a)
		heap.Push(&run.next, a)
	}
	for len(run.next) > 0 && run.next[0].from < p.Length && p.sleepUntil(ctx, run.next[0].from) == nil {
		run.begin(run.next[0])
		heap.Fix(&run.next, 0)
	}
}

// advance draws the next absence of a peer. It skips those that are shorter than the precision of faults.
func (c *churnRun) advance(a *absence) {
	a.from = a.to // start with an empty absence
	for a.from == a.to && a.from < c.step.Length {
		a.from, a.to = a.schedule.Next()
		if a.from < c.step.Length {
			a.from, a.to = a.from.Truncate(Tick), a.to.Truncate(Tick)
		}
	}
	c.planned += (a.to - a.from).Seconds()
}

// begin handles an absence that is due. If another fault still occupies the peer, it retries a
// little later, as long as the absence lasts. Otherwise, it takes the peer down or counts the
// departure as skipped, and schedules the peer's next absence.
func (c *churnRun) begin(a *absence) {
	switch free := c.step.claims.isFree(a.peer); {
	case !free && a.from+departureRetryInterval < a.to:
		a.from += departureRetryInterval
		return
	case !free:
		c.overdue++
	case !c.step.crew.Awake(a.peer):
		c.ended++
	default:
		f := c.Departure
		f.Peers, f.At, f.For = []string{a.peer}, a.from, a.to-a.from
		c.depart(f)
	}
	c.advance(a)
}

// depart takes a peer down, unless that breaks a limit such as "at most 1 down" of another step.
func (c *churnRun) depart(f chaos.Fault) {
	d := c.step.newDecision()
	defer d.close()
	if d.allows(f.Peers) {
		c.step.injectAndSchedule(f)
	} else {
		c.step.noteRefusal(d)
	}
}

// downtimeTolerance is how far the real fraction of downtime may differ from the planned one
// without a warning.
const downtimeTolerance = 0.01

// compareWithSchedule reports the real and the planned downtime, and warns if they differ. Call it
// after all faults have ended.
func (c *churnRun) compareWithSchedule(out *StepResult) {
	p := c.step
	whole := p.Length.Seconds() * float64(len(c.Targets))
	got, planned := p.downSeconds/whole, c.planned/whole
	shares := fmt.Sprintf("downtime was %.1f%% (target: %.1f%%)", 100*got, 100*planned)
	causes := c.skippedDepartures()
	if p.refused == 0 && c.ended == 0 && math.Abs(got-planned) <= downtimeTolerance {
		out.Details = append([]string{shares}, causes...)
		return
	}
	if p.waited > 0 {
		causes = append(causes, phrase.Counted(p.waited, "departure")+" waited for commands")
	}
	if got > planned {
		each := time.Duration(p.overtimeSeconds / float64(len(p.faults)) * float64(time.Second))
		causes = append(causes, "leaving and restarting kept a peer down for "+phrase.Duration(each)+" longer on average")
	}
	text := strings.Join(append([]string{shares}, causes...), "; ")
	out.Warnings = append(out.Warnings, record.Unapplied.At(nil, "churn deviated from its schedule: %s", text).About("churn"))
}

// skippedDepartures says which departures did not happen.
func (c *churnRun) skippedDepartures() (lines []string) {
	add := func(n int, why string) {
		if n > 0 {
			lines = append(lines, phrase.Counted(n, "departure")+" did not happen, because "+why)
		}
	}
	add(c.step.refused, "of "+c.step.refusal) // refusal names the limit
	add(c.ended, "the peer was down or frozen")
	add(c.overdue, "the peer was still busy with another fault")
	return lines
}

// MildChurn is the kind of failure of a churn whose schedule has no departure.
const MildChurn record.FailureKind = "mild-churn"

// noDepartureVerdict returns the verdict on a churn that has reached no peer.
func (c *churnRun) noDepartureVerdict() *record.Verdict {
	if c.planned == 0 {
		v := inconclusive(`no peer left, because no departure was scheduled within %s; run the churn longer, or shorten "up"`,
			c.step.Length)
		v.Kind = MildChurn
		return v
	}
	return inconclusive("no peer left: the scheduled peers were down or running commands")
}
