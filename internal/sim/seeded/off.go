//go:build !peerlab_seeded

package seeded

import "time"

// This file is for ordinary builds, which lack the deterministic runtime. It has stubs for the API
// of on.go, so that callers need no build tags.

// Built reports whether this program was built with the deterministic runtime.
const Built = false

// Suspend does nothing.
func Suspend() (resume func()) { return func() {} }

// Run calls f.
func Run(_ Group, f func()) Order {
	f()
	return Order{}
}

// Holder returns zero values.
func Holder() (goroutine uint64, peer string) { return 0, "" }

// Outside calls f.
func Outside(f func()) { f() }

// StartStacksAt does nothing.
func StartStacksAt(uint32) {}

// Group has no effect.
type Group struct{}

// Peer returns a Group.
func Peer(uint64, string) Group { return Group{} }

// Coordinator returns a Group.
func Coordinator(uint64) Group { return Group{} }

// Network returns a Group.
func Network(uint64) Group { return Group{} }

// Next returns a Group.
func (Group) Next(System) Group { return Group{} }

// SetSkew does nothing.
func (Group) SetSkew(time.Duration) {}

// SetFrozen does nothing.
func (Group) SetFrozen(bool) {}

// Hurry does nothing.
func (Group) Hurry(int64) {}

// SkipDiskAfter does nothing.
func (Group) SkipDiskAfter(int) {}

// Goroutines returns nil.
func (Group) Goroutines() []Goroutine { return nil }

// End does nothing.
func (Group) End() {}

// Do calls f.
func (Group) Do(f func()) { f() }
