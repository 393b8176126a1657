package docker

import (
	"context"
	"debug/buildinfo"
	"debug/elf"
	"errors"
	"fmt"
	"os"
	"slices"

	"peerlab.example/peerlab/internal/lib/atomicfile"
	"peerlab.example/peerlab/internal/system/gobuild"
)

// findSupervisor returns the path of a static Linux binary of peerlab for the architecture arch.
// Each container runs it as its supervisor, the first process, which starts the peer. It is the
// file named by --supervisor, or else this executable if it fits, or else a new build. Call release
// after use.
func findSupervisor(ctx context.Context, flagValue, arch string, say sayFunc) (file string, release func(), err error) {
	if flagValue != "" {
		if err := checkBinary(flagValue, arch); err != nil {
			return "", nil, usage("--supervisor %s: %w", flagValue, err)
		}
		return flagValue, func() {}, nil
	}
	if self, err := os.Executable(); err == nil && checkBinary(self, arch) == nil {
		return self, func() {}, nil
	}
	file, release, err = buildSupervisor(ctx, arch, say)
	if err != nil && ctx.Err() == nil {
		err = usage("containers need this program as a static binary for linux/%s: %w\n"+
			"pass one with --supervisor FILE, for example from the release for linux/%[1]s", arch, err)
	}
	return file, release, err
}

// buildSupervisor builds this program for Linux, unless the cache has it.
func buildSupervisor(ctx context.Context, arch string, say sayFunc) (file string, release func(), err error) {
	builder, err := gobuild.UserBuilder(say)
	if err != nil {
		return "", nil, err
	}
	own := gobuild.Own{Binary: gobuild.Self(), Note: "building this program for linux/" + arch + " (cached until it changes)"}
	built, err := builder.Again(ctx, own, gobuild.Target{OS: "linux", Arch: arch, Link: "-s -w"})
	if err != nil {
		return "", nil, err
	}
	return built.File, built.Close, nil
}

// checkBinary returns an error unless a file is a Go program that runs in every Linux image on arch.
func checkBinary(file, arch string) error {
	if _, err := os.Stat(file); err != nil {
		return atomicfile.Reason(err)
	}
	info, err := buildinfo.ReadFile(file)
	if err != nil {
		return errors.New("not a program built with Go; if it is an archive, unpack it")
	}
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	if is := settings["GOOS"] + "/" + settings["GOARCH"]; is != "linux/"+arch {
		return fmt.Errorf("built for %s, but the Docker engine needs linux/%s", is, arch)
	}
	f, err := elf.Open(file)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	if slices.ContainsFunc(f.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP }) {
		return errors.New("dynamically linked, so it may not run in the image; build it with CGO_ENABLED=0")
	}
	return nil
}
