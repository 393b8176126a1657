//go:build !linux

package wasi

// useHugePages does nothing on this system.
func useHugePages() {}
