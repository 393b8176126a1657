//go:build !peerlab_seeded

package seeded

// Built reports whether this program has the overlay. on.go explains the other names.
const Built = false

// Run calls bubble.
func Run(_ Group, bubble func()) Order {
	bubble()
	return Order{}
}

// Outside calls f.
func Outside(f func()) { f() }

// StartStacksAt does nothing.
func StartStacksAt(uint32) {}

// Group has no effect.
type Group struct{}

// Peer returns a Group.
func Peer(uint64, string, func(string)) Group { return Group{} }

// Coordinator returns a Group.
func Coordinator(uint64) Group { return Group{} }

// Do calls f.
func (Group) Do(f func()) { f() }
