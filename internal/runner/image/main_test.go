//go:build linux

package image

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// newCache returns an empty cache on a computer without Docker.
func newCache(t *testing.T) Cache {
	noDocker := func(context.Context, io.Writer, ...string) error { return exec.ErrNotFound }
	return Cache{Dir: filepath.Join(t.TempDir(), "images"), Limit: 1e6, Say: t.Logf, docker: noDocker}
}

// tarOf packs entries of the forms "file=content", "symlink>target", "hardlink<target" and "pipe|".
func tarOf(entries ...string) string {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	types := map[byte]byte{'=': tar.TypeReg, '>': tar.TypeSymlink, '<': tar.TypeLink, '|': tar.TypeFifo}
	for _, e := range entries {
		i := strings.IndexAny(e, "=><|")
		h, content := &tar.Header{Name: e[:i], Typeflag: types[e[i]], Format: tar.FormatGNU}, e[i+1:]
		if h.Typeflag != tar.TypeReg {
			h.Linkname, content = content, ""
		}
		h.Size = int64(len(content))
		_ = w.WriteHeader(h)
		_, _ = io.WriteString(w, content)
	}
	_ = w.Close()
	return out.String()
}

func gzipped(text string) string {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, _ = io.WriteString(w, text)
	_ = w.Close()
	return out.String()
}

type object = map[string]any

func jsonOf(v any) string {
	text, _ := json.Marshal(v)
	return string(text)
}

func configOf(arch string, layers ...string) string {
	sums := phrase.Each(layers, func(layer string) string { return digestOf([]byte(layer)) })
	return jsonOf(object{"os": "linux", "architecture": arch, "rootfs": object{"type": "layers", "diff_ids": sums}})
}

// savedAs returns the output of "docker save".
func savedAs(config string, layers ...string) string {
	entries, names := []string{"config=" + config}, []string{}
	for i, layer := range layers {
		names = append(names, fmt.Sprint("./", i))
		entries = append(entries, names[i]+"="+layer)
	}
	return tarOf(append(entries, "manifest.json="+jsonOf([]object{{"Config": "config", "Layers": names}}))...)
}

func savedOf(layers ...string) string { return savedAs(configOf("amd64", layers...), layers...) }

func fileRef(t *testing.T, content string) Ref {
	return Ref{Name: "./a.tar", File: testfile.Temp(t, "a.tar", content)}
}

func load(t *testing.T, c Cache, ref Ref) *Unpacked {
	t.Helper()
	u, err := c.Load(t.Context(), ref)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(u.Close)
	return u
}

func wantError(t *testing.T, c Cache, ref Ref, want string) {
	t.Helper()
	if _, err := c.Load(t.Context(), ref); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

// wantFiles compares all but the directories of an image, in the forms of tarOf.
func wantFiles(t *testing.T, u *Unpacked, want string) {
	t.Helper()
	files, err := u.Files()
	var got []string
	for _, f := range files {
		switch name := f.Path[1:]; {
		case f.Type.IsDir():
		case f.Type.IsRegular() && f.Target == "":
			got = append(got, name+"="+testfile.Read(t, u.Root(), name))
		case f.Type.IsRegular():
			got = append(got, name+"<"+f.Target)
		case f.Target != "":
			got = append(got, name+">"+f.Target)
		default:
			got = append(got, name+"|")
		}
	}
	if err != nil || strings.Join(got, " ") != want {
		t.Errorf("got %q and error %v, want %q", got, err, want)
	}
}
