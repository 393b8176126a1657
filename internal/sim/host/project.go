package host

import (
	"archive/zip"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/machine"
)

// archive is the open archive of a sim.ProjectPath. The garbage collector closes its file, because
// checkpoints and replays may read it after their run.
type archive struct {
	template *machine.Template
	err      error // of the first read that has failed
}

// openArchives returns the archives of a project by their files. It keeps them for the next task.
func (h *Host) openArchives(project []sim.ProjectPath) (_ map[string]*archive, err error) {
	open := map[string]*archive{}
	for _, p := range project {
		a := cmp.Or(open[p.Archive], h.archives[p.Archive])
		if a == nil {
			if a, err = openArchive(p.Archive); err != nil {
				return nil, fmt.Errorf("read the copy of %s: %w", p.From, err)
			}
		}
		open[p.Archive] = a
	}
	h.archives = open
	return open, nil
}

func openArchive(file string) (*archive, error) {
	r, err := zip.OpenReader(file)
	if err != nil {
		return nil, err
	}
	a, files := &archive{}, make([]machine.TemplateFile, len(r.File))
	for i, f := range r.File {
		files[i] = machine.TemplateFile{
			Path: sim.MachinePath(f.Name), Mode: f.Mode(), Size: f.FileInfo().Size(), Sum: f.CRC32,
			Read: func() []byte { return a.read(f) },
		}
	}
	a.template = machine.NewTemplate(files)
	return a, nil
}

func (a *archive) read(f *zip.File) []byte {
	data := make([]byte, f.UncompressedSize64)
	r, err := f.OpenRaw() // nothing is compressed
	if err == nil {
		_, err = io.ReadFull(r, data)
	}
	if err != nil && a.err == nil {
		a.err = fmt.Errorf("read the copy of %s: %w", f.Name, err)
	}
	return data
}

// archiveError returns an error if a machine has not got the content of a file.
func (l *simulatedLab) archiveError() (err error) {
	for _, a := range l.archives {
		err = cmp.Or(err, a.err)
	}
	return err
}

// noteUsed records a checksum. A mounted file is named PEER:PATH, because peers often mount
// different files at one path.
func (l *simulatedLab) noteUsed(by *machine.Process, f machine.TemplateFile) {
	name, peer := f.Path, by.Machine.Name
	mounts := func(p sim.ProjectPath) bool { return p.IsMount() && p.IsFor(peer) && p.Original(f.Path) != "" }
	if slices.ContainsFunc(l.project, mounts) {
		if isSecretFile(f, l.header.Masked) {
			return // its checksum would let a reader guess it
		}
		name = peer + ":" + name
	}
	l.used[name] = f.Sum
}

// isSecretFile reports whether a file has only a masked value, or is where Compose puts secrets.
func isSecretFile(f machine.TemplateFile, masked map[string]string) bool {
	const maxGuessable = 128 // bytes
	return strings.HasPrefix(f.Path, "/run/secrets/") || f.Size <= maxGuessable && masked[strings.TrimSpace(string(f.Read()))] != ""
}

// realSums returns the checksums of the real files that programs have used. The rest of a project
// is left out, so that a new log file does not invalidate the commands that a run has printed.
func (l *simulatedLab) realSums() map[string]string {
	sums := map[string]string{}
	if l.unmodified != nil {
		sums = l.unmodified.files.Sums()
	}
	for at, sum := range l.used {
		sums[at] = fmt.Sprintf("%08x", sum)
	}
	return sums
}
