//go:build !peerlab_guest

package guest

import "embed"

// complete is false: this program lacks the code that runs simulated machines, and must build it as
// a separate executable.
const complete = false

// packed is empty, because this program contains no guest.
var packed embed.FS
