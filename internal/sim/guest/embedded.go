//go:build peerlab_guest

package guest

import "embed"

// complete reports whether this program can run machines itself, without building a host.
const complete = true

// files has the compressed guest, which `task build` creates. The pattern also matches guest.go,
// because "go mod vendor" fails if a pattern matches no file.
//
//go:embed guest.*
var files embed.FS

// embedded returns the compressed guest. It is empty if `task build` has not created it; then the guest
// is built when it is first needed.
func embedded() []byte {
	packed, _ := files.ReadFile("guest.wasm.gz")
	return packed
}
