// Package wire describes the shared memory through which a simulated Go program (a guest) passes
// its system calls to the simulator (the host). Package guest compiles wire.go into the guest's
// runtime, so both sides have the same layout.
package wire

import _ "embed" // for Source

// Source is the file wire.go.
//
//go:embed wire.go
var Source string
