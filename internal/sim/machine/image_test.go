package machine

import (
	"io/fs"
	"slices"
	"testing"

	"peerlab.example/peerlab/internal/testkit/testfile"
)

// startInImage returns process 1 of a machine with a small image. prepare adds the files of a suite.
func startInImage(t *testing.T, seed uint64, prepare func(*Disk)) *viewer {
	root, files := t.TempDir(), NewRealFiles(nil)
	t.Cleanup(files.Close)
	testfile.Write(t, root+"/app/a", "shipped")
	image := NewImage(root, []ImageFile{
		{Path: "/app", Type: fs.ModeDir}, {Path: "/app/a", Size: 7}, {Path: "/hard", Target: "/app/a"},
		{Path: "/data", Type: fs.ModeSymlink, Target: "app"}, {Path: "/pipe", Type: fs.ModeNamedPipe},
		{Path: "/loop", Type: fs.ModeSymlink, Target: "loop"}, {Path: "/etc", Type: fs.ModeSymlink, Target: "/no/where"},
	})
	user := ContainerUser(0, []uint32{0})
	d := NewImageDisk(DefaultEpoch, image, files, user)
	if prepare != nil {
		prepare(d)
	}
	d.AddContainerFiles(nil)
	m := NewWorld(t.Context(), seed).Add(Config{Name: "alice", IP: alice, Disk: d})
	return &viewer{t: t, Process: m.Start(nil, Command{Args: []string{"viewer"}, SeesRealFiles: true, RunsAs: user})}
}

func (v *viewer) put(name, text string) {
	fd, _ := v.Open(fromRoot(name), Write|Create|Truncate, 0o644)
	v.Write(v.File(fd), []byte(text), nil)
}

func (v *viewer) wantText(name, want string) {
	v.t.Helper()
	if got := v.cat(name); got != want {
		v.t.Errorf("%s has %q, want %q", name, got, want)
	}
}

func TestHardLinksOfAnImageShareTheirFile(t *testing.T) {
	t.Parallel()
	v := startInImage(t, 1, nil)
	for _, name := range []string{"/app/a", "/hard"} {
		if f, _ := v.Find(fromRoot(name), true); f.Path() != name || f.Stat().Links != 2 {
			t.Errorf("%s has the path %s and %d links", name, f.Path(), f.Stat().Links)
		}
	}
	v.put("/hard", "new")
	v.wantText("/app/a", "new")
	v.Machine.Disk.Crash()
	v.wantText("/app/a", "shipped")
}

func TestMountsReplaceWhatIsInTheirWay(t *testing.T) {
	t.Parallel()
	for _, target := range []string{"/app", "/app/a/b/c", "/data/a", "/pipe", "/loop", "/loop/a", "/etc/a"} {
		startInImage(t, 1, func(d *Disk) {
			d.Hide(target)
			d.WriteFile(target, []byte("mounted"))
		}).wantText(target, "mounted")
	}
}

func TestProjectReplacesFilesOfAnImage(t *testing.T) {
	t.Parallel()
	project := NewTemplate([]TemplateFile{{Path: "/data/a", Size: 3, Read: func() []byte { return []byte("own") }}})
	startInImage(t, 1, func(d *Disk) { d.AddTemplate(project) }).wantText("/data/a", "own")
}

func TestOnlyBytecodeSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	const cached = "/app/__pycache__/m.pyc"
	for seed := range uint64(8) {
		v, torn := startInImage(t, seed, nil), seed > 0
		v.put("/own", "unsynced")
		v.Mkdir(fromRoot("/app/__pycache__"), 0o755)
		v.put(cached+".123", "code")
		v.Rename(fromRoot(cached+".123"), fromRoot(cached), Replace)
		v.Machine.LosePower(torn)
		v.Machine.Corrupt(seed, func(_ string, written bool) bool { return written })
		v.wantText(cached, "code")
		if !torn && v.Machine.Disk.Has("/own") {
			t.Error("bytecode has made another name durable")
		}
	}
}

func TestFullDiskDoesNotCutBytecode(t *testing.T) {
	t.Parallel()
	for seed := range uint64(8) {
		v := startInImage(t, seed, func(d *Disk) { d.SetSize(16 * blockSize) })
		v.put("/m.pyc.123", string(make([]byte, 17*blockSize)))
		v.wantText("/m.pyc.123", "")
	}
}

func TestExportHasRenamedFilesOfAnImage(t *testing.T) {
	t.Parallel()
	v := startInImage(t, 1, nil)
	v.Rename(fromRoot("/app"), fromRoot("/moved"), Replace)
	var got []string
	for f := range v.Machine.Disk.Export() {
		if f.Size == int64(len("shipped")) && f.Stored > 0 {
			got = append(got, f.Path)
		}
	}
	if !slices.Equal(got, []string{"/moved/a"}) {
		t.Errorf("got %q", got)
	}
}
