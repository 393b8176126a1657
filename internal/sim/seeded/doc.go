// Package seeded makes a bubble of testing/synctest deterministic in native code. Worker builds a program
// with an overlay of Go's runtime, in which a seed decides the order of goroutines and all random
// numbers. In other programs, the functions of this package only call their arguments.
//
//	order := seeded.Run(seeded.Coordinator(seed), func() {
//		synctest.Test(t, func(*testing.T) { seeded.Peer(seed, "alice", nil).Do(startAlice) })
//	})
//
// Go's scheduler and garbage collector stay nondeterministic, but the program cannot see them. Read
// overlay/runtime/seeded_turn.go first, and then edits.go. testdata/probe tries each known source of
// nondeterminism.
//
// A process has only one run, because packages fill their caches on first use.
//
// A program with the overlay must never be a real peer: its maps have fixed hash keys, and crypto/rand is
// predictable in its main goroutine. So the overlay compiles only with the tag peerlab_seeded,
// and with that tag, package network opens no real socket.
package seeded

// Order describes the order in which the goroutines of a run have taken turns.
type Order struct {
	Turns uint64
	// Sum is a checksum of who had each turn, and when.
	Sum uint64
	// Disturbed is set if the run has opened a real socket, or if something outside of it has woken one
	// of its goroutines. Such a run is not deterministic.
	Disturbed bool
}
