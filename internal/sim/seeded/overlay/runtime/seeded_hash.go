//go:build peerlab_seeded

// This file is added to Go's package runtime. It makes the order of maps with pointer keys
// deterministic. Go hashes the address, which depends on when garbage was collected. Here, maps
// hash the pointer's "identity": a seeded random number that it gets when it first becomes a key,
// and keeps until the object is freed.

package runtime

import (
	"internal/abi"
	"unsafe"
)

// _KindSpecialIdentity marks a specialBubble whose number is an identity.
const _KindSpecialIdentity = 100

// seededHash is like typehash. With insert, pointers without an identity get one.
// A lookup assigns none, because a pointer without an identity cannot be a key.
//
//go:linkname seededHash
func seededHash(t *_type, p unsafe.Pointer, h uintptr, insert bool) uintptr {
	if !t.Pointers() {
		return typehash(t, p, h)
	}
	switch t.Kind() {
	case abi.Pointer, abi.UnsafePointer, abi.Chan:
		return uintptr(seededMix(uint64(h) ^ seededIdentity(*(*unsafe.Pointer)(p), insert)))
	case abi.Interface:
		e := (*eface)(p)
		inner := e._type
		if inner != nil && len((*interfacetype)(unsafe.Pointer(t)).Methods) > 0 {
			inner = (*iface)(p).tab.Type
		}
		switch {
		case inner == nil || inner.Equal == nil: // typehash has the panic
		case inner.IsDirectIface():
			return seededHash(inner, unsafe.Pointer(&e.data), h, insert)
		default:
			return seededHash(inner, e.data, h, insert)
		}
	case abi.Array:
		a := (*arraytype)(unsafe.Pointer(t))
		for i := range a.Len {
			h = seededHash(a.Elem, add(p, i*a.Elem.Size_), h, insert)
		}
		return h
	case abi.Struct:
		for _, f := range (*structtype)(unsafe.Pointer(t)).Fields {
			if !f.Name.IsBlank() {
				h = seededHash(f.Typ, add(p, f.Offset), h, insert)
			}
		}
		return h
	}
	return typehash(t, p, h)
}

// seededIdentity returns the identity of a pointer, or 0 if it has none. With insert, it assigns a
// missing one. Like a finalizer, the identity is stored as a "special" of the object's span, so the
// garbage collector frees it with the object.
func seededIdentity(p unsafe.Pointer, insert bool) (id uint64) {
	if p == nil {
		return 0
	}
	mp := acquirem()
	span := spanOfHeap(uintptr(p))
	if span == nil { // a type or a package variable; the system may load the program anywhere
		releasem(mp)
		return uint64(uintptr(p) - firstmoduledata.text)
	}
	span.ensureSwept()
	offset := uintptr(p) - span.base()
	lock(&span.speciallock)
	if at, found := span.specialFindSplicePoint(offset, _KindSpecialIdentity); found {
		id = (*specialBubble)(unsafe.Pointer(*at)).bubbleid
	} else if insert {
		lock(&mheap_.speciallock)
		s := (*specialBubble)(mheap_.specialBubbleAlloc.alloc())
		unlock(&mheap_.speciallock)
		if gp := getg(); gp.inRun() {
			id = gp.draw(seededIdentityStream)
		} else {
			id = uint64(uintptr(p))
		}
		s.bubbleid, s.special.kind, s.special.offset, s.special.next = id, _KindSpecialIdentity, offset, *at
		*at = &s.special
		spanHasSpecials(span)
	}
	unlock(&span.speciallock)
	releasem(mp)
	return id
}

// seededKeptAlive lists the targets of the run's weak pointers, and keeps them alive. Otherwise the
// program could see when garbage is collected.
var seededKeptAlive *seededLink

type seededLink struct {
	p    unsafe.Pointer
	next *seededLink
}

func seededKeepAlive(p unsafe.Pointer) {
	if getg().inRun() {
		seededKeptAlive = &seededLink{p, seededKeptAlive}
	}
}
