//go:build !linux

package machine

// useHugePages does nothing on this system.
func useHugePages() {}
