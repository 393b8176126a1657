//go:build peerlab_guest

package guest

import "embed"

// complete reports whether this program contains the code that runs simulated machines. Other
// programs must build that code as a separate executable, the host.
const complete = true

// packed has WasmFile and NativeFile, if the build has supplied them. The pattern also matches this
// file, because it must match at least one.
//
//go:embed embedded.*
var packed embed.FS
