package docker

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/lib/atomicfile"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/runner/image"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file gives the engine the images that a suite names as archives or layouts.

// CheckComputer returns an error if the file of an image is missing.
func (*Runner) CheckComputer(of *suite.Suite) error {
	for _, file := range of.ImageFiles() {
		if _, err := os.Stat(file); err != nil {
			return fmt.Errorf("image %s: %w", file, atomicfile.Reason(err))
		}
	}
	return nil
}

// savedImage identifies the file of an image. --watch parses the suite again, and so reads it again.
type savedImage struct {
	of   *suite.Suite
	name string
}

// loadSaved loads the image of a peer if that is a file. imageOf then returns its ID.
func (r *Runner) loadSaved(ctx context.Context, of *suite.Suite, peer string, say sayFunc) error {
	name := of.Program.Of(peer).Image
	ref := image.Ref{Name: name, File: of.ImageFile(name)}
	if _, known := r.loaded.Load(savedImage{of, name}); known || ref.File == "" {
		return nil
	}
	id, err := r.engine.load(ctx, ref, say)
	if err != nil {
		return cmp.Or(context.Cause(ctx), usage("image %s: %w", name, err))
	}
	r.loaded.Store(savedImage{of, name}, id)
	return nil
}

// load returns the ID of a saved image, which it sends to the engine unless that has it.
func (e *engine) load(ctx context.Context, ref image.Ref, say sayFunc) (string, error) {
	cache, err := image.UserCache(say)
	if err != nil {
		return "", err
	}
	saved, err := cache.Open(ctx, ref, e.arch)
	if err != nil {
		return "", err
	}
	defer saved.Close()
	if id, err := e.query(ctx, "image", "inspect", "--format", "{{.Id}}", "--", saved.Digest()); err == nil {
		return id, nil
	}
	say("loading the image %s into Docker", ref.Name)
	defer sleep.Remind(ctx, func(waited time.Duration) { say("still loading the image %s after %s", ref.Name, waited) })()
	input, output := io.Pipe()
	var writing sync.WaitGroup
	writing.Go(func() { _ = output.CloseWithError(saved.Export(output)) })
	out, err := e.run(ctx, dockerCall{args: []string{"load", "--quiet"}, input: input})
	_ = input.Close() // ends the writer
	writing.Wait()
	if err != nil {
		return "", fmt.Errorf("docker load: %w", err)
	}
	// With containerd's image store, the ID is not the digest of the configuration.
	_, id, _ := strings.Cut(out, "Loaded image ID: ")
	if len(strings.Fields(id)) != 1 {
		return "", fmt.Errorf("docker load: %q", out)
	}
	return id, nil
}
