package record

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// Status is the result of a step.
type Status string

// The results of a step. A step that has not ended is Running.
const (
	Passed  Status = "passed"
	Failed  Status = "failed"
	Skipped Status = "skipped"
	Running Status = "running"
)

// StepKind is the keyword at the start of a line, or else CommandStep.
type StepKind string

// The kinds of steps that readers of a record tell apart.
const (
	CommandStep   StepKind = "command"
	ExpectStep    StepKind = "expect"
	FaultsStep    StepKind = "faults"
	LabStep       StepKind = "lab"
	RepeatStep    StepKind = "repeat"
	RetryStep     StepKind = "retry"
	SometimesStep StepKind = "sometimes"
	WorkloadStep  StepKind = "workload"
)

// Step is one line of the suite with its result.
type Step struct {
	// File is set if the line is in an included file.
	File string   `json:"file,omitempty"`
	Line int      `json:"line"`
	Text string   `json:"text"`
	Kind StepKind `json:"kind,omitempty"`
	// Depth is the number of enclosing blocks. Round has the rounds of repeats, such as "i=2/3".
	Depth int    `json:"depth,omitempty"`
	Round string `json:"round,omitempty"`
	// Section is the title of the step's section, or empty.
	Section  string        `json:"section,omitempty"`
	Status   Status        `json:"status"`
	Start    time.Duration `json:"start_ns"`
	Duration time.Duration `json:"duration_ns"`
	CheckResult
	// Outputs has the output of failed commands, and in verbose runs of all commands.
	Outputs []Output `json:"outputs,omitempty"`
	// Filter is set if the step checks a "testfilter" line, a command from peerlab's prototype. It
	// has the peer and the text of that filter.
	Filter string `json:"filter,omitempty"`
	// Seen is set if the step is "sometimes …", and was true.
	Seen bool `json:"seen,omitempty"`
	// Figures has the counts of a workload for Maelstrom nodes, once that has a verdict.
	Figures *Figures `json:"figures,omitempty"`
	// Repeats has the counts of a set workload.
	Repeats RepeatCounts `json:"repeats,omitzero"`
	// Style has the choices of the seed for a step "lab chaos".
	Style *chaos.Style `json:"style,omitempty"`
	// MetKill is set for the command of a server if a timed kill, stop or freeze was due during it.
	// It is false if all of them waited for the command to end.
	MetKill *bool `json:"met_kill,omitempty"`
	// Succeeded is set for a command with "?" in a "repeat". It is false if it failed at all its peers.
	Succeeded *bool `json:"succeeded,omitempty"`
	Explanation
}

// Output is the output of a command at one peer.
type Output struct {
	Peer  string   `json:"peer"`
	Lines []string `json:"lines"`
	// After is the number of the step's details that come before the output.
	After  int  `json:"after,omitempty"`
	Failed bool `json:"failed,omitempty"`
	// Full has the whole output if Lines is shortened.
	Full []string `json:"full,omitempty"`
}

// AllLines returns the whole output.
func (o Output) AllLines() []string {
	if o.Full != nil {
		return o.Full
	}
	return o.Lines
}

// Long reports whether the output is too long to show with a failure.
func (o Output) Long() bool {
	lines := o.AllLines()
	return len(lines) > outputKept || slices.ContainsFunc(lines, func(l string) bool { return len(l) > lineKept })
}

// shortened returns the output with only its end in Lines.
func (o Output) shortened() Output {
	if !o.Long() {
		return o
	}
	o.Full = o.AllLines()
	before := max(0, len(o.Full)-outputKept)
	o.Lines = phrase.Each(o.Full[before:], func(l string) string { return phrase.CutBytes(l, lineKept) })
	if before > 0 {
		o.Lines = slices.Insert(o.Lines, 0, fmt.Sprintf("… %d lines before", before))
	}
	return o
}

// Name returns the text with its round, which distinguishes steps of the same line.
func (s Step) Name() string {
	if s.Round == "" {
		return s.Text
	}
	return s.Text + " (" + s.Round + ")"
}

// Lines returns the details and the outputs of commands in order, without details that repeat Err.
func (s Step) Lines() []string {
	var lines []string
	from := 0
	for _, o := range s.Outputs {
		to := min(max(o.After, from), len(s.Details)) // the value may come from an edited file
		lines = append(lines, s.Details[from:to]...)
		from = to
		for _, l := range o.Lines {
			lines = append(lines, o.Peer+" | "+l)
		}
	}
	lines = append(lines, s.Details[from:]...)
	return slices.DeleteFunc(lines, func(l string) bool { return l != "" && l == s.Err })
}

// StackLabel begins each detail of a step that shows where a command panicked or waits.
const StackLabel = "stack   "

// WaitsLabel begins each detail of a timeout that shows the calls in which a peer's threads wait.
const WaitsLabel = "waits   "

// Stack returns the details that begin with StackLabel.
func Stack(details []string) []string {
	return slices.DeleteFunc(slices.Clone(details), func(l string) bool { return !strings.HasPrefix(l, StackLabel) })
}

// These limit what a failure shows of a command's output.
const (
	outputKept = 20      // lines
	lineKept   = 4 << 10 // bytes of each
)

// withShortOutputs returns the step with only the shortened outputs of failed commands.
func (s Step) withShortOutputs() Step {
	var kept []Output
	for _, o := range s.Outputs {
		if o.Failed {
			kept = append(kept, o.shortened())
		}
	}
	s.Outputs = kept
	return s
}

// Explained returns the explanation of a failure, and then Lines.
func (s Step) Explained() []string { return append(s.Explanation.Lines(), s.Lines()...) }

// sameExecution reports whether two steps are the same run of the same line, perhaps with another
// status.
func (s Step) sameExecution(o Step) bool {
	return s.Line == o.Line && s.Start == o.Start && s.File == o.File && s.Round == o.Round
}

// Counts has the numbers of steps, problems and invariants.
type Counts struct {
	Passed, Failed, Skipped, Running int // steps
	Problems                         int // such as a peer that died
	// The rest count invariants. The data of an index page keeps the older names.
	Satisfied    int `json:"Held"`
	Violated     int
	Inconclusive int `json:"Unjudged"`
}

// Count counts steps, problems and invariants.
func (r *Run) Count() Counts {
	c := Counts{Problems: len(r.Problems), Running: len(r.Running)}
	for _, s := range r.Steps {
		switch s.Status {
		case Passed:
			c.Passed++
		case Failed:
			c.Failed++
		case Skipped:
			c.Skipped++
		}
	}
	for _, i := range r.Invariants {
		switch {
		case !i.OK:
			c.Violated++
		case i.Result == Inconclusive:
			c.Inconclusive++
		default:
			c.Satisfied++
		}
	}
	return c
}

// String returns, for example, "9 steps, 2 invariants, 1 failed, 2 skipped".
func (c Counts) String() string {
	out := phrase.Counted(c.Passed+c.Failed+c.Skipped+c.Running, "step")
	if invariants := c.Satisfied + c.Violated + c.Inconclusive; invariants > 0 {
		out += ", " + phrase.Counted(invariants, "invariant")
	}
	for _, of := range []struct {
		n    int
		what Status
	}{{c.Failed + c.Violated, Failed}, {c.Skipped, Skipped}, {c.Running, Running}} {
		if of.n > 0 {
			out += fmt.Sprintf(", %d %s", of.n, of.what)
		}
	}
	if c.Inconclusive > 0 {
		out += fmt.Sprintf(", %d with nothing to judge", c.Inconclusive)
	}
	if c.Problems > 0 {
		out += ", " + phrase.Counted(c.Problems, "problem") + " with peers"
	}
	return out
}
