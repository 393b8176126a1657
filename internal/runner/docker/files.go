package docker

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
)

// The directories that containers get. Their names are unlikely to clash with files of images.
const (
	// sharedDir is the read-only volume of the run, with the supervisor and the secrets.
	sharedDir = "/.peerlab"
	// dataDir has the files of one peer.
	dataDir = "/.peerlab-data"

	supervisorName = "peerlab"
)

// sharedArchive returns the contents of sharedDir for "docker cp", without reading the supervisor
// into memory. All users may read the secrets, because a container has only one peer of the run.
func sharedArchive(supervisor *os.File, secrets map[string][]byte) (io.Reader, error) {
	info, err := supervisor.Stat()
	if err != nil {
		return nil, err
	}
	var head bytes.Buffer
	w := tar.NewWriter(&head)
	for _, name := range slices.Sorted(maps.Keys(secrets)) {
		headerErr := w.WriteHeader(&tar.Header{Name: name, Mode: 0o444, Size: int64(len(secrets[name]))})
		_, writeErr := w.Write(secrets[name])
		err = errors.Join(err, headerErr, writeErr)
	}
	err = errors.Join(err, w.WriteHeader(&tar.Header{Name: supervisorName, Mode: 0o555, Size: info.Size()}))
	const block = 512 // files fill whole blocks, and two empty blocks end the archive
	end := make([]byte, (block-info.Size()%block)%block+2*block)
	return io.MultiReader(&head, io.LimitReader(supervisor, info.Size()), bytes.NewReader(end)), err
}

// dataArchive returns an empty dataDir that every user can write to, for "docker cp".
func dataArchive() io.Reader {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	dir := &tar.Header{Typeflag: tar.TypeDir, Name: strings.TrimPrefix(dataDir, "/") + "/", Mode: 0o777}
	_, _ = w.WriteHeader(dir), w.Close() // a fixed header in memory cannot fail
	return &archive
}
