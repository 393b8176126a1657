package record

import (
	"encoding/json"
	"fmt"
	"time"

	"peerlab.example/peerlab/internal/chaos"
)

// TimedFault is a fault that chaos, churn or a block "faults" has caused.
type TimedFault struct {
	// File and Line are those of the step.
	File string `json:"file,omitempty"`
	Line int    `json:"line"`
	// Fault has no times. A run.json lacks it, and has only What: its text, such as "kill alice".
	// With sets both.
	Fault chaos.Fault `json:"-"`
	What  string      `json:"what"`
	// At is when it was due, counted from the beginning of the step. For is its length, or 0 if it
	// has none.
	At  time.Duration `json:"at_ns"`
	For time.Duration `json:"for_ns"`
}

// With returns another fault with the same step and times.
func (f TimedFault) With(other chaos.Fault) TimedFault {
	other.At, other.For = 0, 0
	f.Fault, f.What = other, other.String()
	return f
}

// Equal reports whether two faults are the same line of the same step.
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

// TypedFaults keep TimedFault.Fault in their JSON. The names in it may change with a release, so
// use them only where the same build reads them, as in the messages of a simulation or in a shard.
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
