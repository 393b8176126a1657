//go:build !linux && !darwin

package wasi

import "bytes"

// image is the initial content of a WebAssembly memory, from which processes start or continue. On
// this system, each process gets a full copy.
type image []byte

func newImage(data []byte) (image, error) { return bytes.Clone(data), nil }

// reserve returns the memory for an instance, which begins as a copy of the image.
func (i image) reserve() (*linear, error) { return &linear{bytes.Clone(i)}, nil }

// linear is the linear memory of one instance. The garbage collector frees it.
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
