//go:build wasip1

// This file is added to Go's package time. The time zones come from the Go toolchain, and the linker
// leaves them out of programs that never call LoadLocation.

package time

import "time/tzdata"

func machineZone(name string) (string, error) { return tzdata.Load(name) }
