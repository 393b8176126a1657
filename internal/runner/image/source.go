package image

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
)

// source is an image in an archive or a registry, whose layers have not been read yet.
type source struct {
	rawConfig []byte
	config    configFile
	layers    []blob
}

// blob is a file in an archive or a registry. A layer may be compressed.
type blob struct {
	size int64
	open func() (io.ReadCloser, error)
}

// maxJSON is the maximum size of a manifest or a configuration.
const maxJSON = 16 << 20

// configFile has the settings of an image, and the checksums of its uncompressed layers.
type configFile struct {
	platform
	Config Config
	RootFS struct {
		Type   string
		Layers []string `json:"diff_ids"`
	}
}

type platform struct{ OS, Architecture, Variant string }

func (p platform) String() string { return p.OS + "/" + p.Architecture }

// fits reports whether Linux on an architecture can run the image. An empty field fits all.
func (p platform) fits(arch string) bool {
	return cmp.Or(p.OS, "linux") == "linux" && cmp.Or(p.Architecture, arch) == arch
}

func wrongPlatform(has, arch string) error {
	return fmt.Errorf("it is for %s; pull or build it with --platform linux/%s", has, arch)
}

// newSource returns an image whose layers the caller must add.
func newSource(rawConfig []byte) (*source, error) {
	s := &source{rawConfig: rawConfig}
	if err := json.Unmarshal(rawConfig, &s.config); err != nil {
		return nil, fmt.Errorf("invalid configuration: %w", err)
	}
	return s, nil
}

// Digest returns the checksum of the configuration. It covers the content of all layers, and does
// not depend on their compression or on where the image comes from.
func (s *source) Digest() string { return digestOf(s.rawConfig) }

func digestOf(data []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(data)) }

func (s *source) check(arch string) error {
	switch root := s.config.RootFS; {
	case !s.config.fits(arch):
		return wrongPlatform(s.config.String(), arch)
	case cmp.Or(root.Type, "layers") != "layers":
		return fmt.Errorf(`unknown type %q of its root file system; a container image has "layers"`, root.Type)
	case len(root.Layers) != len(s.layers):
		return errors.New("its manifest and its configuration list different layers; build the image again")
	}
	return nil
}

func (s *source) size() (sum int64) {
	for _, layer := range s.layers {
		sum += layer.size
	}
	return sum
}

// explainEOF replaces the error for data that ends too early.
func explainEOF(err error) error {
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return errors.New("it is truncated; save or download the image again")
	}
	return err
}

// progress counts the bytes that a loader has read in its current step.
type progress struct{ done, total atomic.Int64 }

// start begins a step. total is 0 if it is unknown.
func (p *progress) start(total int64) {
	p.done.Store(0)
	p.total.Store(total)
}

// String returns the end of a note, such as ": 20 MB of 90 MB".
func (p *progress) String() string {
	done, total := p.done.Load(), p.total.Load()
	switch {
	case total > 0:
		return fmt.Sprintf(": %s of %s", megabytes(done), megabytes(total))
	case done > 0:
		return ": " + megabytes(done)
	}
	return ""
}

func megabytes(n int64) string { return fmt.Sprintf("%d MB", (n+999_999)/1_000_000) }

// reader returns a reader that counts its bytes, and fails once ctx has ended.
func (p *progress) reader(ctx context.Context, r io.Reader) io.Reader {
	return interruptible(ctx, readFunc(func(data []byte) (int, error) {
		n, err := r.Read(data)
		p.done.Add(int64(n))
		return n, err
	}))
}

// interruptible returns a reader that fails once ctx has ended.
func interruptible(ctx context.Context, r io.Reader) io.Reader {
	return readFunc(func(data []byte) (int, error) {
		if ctx.Err() != nil {
			return 0, context.Cause(ctx)
		}
		return r.Read(data)
	})
}

type readFunc func([]byte) (int, error)

func (f readFunc) Read(data []byte) (int, error) { return f(data) }

type writeFunc func([]byte) (int, error)

func (f writeFunc) Write(data []byte) (int, error) { return f(data) }
