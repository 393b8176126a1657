//go:build !linux

package fast

import "github.com/gofrs/flock"

func isLocked(path string) bool {
	lock := flock.New(path)
	defer func() { _ = lock.Close() }()
	free, err := lock.TryLock()
	return err == nil && !free
}
