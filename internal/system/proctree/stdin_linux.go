package proctree

import "golang.org/x/sys/unix"

// inputWaiting is the request FIONREAD of ioctl.
const inputWaiting = unix.TIOCINQ
