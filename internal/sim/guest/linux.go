package guest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// linuxFile is the name of this program in the cache, when it is built for Linux.
const linuxFile = "linux"

// ForLinux returns the path of this program as a static binary for Linux on an architecture, such as
// "arm64". It builds the binary from the source if the cache does not have it. The file stays in the
// cache until release is called.
func ForLinux(ctx context.Context, c Config, arch string) (file string, release func(), err error) {
	c.info = buildInfo()
	if c.executable, err = os.Executable(); err != nil {
		return "", nil, err
	}
	self, err := c.itself()
	if err != nil {
		return "", nil, err
	}
	build := func() ([]byte, error) { return c.buildForLinux(ctx, arch) }
	f, err := c.stored(ctx, hostPrefix+sumOf([]byte(self+" linux/"+arch)), linuxFile, build)
	if err != nil {
		return "", nil, err
	}
	c.prune(ctx, cacheLimit)
	return filepath.Join(f.dir, linuxFile), f.release, nil
}

func (c *Config) buildForLinux(ctx context.Context, arch string) ([]byte, error) {
	if c.info == nil || c.info.Path == "" || c.info.Path == looseFiles {
		return nil, errors.New("the import path of this program is unknown")
	}
	if _, err := exec.LookPath("go"); err != nil {
		return nil, errors.New("there is no Go to build it with")
	}
	root, err := c.findModule(ctx, c.info.Path)
	if err != nil {
		return nil, err
	}
	b, err := c.builderAt(ctx, c.info.Path, root)
	if err != nil {
		return nil, err
	}
	defer b.close()
	c.Say("building this program for linux/%s, once for this version of it", arch)
	out := filepath.Join(b.tmp, linuxFile)
	b.env = append(b.env, "GOOS=linux", "GOARCH="+arch, "CGO_ENABLED=0")
	command := []string{"build", "-buildvcs=false", "-ldflags=-s -w", fmt.Sprint("-trimpath=", b.trimmed), "-o", out}
	if err := b.run(ctx, append(append(command, b.flags()...), c.info.Path)...); err != nil {
		return nil, err
	}
	return os.ReadFile(out)
}
