//go:build peerlab_seeded

// This file is added to Go's package internal/runtime/maps. See runtime/seeded_hash.go.

package maps

import (
	"internal/abi"
	"unsafe"
)

//go:linkname seededHash runtime.seededHash
//go:noescape
func seededHash(t *abi.Type, p unsafe.Pointer, h uintptr, insert bool) uintptr

func mayHaveAddress(key *abi.Type) bool { return key.Pointers() && key.Kind() != abi.String }

// hashKey replaces the hash function that the compiler has made.
func hashKey(typ *abi.MapType, key unsafe.Pointer, seed uintptr) uintptr {
	if mayHaveAddress(typ.Key) {
		return seededHash(typ.Key, key, seed, false)
	}
	return typ.Hasher(key, seed)
}

// identify gives the pointers in a key their identities. It is called before the key is inserted.
func identify(typ *abi.MapType, key unsafe.Pointer) {
	if mayHaveAddress(typ.Key) {
		seededHash(typ.Key, key, 0, true)
	}
}
