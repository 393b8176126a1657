//go:build wasip1

// This file is added to Go's package internal/poll. See machine_order.go in package runtime.

package poll

import _ "unsafe" // for go:linkname

//go:linkname machineSwitch runtime.machineSwitch
func machineSwitch()

// maySwitch is called before and after each read or write of a file or socket. It leaves standard
// output and standard error out, so that one more line in a log changes little.
func (fd *FD) maySwitch() {
	if fd.Sysfd != 1 && fd.Sysfd != 2 {
		machineSwitch()
	}
}
