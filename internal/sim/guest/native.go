package guest

import (
	"context"
	"embed"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/sim/native/wire"
	"peerlab.example/peerlab/internal/sim/seeded"
	"peerlab.example/peerlab/internal/sim/stdlib"
	"peerlab.example/peerlab/internal/system/gobuild"
)

// This file builds Go programs for native machines, which run them on the real processor and
// simulate their system calls. The standard library gets three layers of changes: the deterministic
// runtime of package seeded, a few files that WebAssembly guests use too, and native/overlay.

// nativeOverlay has the files of the standard library that pass a program's system calls and waits
// to its simulated machine.
//
//go:embed native/overlay
var nativeOverlay embed.FS

const (
	// libraryTags are the build tags of all programs with nativeFiles: guests, and the worker.
	libraryTags = "peerlab_machines,netgo"
	// guestTags keep os/user from linking the C library, with which a guest cannot run in a slot. The
	// worker sees the real computer, where only that library may know a user.
	guestTags = "peerlab_native,osusergo," + libraryTags
	// ownTags are for builds of this program. They leave out gRPC's tracing, which is large.
	ownTags = "grpcnotrace"
)

// NativeTarget returns the build target for native machines. flags are added to those of the go
// command. All packages use their code for Linux, so none needs changes as for WebAssembly.
func NativeTarget(flags ...string) gobuild.Target {
	return gobuild.Target{
		Tags: guestTags, Link: nativeLink + " " + seeded.GuestLink,
		OwnRuntime: true, ChooseGo: chooseNativeGo, Compile: compileNative,
		// -trimpath: the places where goroutines stall are identified by import paths.
		// -buildmode=exe: the seccomp filter recognizes the program's code by its low addresses.
		Flags: append([]string{"-trimpath", "-buildvcs=false", "-buildmode=exe"}, flags...),
	}
}

// sharedOverlayFiles lists the files of the WebAssembly overlay that native guests use too.
var sharedOverlayFiles = []string{machineInterfaces, machineSignals, "time/machine_zones.go"}

// foreignDirective matches the build constraints and go:wasmimport lines in the files that come
// from package seeded or from the WebAssembly overlay. A native build must remove them.
var foreignDirective = regexp.MustCompile(`(?m)^//go:(build (peerlab_seeded|wasip1)|wasmimport .*\n//go:noescape)$`)

// nativeFiles returns the changed files of the standard library, by their paths.
func nativeFiles(j *gobuild.Job) (map[string][]byte, error) {
	files, err := seeded.Files(j)
	if err != nil {
		return nil, err
	}
	for _, name := range sharedOverlayFiles {
		files[name], _ = overlays.ReadFile("overlay/" + name) // it is embedded
	}
	for name, text := range files {
		if slices.Contains(sharedOverlayFiles, name) || strings.Contains(name, "/seeded_") {
			files[name] = foreignDirective.ReplaceAll(text, nil)
		}
	}
	files["runtime/native_wire.go"] = []byte(strings.Replace(wire.Source, "package wire", "package runtime", 1))
	own, _ := fs.Sub(nativeOverlay, "native")
	all := slices.Concat(sharedEdits("net/interface_linux.go"), nativeEdits)
	files, err = stdlib.Overlay{Base: files, Files: own, Edits: all}.Apply(j.Root)
	if err != nil {
		return nil, unknownGo(j.Root, strings.Split(err.Error(), "\n")...)
	}
	return files, nil
}

// compileNative builds a job with the changed standard library.
func compileNative(ctx context.Context, j *gobuild.Job) error {
	files, err := nativeFiles(j)
	if err != nil {
		return err
	}
	if err := stdlib.LinkRoot(j, j.Tmp); err != nil {
		return err
	}
	if err := stdlib.Build(ctx, j, files, nil); err != nil {
		return err
	}
	return convertToFixedAddresses(j.Output())
}
