//go:build peerlab_seeded

// This file is added to Go's package internal/sync, for sync.Map. See runtime/seeded_hash.go.

package sync

import (
	"internal/abi"
	"unsafe"
)

//go:linkname seededHash runtime.seededHash
//go:noescape
func seededHash(t *abi.Type, p unsafe.Pointer, h uintptr, insert bool) uintptr

//go:noinline
func seededHasher(key *abi.Type) hashFunc {
	return func(p unsafe.Pointer, seed uintptr) uintptr { return seededHash(key, p, seed, true) }
}
