package record

import (
	"fmt"
	"time"
)

// TimedFault is a fault that chaos, churn or a block "faults" has caused.
type TimedFault struct {
	// File and Line are those of the step.
	File string `json:"file,omitempty"`
	Line int    `json:"line"`
	// What is the fault in the language of suites, such as "kill alice".
	What string `json:"what"`
	// At is when it was due, counted from the beginning of the step. For is its length, or 0 if it
	// has none.
	At  time.Duration `json:"at_ns"`
	For time.Duration `json:"for_ns"`
}

// String returns the fault as a line of a block "faults".
func (f TimedFault) String() string {
	if f.For == 0 {
		return fmt.Sprintf("lab %s at %s", f.What, f.At)
	}
	return fmt.Sprintf("lab %s at %s for %s", f.What, f.At, f.For)
}
