// Command pack builds and compresses the guests that a release embeds: peerlab as WebAssembly, and
// for linux/amd64 also as a program for native machines. It runs in the directory of the module,
// and writes only to DIR. Each platform gets an overlay there, which supplies its guests:
//
//	go run ./internal/sim/guest/pack DIR linux/amd64 darwin/arm64
//	go build -tags peerlab_guest -overlay DIR/linux_amd64.json ./cmd/peerlab
package main

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/sim/goabi"
	"peerlab.example/peerlab/internal/sim/guest"
)

const program = "peerlab.example/peerlab/cmd/peerlab"

func main() {
	if len(os.Args) < 3 {
		_, _ = fmt.Fprintln(os.Stderr, "usage: pack DIR GOOS/GOARCH...")
		os.Exit(2)
	}
	if err := packAll(context.Background(), os.Args[1], os.Args[2:]); err != nil {
		_, _ = fmt.Fprintln(os.Stderr, "pack:", err)
		os.Exit(1)
	}
}

func packAll(ctx context.Context, dir string, platforms []string) error {
	if err := pack(ctx, guest.Build, filepath.Join(dir, guest.WasmFile)); err != nil {
		return err
	}
	for _, platform := range slices.Compact(slices.Sorted(slices.Values(platforms))) {
		names := []string{guest.WasmFile}
		// The native guest runs inside its host, and depends on the host's runtime.
		if platform == "linux/amd64" && goabi.Supports(runtime.Version()) {
			names = append(names, guest.NativeFile)
			if err := pack(ctx, guest.BuildNative, filepath.Join(dir, guest.NativeFile)); err != nil {
				return err
			}
		}
		if err := writeOverlay(dir, platform, names); err != nil {
			return err
		}
	}
	return nil
}

func pack(ctx context.Context, build func(context.Context, string) ([]byte, error), file string) error {
	built, err := build(ctx, program)
	if err != nil {
		return err
	}
	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression) // fails only for an invalid level
	_, err = w.Write(built)
	if err := errors.Join(err, w.Close()); err != nil {
		return err
	}
	return os.WriteFile(file, packed.Bytes(), 0o600)
}

// writeOverlay writes the overlay that adds some files of dir to package guest.
func writeOverlay(dir, platform string, names []string) error {
	packageDir, err := filepath.Abs("internal/sim/guest")
	if err != nil {
		return err
	}
	replace := map[string]string{}
	for _, name := range names {
		replace[filepath.Join(packageDir, name)] = filepath.Join(dir, name)
	}
	overlay, _ := json.Marshal(map[string]any{"Replace": replace}) // cannot fail
	return os.WriteFile(filepath.Join(dir, strings.ReplaceAll(platform, "/", "_")+".json"), overlay, 0o600)
}
