package process

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"peerlab.example/peerlab/internal/testcoord/suite"
)

// resetPeerDir empties a peer's directory, and copies the files into it that the suite gives that
// peer.
func (all *Machines) resetPeerDir(name, dir string) error {
	all.copying.Lock()
	defer all.copying.Unlock()
	if err := all.runDir.makeEmpty(dir); err != nil {
		return err
	}
	for _, e := range all.copied.CopiesOf(name) {
		if err := copyEntry(e, filepath.Join(dir, filepath.FromSlash(e.Name))); err != nil {
			return fmt.Errorf("copy %s for %s: %w", e.Name, name, err)
		}
	}
	return nil
}

// updateCopies applies the changes in the user's project to the directories of all peers. A copy
// whose original has not changed stays as it is, because the peer may have written to it.
func (all *Machines) updateCopies() error {
	all.copying.Lock()
	defer all.copying.Unlock()
	current, err := all.copied.WithCurrentProject()
	if err != nil {
		return err
	}
	for _, name := range current.Peers {
		m, before, now := machine{all, name}, all.copied.CopiesOf(name), current.CopiesOf(name)
		if err := replaceEntries(m.dir(), entriesNotIn(before, now), entriesNotIn(now, before)); err != nil {
			return fmt.Errorf("update the files of %s: %w", name, err)
		}
	}
	all.copied = current
	return nil
}

// entriesNotIn returns the entries that others lacks, or has in another version.
func entriesNotIn(entries, others []suite.Entry) []suite.Entry {
	has := make(map[suite.Entry]bool, len(others))
	for _, e := range others {
		has[e] = true
	}
	return slices.DeleteFunc(slices.Clone(entries), func(e suite.Entry) bool { return has[e] })
}

// replaceEntries removes the stale entries from a peer's directory, and copies the fresh ones. It
// never writes to an existing file, which a running shell may still be reading.
func replaceEntries(dir string, stale, fresh []suite.Entry) error {
	if len(stale)+len(fresh) == 0 {
		return nil
	}
	root, err := os.OpenRoot(dir) // a link that the peer has made must not lead to an original
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	for _, e := range slices.Backward(stale) {
		if err := removeEntry(root, e); err != nil {
			return err
		}
	}
	for _, e := range fresh {
		if err := removeEntry(root, e); err != nil {
			return err
		}
		if err := copyEntry(e, filepath.Join(dir, filepath.FromSlash(e.Name))); err != nil {
			return err
		}
	}
	return nil
}

// removeEntry removes what has the name of e, unless that is a directory with contents.
func removeEntry(root *os.Root, e suite.Entry) error {
	err := root.Remove(filepath.FromSlash(e.Name))
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrExist) { // the latter includes ENOTEMPTY
		return nil
	}
	return err
}

// copyEntry copies a file with its permissions, or makes a directory or a link.
func copyEntry(e suite.Entry, to string) error {
	const forAll = 0o755 // a server may change its user
	if e.Mode.IsDir() {
		return cmp.Or(os.MkdirAll(to, forAll), os.Chmod(to, e.Mode))
	}
	if err := os.MkdirAll(filepath.Dir(to), forAll); err != nil {
		return err
	}
	if e.Link != "" {
		return os.Symlink(filepath.FromSlash(e.Link), to)
	}
	in, err := os.Open(e.From)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }()
	out, err := os.OpenFile(to, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Chmod(e.Mode), out.Close())
}
