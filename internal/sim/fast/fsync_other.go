//go:build !linux

package fast

func skipFsync() bool { return false }
