package process

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gofrs/flock"

	"peerlab.example/peerlab/internal/system/disk"
)

// runDir is the temporary directory for the files of all peers of a run. The run locks a file in it. If
// the run is killed, the lock is released, and the next run removes the directory.
type runDir struct {
	root string // peerlab-run-…
	dir  string // peerlab-run-…/peers/SECRET
	lock *flock.Flock
	// worldWritable is set if other users may write to the peers' directories, which servers need
	// after they drop root. Strangers cannot find these directories, because the path has a random
	// part, and only the owner can list its parent.
	worldWritable bool
}

// newRunDir creates the directory, and removes the directories of killed runs. hasPrograms says
// whether the suite runs external programs. The caller must call close at the end.
func newRunDir(hasPrograms bool) (*runDir, error) {
	removeAbandoned()
	root, err := os.MkdirTemp("", "peerlab-run-")
	if err != nil {
		return nil, fmt.Errorf("create the peers' directory: %w", err)
	}
	d := &runDir{root: root, lock: flock.New(filepath.Join(root, "lock")), worldWritable: hasPrograms && os.Geteuid() == 0}
	_, _ = d.lock.TryLock() // if the system has no locks, the directory of a killed run stays
	if d.dir, err = filepath.Abs(filepath.Join(root, "peers", rand.Text()[:12])); err == nil {
		err = os.MkdirAll(d.dir, 0o700)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("create the peers' directory: %w", err), d.close())
	}
	return d, nil
}

// removeAbandoned removes the directories of killed runs.
func removeAbandoned() {
	found, _ := filepath.Glob(filepath.Join(os.TempDir(), "peerlab-run-*", "peers")) // the pattern is valid
	for _, dir := range found {
		run := filepath.Dir(dir)
		lock := flock.New(filepath.Join(run, "lock"), flock.SetFlag(os.O_RDWR)) // do not create the file
		if free, err := lock.TryLock(); err == nil && free {
			_ = lock.Close() // first, because Windows cannot remove open files
			disk.Sweep(run)
			_ = os.RemoveAll(run)
		}
	}
}

// peerPath returns the path of a file or directory of a peer.
func (d *runDir) peerPath(name, what string) string { return filepath.Join(d.dir, name, what) }

// makeEmpty makes dir an empty directory for a peer.
func (d *runDir) makeEmpty(dir string) error {
	err := cmp.Or(os.RemoveAll(dir), os.MkdirAll(dir, 0o700))
	if err != nil || !d.worldWritable {
		return err
	}
	for parent := filepath.Dir(dir); parent != filepath.Dir(d.dir); parent = filepath.Dir(parent) {
		err = cmp.Or(err, os.Chmod(parent, searchOnlyMode))
	}
	return cmp.Or(err, os.Chmod(filepath.Dir(d.dir), searchOnlyMode), os.Chmod(d.root, searchOnlyMode), os.Chmod(dir, 0o777|os.ModeSticky))
}

// searchOnlyMode is the mode of a directory that all can pass through, but only its owner can list.
const searchOnlyMode = 0o711

func (d *runDir) close() error { return errors.Join(d.lock.Close(), os.RemoveAll(d.root)) }
