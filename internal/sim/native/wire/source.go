// Package wire describes the memory that the host shares with a native guest. Package guest adds
// wire.go to the guest's runtime, so both sides have the same layout.
package wire

import _ "embed" // for Source

// Source is the file wire.go.
//
//go:embed wire.go
var Source string
