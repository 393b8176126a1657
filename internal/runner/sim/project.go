package sim

import (
	"archive/zip"
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"sync"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// archives packs each path of the "files" and "mount" lines once, into a temporary file. So a further
// seed does not read the project again, and an edit during a search does not change its runs.
type archives struct {
	mu sync.Mutex
	// Both maps are guarded by mu. Their keys are suite.ProjectPath.Version.
	entries map[string][]suite.Entry
	files   map[string]string
}

// add returns the project of a suite, for a later call of pack.
func (a *archives) add(of *suite.Suite) (project []sim.ProjectPath) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.entries == nil {
		a.entries, a.files = map[string][]suite.Entry{}, map[string]string{}
	}
	for _, p := range slices.Concat(of.Project, of.Mounted) {
		a.entries[p.Version] = p.Entries
		project = append(project, sim.ProjectPath{Name: p.Name, From: p.From, Version: p.Version, Peers: p.Peers})
	}
	return project
}

// pack returns a copy of a project in which each path has its archive.
func (a *archives) pack(ctx context.Context, project []sim.ProjectPath) (_ []sim.ProjectPath, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	project = slices.Clone(project)
	for i, p := range project {
		if a.files[p.Version] == "" {
			if a.files[p.Version], err = writeArchive(ctx, a.entries[p.Version]); err != nil {
				return nil, fmt.Errorf("copy %s: %w", p.From, err)
			}
		}
		project[i].Archive = a.files[p.Version]
	}
	return project, nil
}

// remove deletes the temporary files.
func (a *archives) remove() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, file := range a.files {
		_ = os.Remove(file) // it only takes space
	}
	clear(a.files)
}

func writeArchive(ctx context.Context, entries []suite.Entry) (file string, err error) {
	out, err := os.CreateTemp("", "peerlab-files-*.zip")
	if err != nil {
		return "", err
	}
	w, buffer := zip.NewWriter(out), make([]byte, 64<<10)
	for i := 0; i < len(entries) && err == nil; i++ {
		err = cmp.Or(context.Cause(ctx), writeEntry(w, entries[i], buffer))
	}
	if err := cmp.Or(err, w.Close(), out.Close()); err != nil {
		_ = os.Remove(out.Name()) // it only takes space
		return "", err
	}
	return out.Name(), nil
}

func writeEntry(w *zip.Writer, e suite.Entry, buffer []byte) error {
	header := &zip.FileHeader{Name: e.Name, Method: zip.Store}
	header.SetMode(e.Mode)
	out, err := w.CreateHeader(header)
	if err != nil {
		return err
	}
	if !e.Mode.IsRegular() {
		_, err := io.WriteString(out, e.Link)
		return err
	}
	in, err := os.Open(e.From)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }()
	_, err = io.CopyBuffer(out, struct{ io.Reader }{in}, buffer) // File.WriteTo would allocate a buffer for each file
	return err
}

// projectHas reports whether the original of a file has this checksum. name is a path on machines,
// or PEER:PATH for a mounted file.
func projectHas(project []sim.ProjectPath, name, sum string) bool {
	peer, at, isMounted := strings.Cut(name, ":")
	if path.IsAbs(name) {
		at, isMounted = name, false
	}
	return slices.ContainsFunc(project, func(p sim.ProjectPath) bool {
		if isMounted && !p.IsFor(peer) {
			return false
		}
		data, err := os.ReadFile(p.Original(at))
		return err == nil && fmt.Sprintf("%08x", crc32.ChecksumIEEE(data)) == sum
	})
}

// scriptCopies returns the path of each peer's copy of a script, for the peers that have one.
func scriptCopies(of *suite.Suite, program string) map[string]string {
	copies := map[string]string{}
	for _, peer := range of.Peers {
		if name := of.ScriptCopy(peer, program); name != "" {
			copies[peer] = path.Join(sim.DataDir, name)
		}
	}
	return copies
}
