package record

import (
	"encoding/json"
	"fmt"
	"time"

	"peerlab.example/peerlab/internal/chaos"
)

// TimedFault is a fault that was injected on a schedule: one that a "chaos" or "churn" step of a
// suite has picked at random, or one that a "faults" block lists.
type TimedFault struct {
	// File and Line are those of the step.
	File string `json:"file,omitempty"`
	Line int    `json:"line"`
	// Fault describes the fault without its times, and What is its text, such as "kill alice". Only
	// What is stored in run.json. The method With sets both.
	Fault chaos.Fault `json:"-"`
	What  string      `json:"what"`
	// At is when it was due, counted from the beginning of the step. For is its length, or 0 if it
	// has none.
	At  time.Duration `json:"at_ns"`
	For time.Duration `json:"for_ns"`
}

// With returns a copy that has the same step and times, but another fault.
func (f TimedFault) With(other chaos.Fault) TimedFault {
	other.At, other.For = 0, 0
	f.Fault, f.What = other, other.String()
	return f
}

// Equal reports whether two faults belong to the same step, and have the same text and times.
func (f TimedFault) Equal(o TimedFault) bool {
	return f.File == o.File && f.Line == o.Line && f.String() == o.String()
}

// String returns the fault as a line of a block "faults".
func (f TimedFault) String() string {
	if f.For == 0 {
		return fmt.Sprintf("lab %s at %s", f.What, f.At)
	}
	return fmt.Sprintf("lab %s at %s for %s", f.What, f.At, f.For)
}

// TypedFaults is a list of faults whose JSON includes TimedFault.Fault. The names in that JSON may
// change between releases. So use it only where the same build reads it, such as in the messages of
// a simulation or in a shard.
type TypedFaults []TimedFault

type typedFault struct {
	TimedFault
	Typed chaos.Fault `json:"fault,omitzero"`
}

// MarshalJSON implements json.Marshaler.
func (faults TypedFaults) MarshalJSON() ([]byte, error) {
	var all []typedFault
	for _, f := range faults {
		all = append(all, typedFault{f, f.Fault})
	}
	return json.Marshal(all)
}

// UnmarshalJSON implements json.Unmarshaler.
func (faults *TypedFaults) UnmarshalJSON(text []byte) error {
	var all []typedFault
	err := json.Unmarshal(text, &all)
	*faults = nil
	for _, f := range all {
		f.Fault = f.Typed
		*faults = append(*faults, f.TimedFault)
	}
	return err
}
