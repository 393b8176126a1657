package docker

import (
	"archive/tar"
	"bytes"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// A "mount" line is no bind mount, because the peer must not change the user's files, and the engine
// may be remote. The files are copied into the container before it starts. A directory first gets an
// empty volume, which hides what the image has there.

// prepareMounts returns the flags for "docker create", and the archive for "docker cp".
func prepareMounts(mounts []lab.Mount) (flags []string, _ io.Reader, _ error) {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for i, m := range mounts {
		entries, err := suite.List(m.Source, m.Target)
		if err == nil {
			err = writeEntries(w, entries, mounts[i+1:])
		}
		if err != nil {
			return nil, nil, fmt.Errorf("mount %s: %w", m.Source, err)
		}
		if entries[0].Mode.IsDir() { // the value of the flag is a line of CSV
			flags = append(flags, "--mount", `type=volume,volume-nocopy,"dst=`+strings.ReplaceAll(m.Target, `"`, `""`)+`"`)
		}
	}
	return flags, &archive, w.Close()
}

// writeEntries adds files to an archive, except those that later mounts hide.
func writeEntries(w *tar.Writer, entries []suite.Entry, later []lab.Mount) error {
	for _, e := range entries {
		hides := func(m lab.Mount) bool { return strings.HasPrefix(e.Name+"/", m.Target+"/") }
		if slices.ContainsFunc(later, hides) {
			continue
		}
		if err := writeEntry(w, e); err != nil {
			return err
		}
	}
	return nil
}

func writeEntry(w *tar.Writer, e suite.Entry) error {
	header := &tar.Header{Name: strings.TrimPrefix(e.Name, "/"), Mode: int64(e.Mode.Perm()), ModTime: time.Now().Truncate(time.Second)}
	if e.Mode.IsDir() {
		header.Typeflag = tar.TypeDir
		return w.WriteHeader(header)
	}
	data, err := os.ReadFile(e.From)
	if err != nil {
		return err
	}
	header.Size = int64(len(data))
	if err := w.WriteHeader(header); err != nil {
		return err
	}
	_, err = w.Write(data)
	return err
}
