package machine

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestRealCheckpointNoticesChanges(t *testing.T) {
	for file, want := range map[string]bool{"read": true, "missed": true, "lib/new": true, "later": false, "other": false} {
		v := newViewer(t)
		v.write("read", "old", 0o644)
		v.write("later", "old", 0o644)
		v.must(os.Chtimes(filepath.Join(v.dir, "lib"), time.Time{}, time.Unix(1, 0)))
		v.cat("/opt/app/read")
		v.cat("/opt/app/missed")
		v.ls("/opt/app/lib")
		c := v.files.Checkpoint()
		v.cat("/opt/app/later")
		v.write(file, "changed", 0o644)
		if got := c.IsStale(); got != want {
			t.Errorf("after a write to %s, IsStale is %t", file, got)
		}
		c.Restore()
		if sums := v.files.Sums(); len(sums) != 2 {
			t.Errorf("got the sums %v, want those of read and lib", sums)
		}
	}
}
