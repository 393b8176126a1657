package crew

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

// recoveredPanic is a panic of an application that its peer has survived, or a malformed answer of
// a client. It fails the run like a crash.
type recoveredPanic struct {
	verdict record.Verdict
	peer    string
	at      time.Duration
	// inHandler is set if net/http has recovered it. It then fails the run only after ForbidHandlerPanics.
	inHandler bool
}

// recordPanic keeps a recovered panic until reportPanics records it as a failure. If a step is
// waiting for the command that panicked, that step handles the panic instead, because it may expect
// a failure. The caller holds Crew.mu.
func (c *Crew) recordPanic(i *instance, m *testcoordv1.Panic) {
	if k := i.calls[m.GetStep()]; k != nil && !k.outsideSuite && k.err == nil {
		k.panicked = true
		return
	}
	p, stack := i.peer, stackDetails(m.GetStack())
	kind := withLocation(Symptom("panic: "+c.opt.Secrets.MaskForKind(m.GetValue()), c.names), topFunction(stack))
	// A broken application may panic at every message.
	if slices.Contains(p.panicKinds, kind) || len(p.panicKinds) == FailuresShown {
		return
	}
	p.panicKinds = append(p.panicKinds, kind)
	msg := phrase.Clean(cutLine(fmt.Sprintf("%s panicked in %s: %s", p.Name, m.GetCallback(), m.GetValue())))
	v := record.Verdict{Summary: msg, Kind: kind, Details: stack}
	c.panics = append(c.panics, recoveredPanic{verdict: v, peer: p.Name, at: c.Now()})
}

// reportPanics records the panics since the last call. It reports whether any fails the run.
func (c *Crew) reportPanics() bool {
	c.mu.Lock()
	var panics []recoveredPanic
	for _, p := range c.panics {
		if p.inHandler && !c.handlerPanicsFail {
			c.warn(p.warning())
		} else {
			panics = append(panics, p)
		}
	}
	c.panics = nil
	c.mu.Unlock()
	peers := phrase.Each(panics, func(p recoveredPanic) string { return p.peer })
	c.reportProblems(peers, func(n int) (record.Verdict, time.Duration) { return panics[n].verdict, panics[n].at })
	return len(panics) > 0
}

// Panicked reports whether one of the commands has panicked. Call it after Wait.
func (s Commands) Panicked() bool {
	return slices.ContainsFunc(s, func(k *call) bool { return k.panicked })
}

// topFunction returns the function in the first line of a panic's stack, or "".
func topFunction(stack []string) string {
	if len(stack) == 0 {
		return ""
	}
	return stack[0][strings.LastIndexByte(stack[0], ' ')+1:]
}
