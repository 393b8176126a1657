package disk

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"peerlab.example/peerlab/internal/testkit/need"
)

func TestDisks(t *testing.T) {
	t.Parallel()
	need.Provided(t, Check())
	var disks Disks
	defer func() {
		if err := disks.Close(); err != nil {
			t.Error(err)
		}
	}()
	alice, bob := disks.Dir("alice", ""), disks.Dir("bob", "")
	if err := errors.Join(os.MkdirAll(alice, 0o700), os.MkdirAll(bob, 0o700)); err != nil {
		t.Fatal(err)
	}
	log, err := os.Create(filepath.Join(alice, "log"))
	if err != nil {
		t.Fatal(err)
	}
	set := func(state string) {
		t.Helper()
		if err := disks.Set("alice", state); err != nil {
			t.Fatal(err)
		}
	}
	data := make([]byte, 10_000)
	write := func(dir string, want error) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, "new"), data, 0o600); !errors.Is(err, want) {
			t.Errorf("got error %v, want %v", err, want)
		}
	}
	set("full")
	if _, err := log.Write(data); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("write to an open file: got error %v, want %v", err, syscall.ENOSPC)
	}
	write(alice, syscall.ENOSPC)
	write(bob, nil)
	if err := disks.Set("alice", "readonly"); err == nil || !strings.Contains(err.Error(), "files open for writing") {
		t.Errorf("got %v, want an error about open files", err)
	}
	_ = log.Close()
	set("readonly")
	write(alice, syscall.EROFS)
	set("ok")
	write(alice, nil)
}
