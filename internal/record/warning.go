package record

import (
	"fmt"
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// Warning describes something that peerlab did not see or could not check. It does not fail the
// run, but weakens a pass. Stored runs call warnings "gaps".
type Warning struct {
	Kind WarningKind `json:"kind"`
	// Topic distinguishes unrelated warnings of the same kind and line. It is the same in every
	// run, and may be empty.
	Topic string `json:"topic,omitempty"`
	// Peers are the peers that it is about, as far as they are known.
	Peers []string `json:"peers,omitempty"`
	// Text describes it with its peers and numbers.
	Text string `json:"text"`
	// Strict is the kind of failure that this warning becomes in a suite with the line "strict", or
	// "" if it stays a warning. A check sets it without knowing the suite. The code that runs a
	// strict suite then turns the warning into a failure.
	Strict FailureKind `json:"strict_failure_kind,omitempty"`
}

// WarningKind is the category of a warning. A search over many seeds groups the warnings of each
// line of a suite by it.
type WarningKind string

// The kinds of warnings.
const (
	// Silent means that running peers gave no answer.
	Silent WarningKind = "silent"
	// Uncompared means that answers or events were not checked, because they had the wrong form or
	// were truncated.
	Uncompared WarningKind = "uncompared"
	// Valueless means that running peers had no real value at the end of a check, such as an error or null.
	Valueless WarningKind = "valueless"
	// Unconfirmed means that a violation was seen but could not be proven, or that a measure is based on a guess.
	Unconfirmed WarningKind = "unconfirmed"
	// Unacknowledged means that the peers stopped taking writes.
	Unacknowledged WarningKind = "unacknowledged"
	// Thin means that a verdict is based on few answers. Only older records have it.
	Thin WarningKind = "thin"
	// Incomplete means that events did not reach the record, or that traffic was not counted.
	Incomplete WarningKind = "incomplete"
	// Respawned means that a program exited on its own, and was restarted.
	Respawned WarningKind = "respawned"
	// Tolerated means that something was wrong, but fails no check.
	Tolerated WarningKind = "tolerated"
	// Unmeasured means that a measure has no value for some peers or events.
	Unmeasured WarningKind = "unmeasured"
	// Unapplied means that a peer did not get a fault or a file that the suite asks for.
	Unapplied WarningKind = "unapplied"
	// Overloaded means that the machine lacked CPU, which distorts times.
	Overloaded WarningKind = "overloaded"
	// Unsupported means that a program of a failed run has asked for a system call, flag, option or file that
	// the simulation lacks. The topic names it.
	Unsupported WarningKind = "unsupported"
)

// At returns a warning of this kind at some peers.
func (k WarningKind) At(peers []string, format string, args ...any) Warning {
	return Warning{Kind: k, Peers: peers, Text: fmt.Sprintf(format, args...)}
}

// About returns the warning with a topic.
func (w Warning) About(topic string) Warning {
	w.Topic = topic
	return w
}

// StrictInconclusive is the Warning.Strict of a warning that proves no failure, but leaves too
// little evidence for a pass. In a strict suite, the check is then Inconclusive.
const StrictInconclusive FailureKind = "inconclusive"

// FailsStrict returns a copy of the warning that fails a strict suite with the given kind.
func (w Warning) FailsStrict(kind FailureKind) Warning {
	w.Strict = kind
	return w
}

// IsStrict reports whether the warning fails a strict suite.
func (w Warning) IsStrict() bool { return w.Strict != "" }

// Unsupported returns the warnings about features that the simulation lacks, the latest first. They
// may explain any failure of the run.
func (r *Run) Unsupported() []Warning {
	return slices.DeleteFunc(slices.Clone(r.Warnings), func(w Warning) bool { return w.Kind != Unsupported })
}

// WarningLines returns a line for each warning.
func WarningLines(warnings []Warning) []string {
	return phrase.Each(warnings, func(w Warning) string { return "warning: " + w.Text })
}
