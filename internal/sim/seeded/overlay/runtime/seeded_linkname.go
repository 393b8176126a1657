//go:build peerlab_seeded

// This file is added to Go's package runtime. Libraries reach its clock and its random numbers with go:linkname.
// The runtime itself needs the real ones, so edits.go gives those other symbols, and these functions get theirs.

package runtime

import _ "unsafe" // for go:linkname

//go:linkname seededNanotime runtime.nanotime
func seededNanotime() int64 {
	if !getg().seeded.member {
		return nanotime()
	}
	_, _, mono := seededNow()
	return mono
}

//go:linkname seededCheaprand runtime.cheaprand
func seededCheaprand() uint32 { return uint32(seededRand()) }

//go:linkname seededCheaprand64 runtime.cheaprand64
func seededCheaprand64() int64 { return int64(seededRand() >> 1) }

//go:linkname seededCheaprandn runtime.cheaprandn
func seededCheaprandn(n uint32) uint32 { return uint32(uint64(seededCheaprand()) * uint64(n) >> 32) }
