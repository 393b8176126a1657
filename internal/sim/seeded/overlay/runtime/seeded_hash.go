//go:build peerlab_seeded

// This file is added to Go's package runtime. Addresses depend on when garbage was collected. So maps hash
// a pointer by its identity: a number that it gets when it first becomes a key, and keeps until it is freed.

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
			id = gp.draw(seededIdentities)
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

// seededKept has what weak pointers of the run point to, so that they never become nil.
var seededKept *seededLink

type seededLink struct {
	p    unsafe.Pointer
	next *seededLink
}

func seededKeep(p unsafe.Pointer) {
	if getg().inRun() {
		seededKept = &seededLink{p, seededKept}
	}
}
