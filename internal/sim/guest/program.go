package guest

import (
	"context"
	"fmt"
	"path/filepath"
)

// Program builds a program that a suite in the folder near names, for machines. See SourceNear. Call
// Close after the last run.
func Program(ctx context.Context, c Config, name, near string) (*Guest, error) {
	s, err := SourceNear(ctx, name, near)
	if err != nil {
		return nil, err
	}
	label := fmt.Sprint(s)
	earlier := c.labeled(label, guestFile)
	if earlier == "" {
		c.Say("building %s for the simulation, from the source in %s", name, s.Dir)
	}
	wasm, err := c.buildSource(ctx, s, earlier)
	if err != nil {
		return nil, fmt.Errorf("build %s for the simulation: %w", name, err)
	}
	g, err := c.guest(ctx, identity(wasm), func() ([]byte, error) { return wasm, nil })
	if err != nil {
		return nil, err
	}
	g.folders[0].label(label)
	if err := c.announce(ctx, g, "compiling "+name+" for the simulation, once for this version of it"); err != nil {
		g.Close()
		return nil, err
	}
	return g, nil
}

// BuildNear is like Program, but returns the module itself, and does not compile or cache it.
func BuildNear(ctx context.Context, file string) ([]byte, error) {
	return new(Config).buildNear(ctx, file)
}

func (c *Config) buildNear(ctx context.Context, file string) ([]byte, error) {
	s, err := SourceNear(ctx, file, ".")
	if err != nil {
		return nil, err
	}
	wasm, err := c.buildSource(ctx, s, "")
	if err != nil {
		return nil, fmt.Errorf("build %s for the simulation: %w", file, err)
	}
	return wasm, nil
}

// buildSource builds a program for machines. earlier is the file of an earlier build, or "".
func (c *Config) buildSource(ctx context.Context, s Source, earlier string) ([]byte, error) {
	t, err := findToolchain(ctx, s.Dir)
	if err != nil {
		return nil, err
	}
	defer t.close()
	t.cache = c.Cache
	reuse(earlier, filepath.Join(t.tmp, guestFile))
	flags := []string{"-buildvcs=false"} // a commit does not change the program
	if s.Tags != "" {
		flags = append(flags, "-tags="+s.Tags)
	}
	return t.build(ctx, s.Package, false, flags...)
}
