package rule

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
)

// A named rule is a Go function or a jq expression over the answers of all peers. This file calls
// it. It is the user's code, so it may panic or hang.

const (
	// checkTimeout is how long the function of a rule may take.
	checkTimeout = 10 * time.Second
	// longestMessage limits the characters of its error.
	longestMessage = 2000
)

// CheckError says that the function of a rule has panicked, hangs or does not end.
type CheckError struct {
	Message string
	// Stack may be empty.
	Stack []string
}

func (e *CheckError) Error() string { return e.Message }

// Details returns the stack as the details of a failure.
func (e *CheckError) Details() []string {
	return phrase.Each(e.Stack, func(line string) string { return record.StackLabel + line })
}

// undecided returns the verdict for an error that keeps a rule from being evaluated.
func undecided(err error) record.Verdict {
	v := record.Undecided.Verdict("%v", err)
	if failed, ok := errors.AsType[*CheckError](err); ok {
		v.Kind, v.Details = ruleFailed, failed.Details()
	}
	return v
}

// checkResult is the result of a named rule's function. If right is false and wrong is empty, the
// samples were not evaluated.
type checkResult struct {
	right bool
	wrong string             // why the function rejected the answers
	kind  record.FailureKind // the kind of failure, if wrong is set
}

// namedRuleChecker calls the function of a rule. It is not safe for concurrent use.
type namedRuleChecker struct {
	probe expect.Probe
	// err is set if the function panicked, hung or exceeded its budget. It is then not called
	// again.
	err error
	// resultless is set once an expression has given no result.
	resultless bool

	// answers and found cache the input and the result of the latest call.
	answers map[string]string
	found   checkResult
}

// check evaluates the answers in the samples. It evaluates nothing while a peer has not answered,
// because the function would assume that this peer is down.
func (c *namedRuleChecker) check(ctx context.Context, samples []expect.Sample) checkResult {
	answers := map[string]string{}
	for _, s := range filter(samples, hasAnswered) {
		answers[s.Peer] = s.State
	}
	if c.err != nil || len(answers) == 0 || slices.ContainsFunc(samples, isSilent) {
		return checkResult{}
	}
	if !maps.Equal(answers, c.answers) {
		c.answers, c.found = answers, c.resultOf(c.call(ctx, answers))
	}
	return c.found
}

func (c *namedRuleChecker) resultOf(err error) checkResult {
	_, failed := errors.AsType[*CheckError](err)
	switch {
	case err == nil:
		return checkResult{right: true}
	case failed:
		c.err = err
	case errors.Is(err, expect.ErrEndless):
		c.err = &CheckError{Message: fmt.Sprintf("the expression of rule %s does not terminate, or takes too many steps", c.probe.Name)}
	case errors.Is(err, expect.ErrTooLarge):
		c.err = &CheckError{Message: fmt.Sprintf(
			"the expression of rule %s needs too much memory; look for an infinite loop, or a large index", c.probe.Name)}
	case errors.Is(err, expect.ErrNoResult):
		c.resultless = true
	default:
		kind := unsatisfied
		if _, ok := errors.AsType[expect.JQError](err); ok {
			kind = ruleFailed
		}
		return checkResult{kind: kind, wrong: c.probe.Name + " is broken: " + phrase.Clean(phrase.Cut(err.Error(), longestMessage))}
	}
	return checkResult{}
}

// call runs the function, and waits for it even if ctx ends. A function that hangs is abandoned.
func (c *namedRuleChecker) call(ctx context.Context, answers map[string]string) error {
	ctx, abandon := context.WithCancel(context.WithoutCancel(ctx))
	defer abandon()
	done := make(chan error, 1)
	go runCheck(ctx, c.probe, answers, done)
	select {
	case err := <-done:
		return err
	case <-time.After(checkTimeout):
		return &CheckError{
			Message: fmt.Sprintf("rule %s timed out after %s", c.probe.Name, checkTimeout),
			Stack:   command.WaitLines(command.StacksIn(runCheck)),
		}
	}
}

// runCheck sends the error of the function, or of its panic.
func runCheck(ctx context.Context, probe expect.Probe, answers map[string]string, done chan<- error) {
	var err error = &CheckError{Message: fmt.Sprintf("rule %s called runtime.Goexit", probe.Name)}
	defer func() {
		if p := recover(); p != nil {
			err = &CheckError{
				Message: phrase.Clean(fmt.Sprintf("rule %s panicked: %v", probe.Name, p)),
				Stack:   command.PanicLines(string(debug.Stack())),
			}
		}
		done <- err
	}()
	raw := make(map[string]json.RawMessage, len(answers))
	for peer, answer := range answers {
		raw[peer] = json.RawMessage(answer)
	}
	err = probe.Check(ctx, raw)
}
