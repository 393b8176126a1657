//go:build unix && !linux

package process

// inputWaiting is the request FIONREAD of ioctl.
const inputWaiting = 0x4004667f
