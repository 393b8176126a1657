package sandbox

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"testing"

	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testimage"
)

// Unprivileged is the user and group of the Dockerfile's images.
const Unprivileged = "65532:65532"

// Contents describes an image.
type Contents = testimage.Contents

// Image makes an image from files of this machine, with the shared libraries that they need. It
// loads the image, and returns its name.
func (s *Sandbox) Image(t testing.TB, name string, contents Contents) string {
	t.Helper()
	need.Programs(t, contents.Programs...)
	check(t, s.loadImage(name, contents))
	return name
}

// PeerlabImage returns an image with peerlab, as the Dockerfile would build it.
func (s *Sandbox) PeerlabImage(t testing.TB) string {
	t.Helper()
	return s.once(t, "registry.example/peerlab:1", s.peerlabContents())
}

// CoordinatorImage returns an image like the Dockerfile's target "coordinator".
func (c *Cluster) CoordinatorImage(t testing.TB) string {
	t.Helper()
	contents := c.peerlabContents()
	contents.Programs = []string{"kubectl"}
	return c.once(t, "registry.example/peerlab-coordinator:1", contents)
}

func (s *Sandbox) peerlabContents() Contents {
	return Contents{
		Files:      map[string]string{"/peerlab": s.Peerlab()},
		Entrypoint: []string{"/peerlab"}, Env: []string{"HOME=/tmp"}, User: Unprivileged,
	}
}

// once is like Image, but loads each name only once.
func (s *Sandbox) once(t testing.TB, name string, contents Contents) string {
	t.Helper()
	need.Programs(t, contents.Programs...)
	load, _ := s.images.LoadOrStore(name, sync.OnceValue(func() error { return s.loadImage(name, contents) }))
	check(t, load.(func() error)())
	return name
}

func (s *Sandbox) loadImage(name string, contents Contents) error {
	image, err := testimage.Archive(name, contents)
	if err != nil {
		return fmt.Errorf("make the image %s: %w", name, err)
	}
	cmd := s.Command(context.Background(), s.load[0], s.load[1:]...)
	cmd.Stdin = bytes.NewReader(image)
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("load the image %s: %w: %s", name, err, output)
	}
	return nil
}
