//go:build wasip1 || peerlab_native || peerlab_seeded

package image

import (
	"context"
	"errors"
	"io"
)

// The guests and workers of tests import this package through labtest, but load no images. These
// stubs keep go-containerregistry out of their builds.

func checkName(string) error                                    { return errors.ErrUnsupported }
func decompress(io.Reader) (io.ReadCloser, error)               { return nil, errors.ErrUnsupported }
func (archive) image(string) (*source, error)                   { return nil, errors.ErrUnsupported }
func (*loader) fromRegistry(context.Context) (*Unpacked, error) { return nil, errors.ErrUnsupported }
