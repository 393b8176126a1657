package image

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path"
)

const formatAdvice = `name an OCI layout, or the output of "docker save", which may be compressed with gzip or zstd`

// Saved is an image in an archive or a layout.
type Saved struct {
	*source
	// Close closes its file.
	Close func()
}

// Open opens the file of an image, for Linux on an architecture. It reads no layer.
func (c Cache) Open(ctx context.Context, ref Ref, arch string) (*Saved, error) {
	l, stop := c.begin(ctx, ref, arch)
	defer stop()
	f, err := l.openFile()
	if err != nil {
		return nil, err
	}
	return l.openSaved(ctx, f)
}

// openSaved takes over a file, which may be compressed.
func (l *loader) openSaved(ctx context.Context, f *os.File) (*Saved, error) {
	if !isCompressed(f) {
		return l.readSaved(f, func() { _ = f.Close() })
	}
	defer f.Close()
	return l.spool(func(w io.Writer) error {
		r, err := decompress(whole(f))
		if err != nil {
			return explainEOF(err)
		}
		_, err = io.Copy(w, interruptible(ctx, r))
		return explainEOF(cmp.Or(err, r.Close()))
	})
}

func whole(f *os.File) io.Reader { return io.NewSectionReader(f, 0, math.MaxInt64) }

func isCompressed(f *os.File) bool {
	const gzip, zstd = "\x1f\x8b\x08", "\x28\xb5\x2f"
	magic := make([]byte, len(gzip))
	_, _ = f.ReadAt(magic, 0) // a directory is not compressed
	return string(magic) == gzip || string(magic) == zstd
}

// spool opens an archive that write produces. That needs a temporary file, because the manifest
// may follow the layers.
func (l *loader) spool(write func(io.Writer) error) (*Saved, error) {
	_ = os.MkdirAll(l.Dir, 0o700) // the next line reports a failure
	f, err := os.CreateTemp(l.Dir, "archive-")
	if err != nil {
		return nil, unwritable(err)
	}
	// An unlinked file leaves nothing behind after a kill. Windows can only remove a closed one.
	_ = os.Remove(f.Name())
	discard := func() { _, _ = f.Close(), os.Remove(f.Name()) }
	l.progress.start(0)
	var writeErr error // Docker would only report a broken pipe
	err = write(writeFunc(func(data []byte) (n int, _ error) {
		writeErr = l.checkSize(l.progress.done.Add(int64(len(data))))
		if writeErr == nil {
			n, writeErr = f.Write(data)
		}
		return n, writeErr
	}))
	if err != nil {
		discard()
		return nil, cmp.Or(writeErr, err)
	}
	return l.readSaved(f, discard)
}

func (l *loader) readSaved(f *os.File, release func()) (*Saved, error) {
	saved := &Saved{Close: release}
	a, err := openArchive(f)
	if err == nil {
		saved.source, err = a.image(l.arch)
	}
	if err != nil {
		release()
		return nil, err
	}
	return saved, nil
}

// archive finds a file in the output of "docker save", or in an OCI layout.
type archive func(name string) (blob, error)

// openArchive takes a directory or a tar file. It reads only the headers of the latter.
func openArchive(f *os.File) (archive, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if info.IsDir() {
		return dirArchive(f.Name()), nil
	}
	files, links, r := map[string]blob{}, map[string]string{}, io.NewSectionReader(f, 0, info.Size())
	err = eachHeader(tar.NewReader(r), func(h *tar.Header) error {
		name := path.Clean(h.Name)
		switch h.Typeflag { // a repeated layer is stored once
		case tar.TypeSymlink:
			links[name] = path.Join(path.Dir(name), h.Linkname)
		case tar.TypeLink:
			links[name] = path.Clean(h.Linkname)
		}
		at, err := r.Seek(0, io.SeekCurrent)
		files[name] = blob{h.Size, func() (io.ReadCloser, error) { return io.NopCloser(io.NewSectionReader(f, at, h.Size)), nil }}
		return err
	})
	if len(files) == 0 {
		return nil, errors.New("it is not a tar archive; " + formatAdvice)
	}
	return func(name string) (blob, error) {
		name = path.Clean(name)
		if b, ok := files[cmp.Or(links[name], name)]; ok {
			return b, nil
		}
		return blob{}, fs.ErrNotExist
	}, explainEOF(err)
}

func dirArchive(dir string) archive {
	root := os.DirFS(dir)
	return func(name string) (blob, error) {
		name = path.Clean(name)
		info, err := fs.Stat(root, name)
		if err != nil || !info.Mode().IsRegular() {
			return blob{}, cmp.Or(err, fs.ErrNotExist)
		}
		return blob{info.Size(), func() (io.ReadCloser, error) { return os.OpenInRoot(dir, name) }}, nil
	}
}

func eachHeader(r *tar.Reader, do func(*tar.Header) error) error {
	for {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = do(h)
		}
		if err != nil {
			return err
		}
	}
}

// Export writes the image as input for "docker load". It has no tags, so that loading it does not
// move those of the user.
func (s *Saved) Export(to io.Writer) error {
	w, layers := tar.NewWriter(to), []string{}
	for i, layer := range s.layers {
		layers = append(layers, fmt.Sprintf("layer-%d.tar", i+1))
		r, err := layer.open()
		if err != nil {
			return err
		}
		if err := cmp.Or(addFile(w, layers[i], layer.size, r), r.Close()); err != nil {
			return err
		}
	}
	add := func(name string, text []byte) error { return addFile(w, name, int64(len(text)), bytes.NewReader(text)) }
	manifest, err := json.Marshal([]map[string]any{{"Config": configName, "Layers": layers}})
	return cmp.Or(err, add(configName, s.rawConfig), add("manifest.json", manifest), w.Close())
}

func addFile(w *tar.Writer, name string, size int64, content io.Reader) error {
	if err := w.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: size}); err != nil {
		return err
	}
	_, err := io.Copy(w, content)
	return err
}
