//go:build unix && !linux

package proctree

// inputWaiting is the request FIONREAD of ioctl.
const inputWaiting = 0x4004667f
