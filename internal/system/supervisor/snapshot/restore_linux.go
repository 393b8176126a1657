package snapshot

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Restore returns the files to their state in the snapshot. It deletes all new files, and brings
// back those that were changed or deleted. No program may be running meanwhile.
func (s *Snapshot) Restore() error {
	mounts, _, err := readMounts()
	if err != nil {
		return err
	}
	return errors.Join(s.restore(mounts), s.checkWatched())
}

// checkWatched returns an error if a watched directory has changed. Those are mounts that may
// belong to the user, so Restore must not touch them.
func (s *Snapshot) checkWatched() error {
	for _, point := range slices.Sorted(maps.Keys(s.watched)) {
		now, err := s.list(point)
		if err != nil {
			return err
		}
		if !maps.EqualFunc(s.watched[point], now, (*fileState).sameContent) {
			return fmt.Errorf("cannot restore the volume %s: Docker runs this pod, so the volume may belong to the node; "+
				"let the program keep its data in $DIR, or use a cluster with containerd", point)
		}
	}
	return nil
}

// restore deletes the files that are new or changed, and then recreates the missing ones. mounts
// has the current mount points.
func (s *Snapshot) restore(mounts map[string]bool) error {
	for point := range mounts {
		if _, listed := s.included[point]; !listed && s.covers(point) { // its files would look like new ones
			return fmt.Errorf("cannot restore the files, because the peer has moved or added the mount %s", point)
		}
	}
	err := s.walk(func(path string, now *fileState) error {
		if old := s.files[path]; old != nil && old.sameContent(now) {
			return nil
		}
		if err := s.remove(path); err != nil || !now.mode.IsDir() {
			return err
		}
		return fs.SkipDir
	})
	for i := 0; i < len(s.order) && err == nil; i++ {
		err = s.restoreFile(s.order[i])
	}
	return err
}

// covers reports whether an absolute path is part of the snapshot. Its nearest ancestor in
// s.included decides.
func (s *Snapshot) covers(path string) bool {
	for {
		if enters, listed := s.included[path]; listed || path == "/" {
			return enters
		}
		path = filepath.Dir(path)
	}
}

// sameContent compares files by type, size, modification time and link target, much as rsync does.
// It ignores the owner and the permissions, which can be restored without a backup.
func (f *fileState) sameContent(o *fileState) bool {
	return f.mode.Type() == o.mode.Type() && f.size == o.size && f.changed.Equal(o.changed) && f.target == o.target
}

// remove deletes a file or a directory, unless a mount is inside.
func (s *Snapshot) remove(path string) error {
	for other := range s.included {
		if strings.HasPrefix(other, path+"/") {
			return fmt.Errorf("cannot delete %s, because it contains %s", path, other)
		}
	}
	return os.RemoveAll(path)
}

// RemoveAll is like [os.RemoveAll] for an absolute path in a container, but leaves the mounts of the user.
func RemoveAll(path string) error {
	mounts, _, err := readMounts()
	if err != nil {
		return err
	}
	return removeAround(path, mounts)
}

// removeAround deletes path, except for the mounts in it that do not belong to the container.
// mounts says for each mount point whether it does.
func removeAround(path string, mounts map[string]bool) error {
	if own, listed := mounts[path]; listed && !own {
		return nil
	}
	for point, own := range mounts {
		if !own && strings.HasPrefix(point, path+"/") {
			entries, err := os.ReadDir(path)
			for _, e := range entries {
				err = errors.Join(err, removeAround(filepath.Join(path, e.Name()), mounts))
			}
			return err
		}
	}
	return os.RemoveAll(path)
}

// restoreFile makes a file if it is missing, and gives it its first owner and mode.
func (s *Snapshot) restoreFile(path string) error {
	old := s.files[path]
	now, err := describe(path)
	if errors.Is(err, fs.ErrNotExist) {
		if err = s.create(path, old); err == nil {
			now, err = describe(path)
		}
	}
	if err != nil {
		return err
	}
	// Only root can change an owner. Doing so clears bits such as setuid, so the mode is set again.
	chown := (now.owner != old.owner || now.group != old.group) && os.Geteuid() == 0
	if chown {
		err = os.Lchown(path, old.owner, old.group)
	}
	if err == nil && old.target == "" && (chown || now.mode != old.mode) {
		err = os.Chmod(path, old.mode)
	}
	return err
}

func (s *Snapshot) create(path string, f *fileState) error {
	switch {
	case f.mode.IsDir():
		return os.Mkdir(path, 0o700)
	case f.target != "":
		return os.Symlink(f.target, path)
	case !f.mode.IsRegular():
		return nil // nobody listens at an old socket or pipe
	case f.copyOffset < 0:
		return fmt.Errorf("cannot restore the modified image file %s, which has no backup: "+
			"peerlab backs up only the smallest files, up to %d MiB", path, maxCopies>>20)
	}
	in, err := os.Open(s.copies)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }()
	out, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = io.CopyN(out, io.NewSectionReader(in, f.copyOffset, f.size), f.size)
	return errors.Join(err, out.Close(), os.Chtimes(path, f.changed, f.changed))
}
