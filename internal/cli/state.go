//go:build !peerlab_seeded

package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"sync"

	"github.com/gofrs/flock"

	"peerlab.example/peerlab/internal/console"
	"peerlab.example/peerlab/internal/lib/atomicfile"
	"peerlab.example/peerlab/internal/lib/textfile"
	"peerlab.example/peerlab/internal/peer"
)

// This file manages what peerlab keeps on disk between runs: the console history, the member
// addresses that a peer has cached, and the data directories of applications.

// stateDir creates and returns the user's directory for the state of peerlab. It follows the XDG Base
// Directory Specification.
func stateDir() (string, error) {
	base := os.Getenv("XDG_STATE_HOME")
	if base == "" {
		home, err := os.UserHomeDir()
		if err != nil {
			return "", fmt.Errorf("no state directory: %w; set XDG_STATE_HOME", err)
		}
		base = filepath.Join(home, ".local", "state")
	}
	dir := filepath.Join(base, "peerlab")
	if err := atomicfile.MkdirAll(dir, 0o700); err != nil {
		return "", fmt.Errorf("state directory: %w", err)
	}
	return dir, nil
}

// newHistory returns the history that all consoles of the user share.
func newHistory() *console.History {
	dir, err := stateDir()
	if err != nil {
		return console.NewHistory("")
	}
	return console.NewHistory(filepath.Join(dir, "history"))
}

// peerFileName returns a file name for one peer in one group. Escaped names have no comma, so no two
// peers share a file name.
func peerFileName(c peer.Config) string {
	return url.PathEscape(c.Group) + "," + url.PathEscape(c.Name)
}

// fileMemory is a peer.Memory in a file. Its value is the path of the file.
type fileMemory string

func newFileMemory(dir string, c peer.Config) (fileMemory, error) {
	dir = filepath.Join(dir, "members")
	if err := atomicfile.MkdirAll(dir, 0o700); err != nil {
		return "", fmt.Errorf("remembered members: %w", err)
	}
	return fileMemory(filepath.Join(dir, peerFileName(c)+".json")), nil
}

// Load returns the zero value if nothing was saved.
func (m fileMemory) Load() (r peer.Remembered, err error) {
	b, err := textfile.Read(string(m))
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	}
	if err != nil {
		return r, err
	}
	if err := json.Unmarshal(b, &r); err != nil {
		return peer.Remembered{}, fmt.Errorf("%s: %w", m, err)
	}
	return r, nil
}

// Save replaces the saved value.
func (m fileMemory) Save(r peer.Remembered) error {
	b, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return atomicfile.Write(string(m), 0o600, true, append(b, '\n'))
}

// dataDirs creates the data directory of each application of a peer on first use.
type dataDirs struct {
	flags *peerFlags

	mu   sync.Mutex
	path string       // guarded by mu; set by open
	lock *flock.Flock // guarded by mu; keeps other peers out of the directory
}

// appDir returns the directory of an application, and creates it if necessary.
func (d *dataDirs) appDir(application string) (string, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.lock == nil {
		if err := d.open(); err != nil {
			return "", fmt.Errorf("%w; choose another directory with --data", err)
		}
	}
	dir := filepath.Join(d.path, application)
	return dir, atomicfile.MkdirAll(dir, 0o700)
}

// open creates and locks the directory of the peer. Without --data, the directory depends on the group
// and name of the peer. A peer with a random name or a coordinator gets a temporary directory.
func (d *dataDirs) open() (err error) {
	switch {
	case d.flags.data != "":
		d.path, err = filepath.Abs(d.flags.data)
	case d.flags.isEphemeral():
		d.path, err = os.MkdirTemp("", "peerlab-data-")
	default:
		d.path, err = stateDir()
		d.path = filepath.Join(d.path, "data", peerFileName(d.flags.peer))
	}
	if err == nil {
		err = atomicfile.MkdirAll(d.path, 0o700)
	}
	if err != nil {
		return err
	}
	lock := flock.New(filepath.Join(d.path, ".lock"))
	switch free, err := lock.TryLock(); {
	case lockUnsupported(err): // go on without a lock
	case err != nil:
		return fmt.Errorf("%s cannot be used: %w", d.path, atomicfile.Reason(err))
	case !free:
		return fmt.Errorf("another peer uses %s", d.path)
	}
	d.lock = lock
	return nil
}

// lockUnsupported reports whether a file lock failed because this peer is simulated in WebAssembly.
// Such a peer needs no lock, because no other peer shares its disk.
func lockUnsupported(err error) bool {
	return runtime.GOOS == "wasip1" && errors.Is(err, errors.ErrUnsupported)
}

// close unlocks the directory, and removes it if it is temporary.
func (d *dataDirs) close() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.lock == nil {
		return nil
	}
	err := d.lock.Close()
	if lockUnsupported(err) {
		err = nil
	}
	if d.flags.data == "" && d.flags.isEphemeral() {
		err = errors.Join(err, os.RemoveAll(d.path))
	}
	return err
}
