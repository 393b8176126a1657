package disk

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

const size = "1g" // of a disk that is not full

// disk is a tmpfs.
type disk struct {
	root int    // a file descriptor
	at   string // where it is mounted, or ""
}

func create() (*disk, error) {
	fs, err := unix.Fsopen("tmpfs", unix.FSOPEN_CLOEXEC)
	if err != nil {
		return nil, err
	}
	defer func() { _ = unix.Close(fs) }()
	if err := cmp.Or(unix.FsconfigSetString(fs, "size", size), unix.FsconfigCreate(fs)); err != nil {
		return nil, err
	}
	root, err := unix.Fsmount(fs, unix.FSMOUNT_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	d := &disk{root: root}
	// With this file, a disk is never empty. So the size of a full one is never 0, which means
	// unlimited.
	if err := os.WriteFile(filepath.Join(d.path(), "used"), []byte("used"), 0o600); err != nil {
		return nil, errors.Join(err, d.close())
	}
	return d, nil
}

// path returns a path to the root of the disk through /proc, which works in other processes, too.
func (d *disk) path() string { return fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), d.root) }

func (d *disk) mount(dir string) error {
	err := cmp.Or(os.MkdirAll(dir, 0o700), unix.MoveMount(d.root, "", unix.AT_FDCWD, dir, unix.MOVE_MOUNT_F_EMPTY_PATH))
	if err == nil {
		d.at = dir
	}
	return err
}

func (d *disk) close() (err error) {
	if d.at != "" {
		err = unix.Unmount(d.at, unix.MNT_DETACH|unix.UMOUNT_NOFOLLOW)
	}
	return errors.Join(err, unix.Close(d.root))
}

// Sweep unmounts the disks that a killed process has left below a directory.
func Sweep(dir string) {
	mounts, _ := os.ReadFile("/proc/self/mounts") // without it, the disks stay
	for line := range strings.Lines(string(mounts)) {
		if fields := strings.Fields(line); len(fields) > 2 && fields[2] == "tmpfs" && strings.HasPrefix(fields[1], dir+"/") {
			_ = unix.Unmount(fields[1], unix.MNT_DETACH|unix.UMOUNT_NOFOLLOW)
		}
	}
}

// set makes the disk "full", "readonly" or "ok".
func (d *disk) set(state string) error {
	var err error
	// A disk is made full by shrinking it to its used size. That fails with EINVAL if the peer
	// writes more in the meantime, so try again.
	for range 100 {
		if err = d.try(state); !errors.Is(err, unix.EINVAL) {
			break
		}
	}
	if errors.Is(err, unix.EBUSY) {
		return errors.New("a real disk cannot become read-only while the peer has files open for writing")
	}
	return err
}

// try makes one attempt to reconfigure the tmpfs for a state.
func (d *disk) try(state string) error {
	var s unix.Statfs_t
	if err := unix.Fstatfs(d.root, &s); err != nil {
		return err
	}
	limit, access := size, "rw"
	switch state {
	case "full":
		limit = fmt.Sprint((s.Blocks - s.Bfree) * uint64(s.Bsize)) //nolint:gosec // a block has a positive size
	case "readonly":
		access = "ro"
	}
	fs, err := unix.Fspick(d.root, "", unix.FSPICK_CLOEXEC|unix.FSPICK_EMPTY_PATH)
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(fs) }()
	return cmp.Or(unix.FsconfigSetString(fs, "size", limit), unix.FsconfigSetFlag(fs, access), unix.FsconfigReconfigure(fs))
}
