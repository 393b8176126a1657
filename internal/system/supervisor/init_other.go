//go:build !linux

package supervisor

// AsInit does nothing, because containers need Linux.
func AsInit() (code int, first bool, err error) { return 0, false, nil }

func ownsContainer() bool { return false }
