// Package testimage makes container images from files of this machine, without Docker:
//
//	testimage.Write(t, dir+"/app.tar", testimage.Contents{Programs: []string{"sleep"}, Cmd: []string{"sleep", "99"}})
package testimage

import (
	"archive/tar"
	"os"
	"path/filepath"
	"testing"
)

// Contents describes an image. Every image also has an empty /tmp, and /bin as its PATH.
type Contents struct {
	// Programs are names in the PATH of the test, or paths. They go to /bin.
	Programs []string
	// Files maps paths in the image to files of this machine.
	Files map[string]string
	// Texts maps paths in the image to their contents.
	Texts map[string]string
	// Volumes are directories that belong to the user with the ID 999.
	Volumes []string
	// Expose has ports such as 80/tcp.
	Expose []string
	// Entries are added last, and have no content: links, pipes, directories and empty files.
	Entries []tar.Header

	// These fields are as in a Dockerfile.
	Entrypoint, Cmd, Healthcheck, Env []string
	User, WorkingDir, StopSignal      string
}

// Write saves an image to a file, and returns its path. Its programs must be installed; see need.Programs.
func Write(t testing.TB, path string, contents Contents) string {
	t.Helper()
	image, err := Archive("registry.example/test:1", contents)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, image, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
