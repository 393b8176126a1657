//go:build !peerlab_guest

package guest

// complete is false: this program lacks the code that runs simulated machines, and must build it as
// a separate executable.
const complete = false

// embedded returns nil, because this program contains no WebAssembly build of itself (no guest).
func embedded() []byte { return nil }
