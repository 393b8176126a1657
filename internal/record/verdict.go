package record

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Result is what a check has found. Only CheckPassed is a pass.
type Result string

// The results of a check.
const (
	CheckPassed   Result = "held"
	CheckViolated Result = "broken"
	// Inconclusive means that the run never exercised the check, for example because no matching
	// event occurred.
	Inconclusive Result = "empty"
	// Undecided means that the check gave up, could not run, or lacked events.
	Undecided Result = "undecided"
)

// FailureKind tells the failures of one line apart, such as "lost-values" and "no-recovery". It has no peers,
// numbers or times, so one bug has the same kind in every run. It is empty if a line can fail in only one way.
type FailureKind string

// IsPanic reports whether k is the kind of a problem that is a panic, recovered or not.
func (k FailureKind) IsPanic() bool { return strings.HasPrefix(string(k), "panic-") }

// Verdict returns the verdict CheckViolated with this kind and a summary.
func (k FailureKind) Verdict(format string, args ...any) Verdict {
	v := CheckViolated.Verdict(format, args...)
	v.Kind = k
	return v
}

// Verdict is the result of checking a rule, an invariant or a workload. A *Verdict also serves as
// the error of a failed step or peer. In that case it has no Result, unless a check failed.
type Verdict struct {
	Result Result
	Kind   FailureKind
	// Warnings describe what the check did not see or could not evaluate. The other fields do not
	// repeat their texts.
	Warnings []Warning
	// Summary is one line, such as "13 of 95 values were lost".
	Summary string
	// Basis says with numbers what the verdict is based on, and Help what to change. Both may be empty.
	Basis, Help string
	// Details show an example of what is wrong, or the figures of a check that passed.
	Details []string
	// At is when the violation happened. It is 0 if only the end of the check revealed it.
	At time.Duration
	// Violations are the cases that have broken a rule or an invariant. Summary describes the first.
	Violations []Violation
	// Evidence may be nil.
	Evidence *Evidence
	// Question is a command that the check has sent to the peers, or "". If the check was
	// inconclusive, the caller can send it again to see whether the peers answer at all.
	Question string
}

func (v *Verdict) Error() string { return v.Summary }

// AddBasis adds a remark to the basis of the verdict.
func (v *Verdict) AddBasis(remark string) {
	if v.Basis != "" {
		v.Basis += "; "
	}
	v.Basis += remark
}

// CheckResult is what the record keeps of the verdict on a step or an invariant.
type CheckResult struct {
	// Err is why a step failed or was skipped, or why an invariant could not be checked.
	Err string `json:"error,omitempty"`
	// Details are further lines of output. They include a warning for each of the Warnings.
	Details []string `json:"details,omitempty"`
	// Result is set if there is a verdict.
	Result Result `json:"result,omitempty"`
	// FailureKind is set only for a failure.
	FailureKind FailureKind `json:"failure_kind,omitempty"`
	Warnings    []Warning   `json:"gaps,omitempty"`
	// OnlyInconclusive is set if the check failed only because it was inconclusive.
	OnlyInconclusive bool `json:"empty,omitempty"`
}

// Set records a verdict, and keeps earlier details and warnings. It leaves Err to the caller, who may
// know more than the summary says.
func (c *CheckResult) Set(v Verdict) {
	c.Result, c.FailureKind, c.OnlyInconclusive = v.Result, v.Kind, v.Result == Inconclusive
	c.Warnings = slices.Concat(c.Warnings, v.Warnings)
	c.Details = slices.Concat(c.Details, v.Details, WarningLines(v.Warnings))
	if v.Basis != "" {
		c.Details = append(c.Details, v.Basis)
	}
	if v.Help != "" {
		c.Details = append(c.Details, "help: "+v.Help)
	}
}

// Verdict returns a verdict with this result and a summary.
func (r Result) Verdict(format string, args ...any) Verdict {
	return Verdict{Result: r, Summary: fmt.Sprintf(format, args...)}
}

// MostViolations limits the violations of a verdict.
const MostViolations = 20

// Violated returns the verdict CheckViolated for a list of violations, which must begin with the
// earliest. It keeps at most MostViolations of them.
func Violated(all []Violation) Verdict {
	first := all[0]
	return Verdict{
		Result: CheckViolated, Kind: first.Kind, Summary: first.Message, At: first.At,
		Violations: all[:min(len(all), MostViolations)], Evidence: first.Evidence(),
	}
}

// InconclusiveVerdict returns an inconclusive verdict with a reason.
func InconclusiveVerdict(why string) Verdict { return Inconclusive.Verdict("inconclusive: %s", why) }

// LostEvents returns the verdict of a check that lacks events.
func LostEvents(n uint64) Verdict {
	return Undecided.Verdict("%d events were lost on the way to the coordinator, so this cannot be checked", n)
}
