package guest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// Program builds a program that a suite names for a machine, and returns the path of the result. file is
// the program, its only source file, or the folder of its package. It must be written in Go.
func Program(ctx context.Context, c Config, file string) (string, error) {
	wasm, err := c.buildNear(ctx, file)
	if err != nil {
		return "", err
	}
	g, err := c.guest(ctx, wasm, func() ([]byte, error) { return wasm, nil })
	if err != nil {
		return "", err
	}
	return g.File, nil
}

// BuildNear is like Program, but returns the module itself, and does not compile or cache it.
func BuildNear(ctx context.Context, file string) ([]byte, error) {
	return new(Config).buildNear(ctx, file)
}

func (c *Config) buildNear(ctx context.Context, file string) (wasm []byte, err error) {
	dir, source, err := SourceNear(file)
	if err != nil {
		return nil, err
	}
	t, err := findToolchain(ctx, dir)
	if err == nil {
		defer t.close()
		t.cache = c.Cache
		wasm, err = t.build(ctx, source, false)
	}
	if err != nil {
		return nil, fmt.Errorf("build %s for the simulation: %w", file, err)
	}
	return wasm, nil
}

// SourceNear returns the folder in which to build a program, and the argument for "go build".
func SourceNear(file string) (dir, source string, err error) {
	file, err = filepath.Abs(file)
	if err != nil {
		return "", "", err
	}
	if info, err := os.Stat(file); err == nil && info.IsDir() {
		return file, ".", nil
	}
	dir = filepath.Dir(file)
	for _, name := range []string{file, file + ".go"} {
		if _, err := os.Stat(name); err == nil && strings.HasSuffix(name, ".go") {
			return dir, filepath.Base(name), nil
		}
	}
	if all, _ := filepath.Glob(filepath.Join(dir, "*.go")); len(all) > 0 && filepath.Ext(file) == "" { // fails only for a wrong pattern
		return dir, ".", nil
	}
	return "", "", errors.New("the simulation needs the source of " + file + " in Go, next to it; for other languages, use --runner process")
}
