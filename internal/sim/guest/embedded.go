//go:build peerlab_guest

package guest

import "embed"

// complete reports whether this program contains the code that runs simulated machines. Other
// programs must build that code as a separate executable, the host.
const complete = true

// files has the compressed guest, that is, peerlab built as WebAssembly. `task build` creates it.
// The pattern also matches guest.go, because "go mod vendor" fails if a pattern matches no file.
//
//go:embed guest.*
var files embed.FS

// embedded returns the compressed guest. It is empty if `task build` has not created it; then the guest
// is built when it is first needed.
func embedded() []byte {
	packed, _ := files.ReadFile("guest.wasm.gz")
	return packed
}
