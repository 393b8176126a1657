//go:build linux && amd64

package native

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// CheckMemory measures the resident memory of the guest, and kills it if that is too much. After each
// turn, the instance passes the latest figure on to its machine.
//
// RLIMIT_DATA would need no polling, but it also counts addresses that a program never touches.
func (p *instance) CheckMemory(allowed machine.Allowance) {
	c := &p.child
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.resident.Load() > allowed.Memory {
		return // it was killed, and the figure that explains why must stay
	}
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/statm", c.pid))
	var size, resident, mapped int64 // in pages
	if _, err := fmt.Sscan(string(text), &size, &resident, &mapped); err != nil {
		return // there is no process now
	}
	own := resident*machine.PageSize - min(mapped*machine.PageSize, allowed.Mapped)
	if c.resident.Store(own); own > allowed.Memory {
		_ = unix.Kill(c.pid, unix.SIGKILL)
	}
}
