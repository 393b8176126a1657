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

// nativeOverlay connects the runtime of package seeded to package native.
//
//go:embed native/overlay
var nativeOverlay embed.FS

// NativeTarget returns the target for programs that run on native machines, with more flags of the go
// command. They use Linux's code in all packages, so nothing is ported.
func NativeTarget(flags ...string) gobuild.Target {
	return gobuild.Target{
		Tags: "peerlab_native,netgo,osusergo", Link: nativeLink, OwnRuntime: true, Compile: compileNative,
		// The sites of stalls need import paths, and the filter of system calls needs low addresses.
		Flags: append([]string{"-trimpath", "-buildvcs=false", "-buildmode=exe"}, flags...),
	}
}

// sharedOverlayFiles has the files of the overlay for WebAssembly that native guests use too, by their new names.
var sharedOverlayFiles = map[string]string{
	interfaces: "net/interface_stub.go", signals: signals, "time/machine_zones.go": "time/machine_zones.go",
}

// foreignDirective matches the lines that tie a file to one of the other two overlays.
var foreignDirective = regexp.MustCompile(`(?m)^//go:(build (peerlab_seeded|(js \|\| )?wasip1)|wasmimport .*\n//go:noescape)$`)

func compileNative(ctx context.Context, j *gobuild.Job) error {
	files, err := seeded.Files(j)
	if err != nil {
		return err
	}
	for name, from := range sharedOverlayFiles {
		files[name], _ = overlays.ReadFile("overlay/" + from) // it is embedded
	}
	for name, text := range files {
		if sharedOverlayFiles[name] != "" || strings.Contains(name, "/seeded_") {
			files[name] = foreignDirective.ReplaceAll(text, nil)
		}
	}
	files["runtime/native_wire.go"] = []byte(strings.Replace(wire.Source, "package wire", "package runtime", 1))
	own, _ := fs.Sub(nativeOverlay, "native")
	files, err = stdlib.Overlay{Base: files, Files: own, Edits: slices.Concat(machineEdits, nativeEdits)}.Apply(j.Root)
	if err != nil {
		return unknownGo(j.Root, strings.Split(err.Error(), "\n")...)
	}
	if err := stdlib.LinkRoot(j, j.Tmp); err != nil {
		return err
	}
	if err := stdlib.Build(ctx, j, files, nil); err != nil {
		return err
	}
	return convertToFixedAddresses(j.Output())
}
