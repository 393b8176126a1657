// Package testimage makes container images from files of this machine, without Docker:
//
//	testimage.Write(t, dir+"/app.tar", testimage.Contents{Programs: []string{"sleep"}, Cmd: []string{"sleep", "99"}})
package testimage

import (
	"archive/tar"
	"testing"

	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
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
	// Entries are added last, and have no content: links, pipes, directories and empty files.
	Entries []tar.Header

	// These fields are as in a Dockerfile.
	Entrypoint, Cmd, Healthcheck, Env []string
	User, WorkingDir, StopSignal      string
}

// Write saves an image to a file, and returns its path. It skips the test if a program is missing.
func Write(t testing.TB, path string, contents Contents) string {
	t.Helper()
	need.Programs(t, contents.Programs...)
	image, err := Archive("registry.example/test:1", contents)
	if err != nil {
		t.Fatal(err)
	}
	return testfile.Write(t, path, image)
}
