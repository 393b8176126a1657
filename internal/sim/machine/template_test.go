package machine

import (
	"io/fs"
	"slices"
	"testing"
	"time"
)

// projectTemplate returns a template, and the list of the files that disks have read from it.
func projectTemplate() (*Template, *[]string) {
	var read []string
	file := func(path, text string, mode fs.FileMode) TemplateFile {
		return TemplateFile{Path: path, Mode: mode, Size: int64(len(text)), Read: func() []byte {
			read = append(read, path)
			return []byte(text)
		}}
	}
	return NewTemplate([]TemplateFile{
		file("/app/main", "main", 0o600), file("/app/lib/deep/a", "a", 0o644), file("/app/bin/a", "../lib/deep/a", fs.ModeSymlink),
	}), &read
}

func startWith(t *testing.T, template *Template) *viewer {
	m := NewWorld(t.Context(), 1).Add(Config{Name: "alice", IP: alice})
	m.Disk.AddTemplate(template)
	return &viewer{t: t, Process: m.Start(nil, Command{Args: []string{"viewer"}})}
}

func TestTemplateIsReadOnceAndOnlyWhereUsed(t *testing.T) {
	t.Parallel()
	template, read := projectTemplate()
	for range 2 {
		v := startWith(t, template)
		v.Machine.Tear()
		before := v.File(RootFD).FileSystem()
		if got := v.ls("/app/lib/deep"); len(got) != 1 || v.cat("/app/main") != "main" {
			t.Errorf("got the names %q, and the text %q", got, v.cat("/app/main"))
		}
		if after := v.File(RootFD).FileSystem(); after != before {
			t.Errorf("unpacking has changed the free space from %v to %v", before, after)
		}
	}
	if !slices.Equal(*read, []string{"/app/main"}) {
		t.Errorf("read %q", *read)
	}
}

func TestTemplateFilesAreDurableAndPrivate(t *testing.T) {
	t.Parallel()
	template, _ := projectTemplate()
	v := startWith(t, template)
	if errno := v.Remove(fromRoot("/app/lib"), true); errno != ENOTEMPTY {
		t.Errorf("rmdir: got %v", errno)
	}
	v.Open(fromRoot("/app/main"), Write|Truncate, 0)
	v.Rename(fromRoot("/app/lib"), fromRoot("/moved"), Replace)
	if got := v.cat("/app/main") + v.cat("/app/bin/a") + v.cat("/moved/deep/a"); got != "a" {
		t.Errorf("after the changes: got %q", got)
	}
	if got := startWith(t, template).cat("/app/main"); got != "main" {
		t.Errorf("on another disk: got %q", got)
	}
	v.Machine.Disk.Crash()
	if got := v.cat("/app/main") + v.cat("/app/bin/a"); got != "maina" {
		t.Errorf("after a power loss: got %q", got)
	}
}

func TestTemplateFilesAreCorruptedOnlyByName(t *testing.T) {
	t.Parallel()
	template, _ := projectTemplate()
	v := startWith(t, template)
	v.cat("/app/main")
	if d := v.Machine.Corrupt(1, func(_ string, written bool) bool { return written }); d != nil {
		t.Errorf("got %v", d)
	}
	v.Machine.Corrupt(1, func(path string, _ bool) bool { return path == "/app/lib/deep/a" })
	if v.cat("/app/lib/deep/a") == "a" {
		t.Error("the named file is intact")
	}
}

func TestTemplateDirectoriesShowMountedFiles(t *testing.T) {
	t.Parallel()
	v := newViewer(t)
	d := v.Machine.Disk
	d.AddTemplate(NewTemplate([]TemplateFile{{Path: "/app/lib/own"}}))
	d.mount(v.files, Mount{Path: "/app", From: v.dir})
	if got := v.ls("/app/lib"); !slices.Equal(got, []string{"own", "public"}) {
		t.Errorf("got %q", got)
	}
}

func TestForkUnpacksAndWritesBackOnItsOwn(t *testing.T) {
	t.Parallel()
	const file = "/app/lib/deep/a"
	template, _ := projectTemplate()
	w := NewWorld(t.Context(), 1)
	w.Add(Config{IP: alice}).Disk.AddTemplate(template)
	fork := w.Fork()
	d := fork.Machine(alice).Disk
	d.find(d.root, file, true).node.write([]byte("b"), 0)
	for want, world := range map[string]*World{"a": w, "b": fork} {
		world.Run(time.Minute)
		disk := world.Machine(alice).Disk
		disk.Crash()
		if got := string(disk.readFile(file)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
