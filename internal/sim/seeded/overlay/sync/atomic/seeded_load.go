//go:build peerlab_seeded

// This file is added to Go's package sync/atomic. See runtime/seeded_clock.go.

package atomic

import _ "unsafe" // for go:linkname

//go:linkname seededLoad runtime.seededLoad
func seededLoad()
