//go:build !linux && !darwin

package wasi

import "bytes"

// image is the memory from which processes start or continue.
type image []byte

func newImage(data []byte) (image, error) { return bytes.Clone(data), nil }

// reserve returns the memory for an instance, which begins as a copy of the image.
func (i image) reserve() (*linear, error) { return &linear{bytes.Clone(i)}, nil }

type linear struct{ all []byte }

func (l *linear) Reallocate(size uint64) []byte {
	if more := int(size) - len(l.all); more > 0 {
		l.all = append(l.all, make([]byte, more)...)
	}
	return l.all[:size]
}

func (*linear) Free()    {}
func (*linear) release() {}

func (image) close() {}
