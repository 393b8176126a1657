//go:build !linux

package fast

func useHugePages() {}
