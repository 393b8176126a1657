//go:build peerlab_native

// This file is added to Go's package sync. See nativeWeigh in package runtime.

package sync

import "runtime"

// nativeStack takes the place of seededStack. The stack is an object of its own, so that the runtime's
// list does not keep the owner of the pool alive.
func (p *Pool) nativeStack() *poolChain {
	if p.native == nil {
		stack := new(poolChain)
		p.native = stack
		runtime.NativeAddPool(func() { *stack = poolChain{} })
	}
	return p.native
}
