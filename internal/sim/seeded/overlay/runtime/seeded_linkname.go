//go:build peerlab_seeded

// This file is added to Go's package runtime. Some libraries call runtime.nanotime and
// runtime.cheaprand through go:linkname, and must get virtual time and seeded numbers. The runtime
// itself needs the real functions. So edits.go renames the symbols of the real ones, and the
// functions here take over the original symbols.

package runtime

import _ "unsafe" // for go:linkname

//go:linkname seededNanotime runtime.nanotime
func seededNanotime() int64 {
	if !getg().seeded.simulated {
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
