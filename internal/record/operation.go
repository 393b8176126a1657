package record

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// Outcome is what is known about the effect of an operation.
type Outcome string

// The outcomes of an operation.
const (
	OutcomeOK Outcome = "ok"
	// OutcomeFailed means that it certainly had no effect.
	OutcomeFailed Outcome = "failed"
	// OutcomeUnknown means that it may have had an effect, or may have it later.
	OutcomeUnknown Outcome = "unknown"
)

// Operation is a command or a request that ran at a peer. If its outcome is OutcomeOK, its effect happened
// between Start and End.
type Operation struct {
	Peer string `json:"peer"`
	// Line is the command with its arguments, or the JSON of a request.
	Line  string        `json:"line"`
	Start time.Duration `json:"start_ns"`
	// End is 0 if the end is unknown, because the peer died or the command was abandoned.
	End time.Duration `json:"end_ns,omitempty"`
	// Outcome is empty in the records of older releases. The method Decided derives it.
	Outcome Outcome `json:"outcome,omitempty"`
	// Result is a string without its quotes, or any other value as JSON. It is nil if the command
	// has no result.
	Result *string `json:"result,omitempty"`
	// Cut is set if Result was truncated. It is not stored.
	Cut bool `json:"-"`
	// Difference replaces Result for a read of a large set. It says how the set differs from that
	// of the peer's previous read.
	Difference string `json:"difference,omitempty"`
	// Err is why the command failed, or why its result is unknown. A workload may understand an error as
	// an answer, such as "key not found".
	Err string `json:"error,omitempty"`
	// NoEffect is set if the outcome is OutcomeFailed.
	NoEffect bool `json:"no_effect,omitempty"`
	// Rejected is set if the service has answered a request of "workload mix" with a refusal, such as
	// status 409. That counts as progress.
	Rejected bool `json:"rejected,omitempty"`
	// Workload is the line number of the suite's workload that has sent the request, or 0. Type is
	// the type of the request, such as "read".
	Workload int    `json:"workload,omitempty"`
	Type     string `json:"type,omitempty"`
	// Mistake is set if the peer rejected the line or its code. TimedOut is set if the command was
	// cancelled. Neither is stored.
	Mistake, TimedOut bool `json:"-"`
	// ConnectionCut is set if a fault cut a connection of the command, so that its result is not
	// trusted. PassedButCut is set if its program succeeded anyway, as after a retry. Neither is stored.
	ConnectionCut, PassedButCut bool `json:"-"`
	// Status is the HTTP status with which a request has failed, or 0. It is not stored.
	Status int `json:"-"`
}

// Decided returns the operation with its Outcome set. If that is empty, it is derived from the
// other fields.
func (o Operation) Decided() Operation {
	switch {
	case o.Outcome != "":
	case o.NoEffect:
		o.Outcome = OutcomeFailed
	case o.End > 0 && o.Err == "":
		o.Outcome = OutcomeOK
	default:
		o.Outcome = OutcomeUnknown
	}
	return o
}

// Passed reports whether the outcome is OutcomeOK.
func (o Operation) Passed() bool { return o.Decided().Outcome == OutcomeOK }

// maxResult is the maximum length of a recorded result in bytes.
const maxResult = 64 << 10

// ForRecord returns the operation as a record keeps it: with an outcome, and without long texts.
func (o Operation) ForRecord() Operation {
	o = o.Decided()
	o.Err, o.NoEffect = phrase.Shorten(o.Err), o.Outcome == OutcomeFailed
	if o.Result != nil && len(*o.Result) > maxResult {
		o.Result = nil
		o.Err = cmp.Or(o.Err, fmt.Sprintf("its result is not kept, because it is longer than %d bytes", maxResult))
	}
	return o
}

// Answer returns the result and the error for people. It is "" if there is neither.
func (o Operation) Answer() string {
	text := o.Difference
	if o.Result != nil {
		text = *o.Result
	}
	if text == "" || o.Err == "" {
		return text + o.Err
	}
	return text + " (" + o.Err + ")"
}

// String returns the operation for people.
func (o Operation) String() string {
	end, what := "…", " did not complete"
	if o.End > 0 {
		end, what = fmt.Sprintf("%.3fs", o.End.Seconds()), ""
	}
	switch {
	case !o.Passed() && o.Err != "":
		what = " failed: " + phrase.Shorten(o.Err)
	case o.Result != nil || o.Answer() != "":
		what = " → " + cmp.Or(phrase.Shorten(o.Answer()), `""`)
	}
	return fmt.Sprintf("%.3fs–%s %s: %s%s", o.Start.Seconds(), end, o.Peer, phrase.Shorten(o.Line), what)
}

// FailedSince returns the peers whose latest command began at a time or later, and has not passed.
func (r *Run) FailedSince(start time.Duration) []string {
	failed := map[string]bool{}
	for _, o := range r.Operations {
		if o.Start >= start {
			failed[o.Peer] = !o.Passed()
		}
	}
	return slices.DeleteFunc(slices.Clone(r.Peers), func(name string) bool { return !failed[name] })
}

// Plain returns the result of a command in the form that a variable stores: a string without
// quotes, and any other value as JSON. If there is no result, Plain returns the output.
func Plain(result, output string) string {
	var text string
	if json.Unmarshal([]byte(result), &text) == nil {
		return text
	}
	return cmp.Or(result, strings.TrimRight(output, "\r\n"))
}
