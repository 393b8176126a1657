package host

import (
	"context"
	"fmt"
	"time"

	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/sim/machine"
)

// watchMemory enforces the memory limits of a world and of its forks, until stop is called.
func watchMemory(ctx context.Context, w *machine.World) (stop func()) {
	const every = 20 * time.Millisecond // in which a program can fill about 100 MB
	return sleep.Repeat(ctx, every, func(context.Context) { w.CheckMemory() })
}

// onLimitExceeded ends the whole run when a machine has exceeded its limit of memory or disk. If
// only the guilty process ended, nobody might notice, for example in a suite with "respawn", which
// restarts crashed peers.
func (l *simulatedLab) onLimitExceeded(w *machine.World, e *machine.LimitError) {
	resource := "memory"
	if e.OfDisk {
		resource = "disk"
	}
	if l.fatal == "" {
		const format = "fatal error: %v\nIf it needs that much, add a line such as \"limit %s %dGiB\" to the suite."
		l.fatal = fmt.Sprintf(format, e, resource, max(1, 2*e.Limit>>30))
	}
	w.Pause()
}
