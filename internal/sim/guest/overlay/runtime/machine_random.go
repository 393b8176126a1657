//go:build wasip1

// This file is added to Go's package runtime. It tells the host where the runtime keeps the state
// of its random number generators, so that the host can reseed a copy of a machine. It also
// provides the numbers of math/rand.

package runtime

import "unsafe"

//go:wasmimport machine random
//go:noescape
func hostRandom(at unsafe.Pointer, size uint32) int32

func init() {
	m := getg().m // the only one in wasip1
	// A chacha8rand.State begins with 32 numbers to use, and 4 from which the next ones are made.
	// What follows are three counters of 32 bits. This does not compile if the size has changed.
	const size = 8 * (32 + 4)
	var _ [size + 16]struct{} = [unsafe.Sizeof(m.chacha8)]struct{}{}
	hostRandom(unsafe.Pointer(&m.chacha8), size)
	hostRandom(unsafe.Pointer(&m.cheaprand), uint32(unsafe.Sizeof(m.cheaprand)))
	for i := range streams {
		streams[i] = rand()
	}
	hostRandom(unsafe.Pointer(&streams), uint32(unsafe.Sizeof(streams)))
}

// streams are the states of the random numbers of math/rand.
var streams [256]uint64

// machineRand replaces rand in math/rand. The runtime draws from rand for each new map, so one more
// command or message would change all later timeouts of a program, and a fault could hardly be removed
// from a failure. Here, goroutines share a stream only if the same function has started them. Its name
// selects the stream, because that survives most edits. The algorithm is SplitMix64.
//
//go:linkname machineRand
func machineRand() uint64 {
	var hash uint64
	for _, c := range funcname(findfunc(getg().gopc)) {
		hash = (hash + uint64(c)) * golden
	}
	state := &streams[hash>>56]
	*state += golden
	return mix(*state)
}

// golden is the step of SplitMix64, and mix its output function.
const golden = 0x9e3779b97f4a7c15

func mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
