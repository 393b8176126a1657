package guest

import (
	"bytes"
	"compress/gzip"
	"context"
	"io"
	"io/fs"
	"os/exec"

	"peerlab.example/peerlab/internal/system/gobuild"
)

// A release embeds its guests as these compressed files of this package. Command pack supplies them
// through "go build -overlay". They are never in a checkout, where a later build would embed stale ones.
const (
	WasmFile   = "embedded.wasm.gz"
	NativeFile = "embedded.native.gz" // only for linux/amd64
)

// embeddedFor is the import path of the only program that may have embedded guests. Other programs
// have different applications.
const embeddedFor = "peerlab.example/peerlab/cmd/peerlab"

// embeds reports whether this program has its guest in the embedded file with a name.
func (c Config) embeds(self *gobuild.Binary, name string) bool {
	_, err := fs.Stat(packed, name)
	return self.Program == embeddedFor && !c.Tests && err == nil
}

// unpack returns the guest in an embedded file, from the cache.
func (c Config) unpack(ctx context.Context, t gobuild.Target, name string) (*gobuild.Built, error) {
	data, err := packed.ReadFile(name)
	if err != nil {
		return nil, err
	}
	return c.Put(ctx, t, gobuild.Sum(data), func() ([]byte, error) {
		r, err := gzip.NewReader(bytes.NewReader(data))
		if err != nil {
			return nil, err
		}
		return io.ReadAll(r)
	})
}

// unpackNative returns the guest in NativeFile, or nil if the cache cannot hold an executable, as on
// a file system that is mounted with noexec. The WebAssembly guest works there too.
func (c Config) unpackNative(ctx context.Context) *gobuild.Built {
	built, err := c.unpack(ctx, NativeTarget(), NativeFile)
	if err != nil { // a read-only cache may have the other guest; if not, unpacking that reports the error
		return nil
	}
	if _, err := exec.LookPath(built.File); err != nil {
		built.Close()
		return nil
	}
	return built
}
