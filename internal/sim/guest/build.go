package guest

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"
)

// Build builds the guest of the program with this import path, using the installed Go toolchain.
// The working folder must be inside the program's module.
func Build(ctx context.Context, program string) (wasm []byte, err error) {
	c := Config{info: buildInfo(), Say: func(string, ...any) {}}
	return c.build(ctx, program)
}

// build builds a program, or the tests of its package. When it has found the toolchain and the
// source, it tells the user that the next part is slow.
func (c *Config) build(ctx context.Context, program string) (wasm []byte, err error) {
	b, err := c.builder(ctx, program)
	if err != nil {
		return nil, err
	}
	defer b.close()
	c.Say("building the guest of the simulation, once for this version of the program; this takes up to a minute")
	b.tags += ",grpcnotrace" // so that the linker can leave out a fifth of the guest
	b.cache, b.wayOut = c.Cache, applicationsWayOut
	wasm, err = b.build(ctx, program, c.Tests, b.flags()...)
	if err != nil && c.Tests {
		err = fmt.Errorf("%w\nall tests of this package must build for GOOS=wasip1; move those that cannot to another package", err)
	}
	if err != nil {
		return nil, fmt.Errorf("build the guest of the simulation: %w", err)
	}
	return wasm, nil
}

// builder builds programs from the same source as this one.
type builder struct {
	*toolchain
	source
	mod string // a copy of the go.mod file
}

// builder finds the toolchain and the source. Call close after use.
func (c *Config) builder(ctx context.Context, program string) (*builder, error) {
	if program == "" || program == looseFiles {
		return nil, errors.New("the guest of the simulation cannot be built: the import path of this program is unknown; build the program by its import path, not from files")
	}
	root, err := c.moduleRoot(ctx, program)
	if err != nil {
		return nil, err
	}
	b, err := c.builderAt(ctx, program, root)
	if err != nil {
		return nil, fmt.Errorf("build the guest of the simulation: %w", err)
	}
	return b, nil
}

// builderAt is like builder for the module at root.
func (c *Config) builderAt(ctx context.Context, program, root string) (b *builder, err error) {
	// The go command must ignore a vendor folder, which does not match the changed go.mod file.
	t, err := findToolchain(ctx, root, "GOWORK=off", "GOFLAGS=-mod=readonly")
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			t.close()
		}
	}()
	b = &builder{toolchain: t}
	if b.mod, err = copyMod(root, t.tmp); err != nil {
		return nil, err
	}
	if b.source, err = sourceOf(ctx, c.info, program, root); err != nil {
		return nil, err
	}
	return b, t.run(ctx, slices.Concat([]string{"mod", "edit", "-fmt"}, b.replace, []string{b.mod})...)
}

// flags returns the flags that make the go command use the source.
func (b *builder) flags() []string {
	if b.vendored {
		return []string{"-tags=" + b.tags, "-mod=vendor"}
	}
	return []string{"-tags=" + b.tags, "-mod=mod", "-modfile=" + b.mod}
}

// moduleRoot returns the folder of a module in which a program can be built.
func (c *Config) moduleRoot(ctx context.Context, program string) (string, error) {
	const (
		without = "this program was built without the guest of its simulation"
		others  = "use a program built with `task build`, or simulate without the guest: --fast"
	)
	if _, err := exec.LookPath("go"); err != nil {
		return "", fmt.Errorf("%s, and there is no Go to build it with: %w; install Go, %s", without, err, others)
	}
	root, err := c.findModule(ctx, program)
	if err != nil {
		return "", fmt.Errorf("%s, and building the guest needs the source: %w; or %s", without, err, others)
	}
	return root, nil
}

// findModule is like moduleRoot, but its error does not speak of the simulation.
func (c *Config) findModule(ctx context.Context, program string) (string, error) {
	b := &binary{file: c.executable, program: program}
	if describes(c.info, program) {
		b.info = c.info
	}
	if root := b.module(ctx, ".", filepath.Dir(c.executable)); root != "" {
		return root, nil
	}
	return "", b.notFound("after a build with -trimpath, or if the source has moved, " +
		"the working folder must be in the module of " + program)
}

func goCommand(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "go", args...) //nolint:gosec // the toolchain of the user, with arguments of ours
	cmd.WaitDelay = time.Second
	return cmd
}

// copyMod copies the go.mod file of the module at root into dir, and returns the path of the copy.
func copyMod(root, dir string) (string, error) {
	mod, err := os.ReadFile(filepath.Join(root, "go.mod"))
	if err != nil {
		return "", err
	}
	sums, err := os.ReadFile(filepath.Join(root, "go.sum"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // a module without dependencies has no go.sum
		return "", err
	}
	path := filepath.Join(dir, "guest.mod")
	return path, errors.Join(os.WriteFile(path, mod, 0o600), os.WriteFile(filepath.Join(dir, "guest.sum"), sums, 0o600))
}
