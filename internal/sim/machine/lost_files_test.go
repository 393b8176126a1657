package machine

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

// withUnsyncedFiles returns a process whose disk has an unsynced change of each kind.
func withUnsyncedFiles(t *testing.T) *Process {
	p := newProcess(t, 1)
	d := p.Machine.Disk
	for _, name := range []string{"/log", "/new", "/old", "/safe"} {
		d.WriteFile(name, []byte("abc"))
	}
	d.root.entries["log"].write([]byte("bXde"), 1)
	d.play("move new old; file tmp/born; file tmp/brief; remove tmp/brief")
	return p
}

func TestPowerLossSaysWhatItTook(t *testing.T) {
	want := []*LostFile{
		{Path: "/log", Bytes: 3, SizeBefore: 5, SizeAfter: 3},
		{Path: "/new", Undone: "removal", SizeAfter: 3},
		{Path: "/old", Undone: "replacement", SizeBefore: 3, SizeAfter: 3},
		{Path: "/tmp/born", Undone: "creation"},
	}
	if diff := cmp.Diff(want, withUnsyncedFiles(t).Machine.LosePower(false)); diff != "" {
		t.Error(diff)
	}
}

func TestOnlyTheFirstReadOfALossIsReported(t *testing.T) {
	for _, tt := range []struct {
		path  string
		opens []Flags
		want  string
	}{
		{"/log", []Flags{Read, Read}, "/log"},
		{"/log", []Flags{Write}, ""},
		{"/log", []Flags{Read | Write | Truncate, Read}, ""},
		{"/safe", []Flags{Read}, ""},
		{"/old", []Flags{Read}, "/old"},
		{"/tmp/born", []Flags{Read, Read}, "/tmp/born"},
		{"/tmp/born", []Flags{Read | Write | Create}, "/tmp/born"},
		{"/tmp/born", []Flags{Write | Create, Read}, ""},
		{"/tmp", []Flags{Read | Directory}, "/tmp/born"},
	} {
		p, got := withUnsyncedFiles(t), ""
		p.Machine.LosePower(false)
		p.world.ReadLost = func(_ *World, _ *Process, f *LostFile) { got += f.Path }
		for _, how := range tt.opens {
			if fd, _ := p.Open(Path{RootFD, tt.path}, how, 0); how&Directory != 0 {
				p.ReadDir(p.File(fd), func(string, Stat, int64) bool { return true })
			}
		}
		if got != tt.want {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}
