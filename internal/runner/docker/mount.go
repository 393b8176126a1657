package docker

import (
	"archive/tar"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// A "mount" line is no bind mount, because the peer must not change the user's files, and the engine
// may be remote. The files are copied into the container before it starts. A directory first gets an
// empty volume, which hides what the image has there.

// mountFlags returns the flags for "docker create" that give a peer its volumes.
func mountFlags(of *suite.Suite, peer string) (flags []string) {
	for _, m := range of.Program.Of(peer).Mounts {
		volume := "type=volume," + csvField("dst="+m.Target)
		switch entries := mountEntries(of, peer, m); {
		case m.Share != nil: // see createShares
		case len(entries) == 0:
			flags = append(flags, "--mount", volume)
		case entries[0].Mode.IsDir():
			flags = append(flags, "--mount", volume+",volume-nocopy")
		}
	}
	return flags
}

// csvField quotes a part of the flag --mount, whose value is a line of CSV.
func csvField(text string) string { return `"` + strings.ReplaceAll(text, `"`, `""`) + `"` }

// mountEntries returns what must be copied for a mount or a volume.
func mountEntries(of *suite.Suite, peer string, m lab.Mount) []suite.Entry {
	if m.Empty {
		return []suite.Entry{{Name: m.Target, Mode: os.ModeDir | os.FileMode(m.Mode&0o7777)}}
	}
	return of.MountedAt(peer, m.Target)
}

// copyMounts streams the files of some mounts into the container of a peer.
func (c *containers) copyMounts(ctx context.Context, peer string, mounts []lab.Mount) error {
	var entries []suite.Entry
	for _, m := range mounts {
		if !isFileInShare(c.job.Suite, peer, m) {
			entries = append(entries, mountEntries(c.job.Suite, peer, m)...)
		}
	}
	return c.copyEntries(ctx, c.nameOf(peer), entries)
}

func (c *containers) copyEntries(ctx context.Context, container string, entries []suite.Entry) error {
	r, w := io.Pipe()
	copied := make(chan error)
	go func() {
		err := c.engine.mutate(ctx, r, "container", "cp", "-", container+":/")
		_ = r.CloseWithError(err) // never fails
		copied <- err
	}()
	err := writeEntries(tar.NewWriter(w), entries)
	_ = w.Close() // never fails
	return cmp.Or(err, <-copied)
}

func writeEntries(w *tar.Writer, entries []suite.Entry) error {
	for _, e := range entries {
		if err := writeEntry(w, e); err != nil {
			return fmt.Errorf("mount %s: %w", e.Name, err)
		}
	}
	return w.Close()
}

func writeEntry(w *tar.Writer, e suite.Entry) error {
	mode := int64(e.Mode & 0o7777) // an empty volume has all of Linux's bits
	header := &tar.Header{Name: strings.TrimPrefix(e.Name, "/"), Mode: mode, ModTime: time.Now().Truncate(time.Second)}
	switch {
	case e.Mode.IsDir():
		header.Typeflag = tar.TypeDir
		return w.WriteHeader(header)
	case e.Link != "":
		header.Typeflag, header.Linkname = tar.TypeSymlink, e.Link
		return w.WriteHeader(header)
	}
	file, err := os.Open(e.From)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	header.Size = info.Size()
	if err := w.WriteHeader(header); err != nil {
		return err
	}
	_, err = io.CopyN(w, file, header.Size)
	return err
}
