package fast

import (
	"testing"

	"golang.org/x/sys/unix"
)

// TestSkipFsync uses an invalid descriptor, with which only a skipped call succeeds. The filter stays in
// this process, where no other test depends on fsync.
func TestSkipFsync(t *testing.T) {
	if !skipFsync() {
		t.Skip("this system allows no seccomp filter")
	}
	if fsync, fdatasync := unix.Fsync(-1), unix.Fdatasync(-1); fsync != nil || fdatasync != nil {
		t.Errorf("got %v from fsync and %v from fdatasync, want both skipped", fsync, fdatasync)
	}
	if unix.Ftruncate(-1, 0) == nil {
		t.Error("ftruncate is skipped, too")
	}
}
