package machine

import (
	"encoding/binary"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/testkit/need"
)

// viewer is a process that never runs. It sees a real directory at /opt/app.
type viewer struct {
	*Process
	t      *testing.T
	dir    string
	files  *RealFiles
	missed []string
}

func newViewer(t *testing.T, more ...Mount) *viewer {
	need.Unix(t, "permissions and symbolic links")
	v := &viewer{t: t, dir: t.TempDir()}
	v.write("lib/public", "shown", 0o664)
	v.write("lib/token", "secret", 0o600)
	v.write("__pycache__/m.pyc", "", 0o644)
	v.write("private/key", "secret", 0o644)
	v.must(os.Chmod(filepath.Join(v.dir, "private"), 0o700))
	v.must(os.Symlink("lib/public", filepath.Join(v.dir, "link")))
	v.must(os.Symlink(filepath.Join(v.dir, "lib", "public"), filepath.Join(v.dir, "outside")))
	for i, m := range more {
		more[i].From = filepath.Join(v.dir, m.From)
	}
	v.files = NewRealFiles(append(more, Mount{Path: "/opt/app", From: v.dir}))
	t.Cleanup(v.files.Close)
	w := NewWorld(t.Context(), 1)
	w.Missed = func(_ *World, _ *Process, path string) { v.missed = append(v.missed, path) }
	m := w.Add(Config{Name: "alice", IP: alice})
	m.Disk.WriteFile("/copied/lib/conf", []byte("simulated"))
	m.Disk.Mount(v.files)
	v.Process = m.Start(nil, Command{Args: []string{"viewer"}, SeesRealFiles: true})
	return v
}

func (v *viewer) must(err error) {
	v.t.Helper()
	if err != nil {
		v.t.Fatal(err)
	}
}

func (v *viewer) write(name, text string, mode fs.FileMode) {
	file := filepath.Join(v.dir, name)
	v.must(os.MkdirAll(filepath.Dir(file), 0o755))
	v.must(os.Chmod(filepath.Dir(file), 0o755))
	v.must(os.WriteFile(file, []byte(text), mode))
	v.must(os.Chmod(file, mode))
}

func fromRoot(name string) Path { return Path{RootFD, name} }

// cat returns the content of a file, or "" if it cannot be opened.
func (v *viewer) cat(name string) string {
	fd, errno := v.Open(fromRoot(name), Read, 0)
	if errno != 0 {
		return ""
	}
	b := make([]byte, 100)
	n, _ := v.Read(v.File(fd), b, nil)
	return string(b[:n])
}

func (v *viewer) ls(name string) (names []string) {
	fd, _ := v.Open(fromRoot(name), Read, 0)
	v.ReadDir(v.File(fd), func(name string, _ Stat, _ int64) bool { names = append(names, name); return true })
	return slices.Sorted(slices.Values(names[2:]))
}

func TestRealFilesAreVisibleIfPublicOrNamed(t *testing.T) {
	v := newViewer(t, Mount{Path: "/named", From: "lib/token"}, Mount{Path: "/copied", From: "."})
	v.Machine.Disk.Crash()
	for name, want := range map[string]string{
		"/opt/app/lib/public": "shown", "/opt/app/lib/../link": "shown", "/named": "secret", "/etc/group": etcFiles["group"],
		"/copied/lib/public": "shown", "/copied/lib/conf": "simulated",
		"/opt/app/lib/token": "", "/opt/app/private/key": "", "/opt/app/outside": "",
	} {
		if got := v.cat(name); got != want {
			t.Errorf("%s has %q, want %q", name, got, want)
		}
	}
	if diff := cmp.Diff([]string{"lib", "link", "outside"}, v.ls("/opt/app")); diff != "" {
		t.Error(diff)
	}
	want := []string{"/opt/app/lib/token", "/opt/app/private/key", filepath.Join(v.dir, "lib", "public")}
	if diff := cmp.Diff(slices.Sorted(slices.Values(want)), slices.Sorted(slices.Values(v.missed))); diff != "" {
		t.Error("missed files:", diff)
	}
	if v.SeesRealFiles = false; v.cat("/named")+v.cat("/etc/group")+v.cat("/copied/lib/public") != "" || len(v.ls("/opt")) > 0 {
		t.Error("a process without SeesRealFiles sees them")
	}
}

func TestFewRealFilesStayOpen(t *testing.T) {
	const files = 100
	v := newViewer(t)
	for i := range files {
		v.write(fmt.Sprint(i), fmt.Sprint(i), 0o644)
	}
	for i := range 2 * files {
		name := fmt.Sprint(i % files)
		if got := v.cat("/opt/app/" + name); got != name || len(v.files.open) >= files {
			t.Fatalf("%s has %q, with %d open files", name, got, len(v.files.open))
		}
	}
}

func TestRealFilesAreReadOnly(t *testing.T) {
	v := newViewer(t)
	public, _ := v.Find(fromRoot("/opt/app/lib/public"), true)
	open := func(name string, how Flags) Errno { _, errno := v.Open(fromRoot(name), how, 0o644); return errno }
	for what, errno := range map[string]Errno{
		"write":    open("/opt/app/lib/public", Write),
		"truncate": open("/opt/app/lib/public", Read|Truncate),
		"create":   open("/opt/app/new", Write|Create),
		"mkdir":    v.Mkdir(fromRoot("/opt/app/new"), 0o755),
		"chmod":    v.Chmod(public, 0),
		"link":     v.Link(public, fromRoot("/tmp/linked")),
		"remove":   v.Remove(fromRoot("/opt/app"), true),
		"rename":   v.Rename(fromRoot("/opt/app"), fromRoot("/tmp/moved"), Replace),
		"replace":  v.Rename(fromRoot("/etc/passwd"), fromRoot("/etc/group"), Replace),
	} {
		if errno == 0 {
			t.Errorf("%s succeeds", what)
		}
	}
}

func TestRealFilesAreTheSameInEachCheckout(t *testing.T) {
	const source, bytecode = "lib/python3/m.py", "lib/python3/__pycache__/m.cpython-311.pyc"
	look := func(modified time.Time) []any {
		v := newViewer(t)
		v.write(source, "", 0o644)
		v.must(os.Chtimes(filepath.Join(v.dir, source), modified, modified))
		v.write(bytecode, string(binary.LittleEndian.AppendUint32(make([]byte, 8), uint32(modified.Unix()))), 0o644)
		f, _ := v.Find(fromRoot("/opt/app/"+source), true)
		header := v.cat("/opt/app/" + bytecode)
		if got, want := int64(binary.LittleEndian.Uint32([]byte(header[8:]))), f.Stat().Modified/1e9; got != want {
			t.Errorf("Python's bytecode is for the time %d, but its source has %d", got, want)
		}
		return []any{f.Stat(), header, v.files.Sums()}
	}
	if diff := cmp.Diff(look(time.Unix(1e9, 0)), look(time.Unix(2e9, 0))); diff != "" {
		t.Error(diff)
	}
}

func TestSumsCoverTheRealFilesThatWereUsed(t *testing.T) {
	v := newViewer(t)
	v.cat("/opt/app/link")
	v.ls("/opt/app/lib")
	sums := v.files.Sums()
	v.write("unread", "", 0o644)
	if got := v.files.Changed(sums); len(got) > 0 {
		t.Errorf("%q have changed, want none", got)
	}
	v.write("lib/public", "changed", 0o644)
	v.write("lib/new", "", 0o644)
	v.must(os.Remove(filepath.Join(v.dir, "link")))
	if diff := cmp.Diff([]string{"/opt/app/lib", "/opt/app/lib/public", "/opt/app/link"}, v.files.Changed(sums)); diff != "" {
		t.Error(diff)
	}
}
