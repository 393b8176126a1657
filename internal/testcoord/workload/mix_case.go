package workload

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// The variables that each case has.
const (
	CaseKey   = "KEY"   // a number that only this case has
	CaseValue = "VALUE" // a new number in each request
)

// mixCase is one case of the workload Mix.
type mixCase struct {
	vars         map[string]json.RawMessage // only assignments change it, and they run alone
	assigned     bool                       // whether all assignments have succeeded
	callerLeaves bool                       // as in operation
	requests     []*mixRequest              // guarded by history.mu; without checks, oldest first
}

// mixRequest is a request of a case.
type mixRequest struct {
	*operation
	of    *mixCase
	line  *MixLine
	wrong error // what is wrong with the answer to a check

	missingSince time.Duration // for a check that finds nothing, since when its attempts have said so
}

func (r *mixRun) newCase() *mixCase {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := &mixCase{vars: map[string]json.RawMessage{CaseKey: json.RawMessage(strconv.Itoa(r.newValue()))}}
	r.cases = append(r.cases, c)
	return c
}

func (c *mixCase) anyPassed() bool { return slices.ContainsFunc(c.requests, (*mixRequest).Passed) }

// overlaps reports whether two requests that were answered ran at the same time.
func (c *mixCase) overlaps() bool {
	lastEnd := 0
	for _, q := range c.requests {
		if !q.answered() {
			continue
		}
		if q.startSeq < lastEnd {
			return true
		}
		lastEnd = q.endSeq
	}
	return false
}

// send runs a line of a case at a peer, and returns the request when it has ended.
func (r *mixRun) send(ctx context.Context, c *mixCase, l *MixLine, peer string) *mixRequest {
	q := &mixRequest{operation: &operation{callerLeaves: c.callerLeaves}, of: c, line: l}
	q.Peer = peer
	vars := r.varsOf(c, peer)
	bound, err := l.Command.Bind(vars)
	if err != nil {
		r.abort(err)
		q.Err = err.Error()
		return q
	}
	r.add(q.operation, func() {
		var malformed bool
		q.Operation, malformed = r.try(ctx, q.operation, bound.Command())
		q.Type = l.Name
		r.decide(q, malformed)
		if l.Check != nil && q.Passed() { // now, because the history drops long results
			r.evaluate(ctx, q, vars)
		}
	})
	r.noteEnded(q)
	return q
}

// varsOf returns the variables for one request of a case.
func (r *mixRun) varsOf(c *mixCase, peer string) words.Vars {
	vars := r.varsAt(peer)
	for name, value := range c.vars {
		vars = words.With(vars, name, record.Plain(string(value), ""))
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return words.With(vars, CaseValue, strconv.Itoa(r.newValue()))
}

// decide sets the outcome of a request, and the variable of an assignment. malformed is as in Lab.Try.
func (r *mixRun) decide(q *mixRequest, malformed bool) {
	l := q.line
	if l.Check == nil || !l.Check.ReadsAnswer() {
		q.Err = cmp.Or(q.Err, errorIn("", q.result()))
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case q.Err == "" && l.Variable != "":
		q.setVariable()
	case q.Err == "":
		q.Outcome = record.OutcomeOK
	case malformed && !r.coverage[l].passed:
		q.Outcome = record.OutcomeFailed
		r.abort(fmt.Errorf("%s cannot run %q: %s", q.Peer, q.Line, q.Err))
	case q.Status/100 == 4, r.findsNothing(q):
		q.Outcome, q.Rejected = record.OutcomeFailed, q.Status != http.StatusTooManyRequests
	case q.NoEffect:
		q.Outcome = record.OutcomeFailed
	default:
		q.Outcome = record.OutcomeUnknown
	}
}

// setVariable ends an assignment whose command has passed. An answer without the value counts as a
// rejection, but may have had an effect.
func (q *mixRequest) setVariable() {
	value, err := q.line.Path.PickJSON(q.result())
	if err != nil {
		q.Outcome, q.Err, q.Rejected = record.OutcomeUnknown, err.Error(), true
		return
	}
	q.Outcome, q.of.vars[q.line.Variable] = record.OutcomeOK, value
}

// findsNothing reports whether the answer to a request says that its object does not exist.
func (r *mixRun) findsNothing(q *mixRequest) bool {
	if q.Status != 0 {
		return q.Status == http.StatusNotFound
	}
	return errors.Is(q.wrong, expect.ErrNoValue) || q.Err != "" && saysMissing(q.Err, r.Missing)
}

// evaluate applies a check to the answer of its command.
func (r *mixRun) evaluate(ctx context.Context, q *mixRequest, vars words.Vars) {
	found, err := q.line.Check.Evaluate(ctx, expect.CaseAnswer{
		Text: q.result(), Cut: q.Cut, Vars: vars, Own: q.of.vars,
		OK: r.countByName(q.of, record.OutcomeOK), Unknown: r.countByName(q.of, record.OutcomeUnknown),
	})
	if err != nil {
		r.abort(fmt.Errorf("%q: %w", q.line.Text, err))
	}
	q.wrong = found.Wrong
	r.mu.Lock()
	defer r.mu.Unlock()
	r.coverage[q.line].addResult(found)
}

// countByName counts the requests of a case that have an outcome, for each command of the load.
func (r *mixRun) countByName(c *mixCase, outcome record.Outcome) map[string]int {
	counts := map[string]int{}
	for _, l := range r.Load() {
		counts[l.Name] = 0
	}
	for _, q := range c.requests {
		if q.Outcome == outcome {
			counts[q.line.Name]++
		}
	}
	return counts
}

// noteEnded adds a request to its case, and to the coverage of its line.
func (r *mixRun) noteEnded(q *mixRequest) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.coverage[q.line].addRequest(q)
	// With 503, a correct service sheds load, or says that it is no leader.
	if r.serverError == nil && q.Status/100 == 5 && q.Status != http.StatusServiceUnavailable {
		r.serverError = q
	}
	if q.line.Check == nil {
		q.of.requests = append(q.of.requests, q)
		slices.SortFunc(q.of.requests, func(a, b *mixRequest) int { return a.startSeq - b.startSeq })
	}
}
