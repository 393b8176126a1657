//go:build unix

package suite

import (
	"errors"
	"os"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

func parseProject(dir, header string) (*Suite, error) {
	opt := Options{Table: table(), Read: os.ReadFile, Outputs: []string{"", dir + "/report"}}
	return Parse(dir+"/x.lab", []byte("peers alice bob\n"+header), opt)
}

func TestProjectFiles(t *testing.T) {
	t.Parallel()
	dir := dirWith(t, "alice.conf bob.conf lib/a.py lib/__pycache__/a.pyc bin/run .git/HEAD report/run.json x.seed-1.lab")
	if err := errors.Join(os.Symlink(dir+"/lib", dir+"/bin/lib"), os.Symlink("nowhere", dir+"/broken")); err != nil {
		t.Fatal(err)
	}
	const all = "alice.conf bin bin/lib../lib bin/run bob.conf lib lib/a.py"
	for header, want := range map[string]string{
		"files .":                   all,
		"files . bin":               all,
		"files bin":                 "bin bin/lib bin/lib/a.py bin/run",
		"files ./lib/a.py .git/":    "lib/a.py .git .git/HEAD",
		"files $SELF.conf":          "alice.conf",
		"for bob\nfiles .\nend":     "",
		"for alice\nfiles lib\nend": "lib lib/a.py",
	} {
		s, err := parseProject(dir, header)
		if err != nil {
			t.Fatal(err)
		}
		names := phrase.Each(s.CopiesOf("alice"), func(e Entry) string { return e.Name + e.Link })
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%q: got %q, want %q", header, got, want)
		}
	}
}

func TestProjectOmitsImages(t *testing.T) {
	t.Parallel()
	dir := dirWith(t, "a.tar other.tar sub/layout/index.json")
	testfile.Write(t, dir+"/sub/bob.lab", "for bob\nimage ./layout\nend\n")
	s, err := parseProject(dir, "files .\nfor alice\nimage ./a.tar\nend\ninclude sub/bob.lab")
	if err != nil {
		t.Fatal(err)
	}
	names := phrase.Each(s.CopiesOf("alice"), func(e Entry) string { return e.Name })
	if got, want := strings.Join(names, " "), "other.tar sub sub/bob.lab"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestArgumentsReferToTheProjectsCopy(t *testing.T) {
	t.Parallel()
	const line = "python3 main.py --conf=./a.conf"
	dir := dirWith(t, "main.py a.conf binary")
	s, err := parseProject(dir, "program "+line+"\nfiles .")
	if err != nil {
		t.Fatal(err)
	}
	if got := s.Program.Start.String(); got != line {
		t.Errorf("got %q", got)
	}
	for program, want := range map[string]string{dir + "/main.py": "main.py", dir + "/binary": "", "main.py": ""} {
		if got := s.ScriptCopy("alice", program); got != want {
			t.Errorf("%s: got %q, want %q", program, got, want)
		}
	}
}

func TestOldDataInTheProjectGetsANote(t *testing.T) {
	t.Parallel()
	s, err := parseProject(dirWith(t, "data/dump.rdb a.conf"), "files .\nprogram server ./a.conf --dir ./data")
	if err != nil {
		t.Fatal(err)
	}
	if len(s.Notes) != 1 || !strings.Contains(s.Notes[0], "start with a copy of ./data;") {
		t.Errorf("got %q", s.Notes)
	}
}

func TestFilesOrPeer(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]string{
		"files list":             "files: command()",
		"files put a.txt":        "files: command()",
		"files .\nzoe init":      "zoe: command()",
		"files a.conf\nzoe init": "zoe: command()",
		"files lib/\nzoe init":   "zoe: command()",
	} {
		s, err := Parse("a.lab", []byte("program ./service $COORDINATOR\n"+src), Options{Table: table(), SkipProject: true})
		if err != nil {
			t.Errorf("%q: %v", src, err)
		} else if got := shape(s); got != want {
			t.Errorf("%q: got %q, want %q", src, got, want)
		}
	}
}

func TestProjectErrors(t *testing.T) {
	t.Parallel()
	dir := dirWith(t, "huge large a sub/a")
	testfile.Write(t, dir+"/sub/b.lab", "files a")
	if err := errors.Join(os.Truncate(dir+"/huge", maxProjectBytes+1), os.Truncate(dir+"/large", 200<<20)); err != nil {
		t.Fatal(err)
	}
	for header, want := range map[string]string{
		"files a none":                  "2:9: cannot copy none: there is no file or directory",
		"files ..":                      "paths from ..",
		"files ~/app":                   "must be relative",
		"files /etc":                    "must be relative",
		"files $PORT":                   "the only variables allowed",
		"files .":                       "1 GiB at huge",
		"files large\nlimit disk 100MB": "do not fit",
		"files a\ninclude sub/b.lab":    "a already comes from",
	} {
		if _, err := parseProject(dir, header); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", header, err, want)
		}
	}
}

func TestProjectChanged(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]bool{
		"lib/a.py": true, "lib/new.py": true, "report/run.json": false, "lib/__pycache__/a.pyc": false,
	} {
		dir := dirWith(t, "lib/a.py")
		s, err := parseProject(dir, "files .")
		if err != nil {
			t.Fatal(err)
		}
		testfile.Write(t, dir+"/"+file, "a text of another size")
		if got := s.ProjectChanged(); got != want {
			t.Errorf("after writing %s: got %t, want %t", file, got, want)
		}
	}
}

func TestMountedFiles(t *testing.T) {
	t.Parallel()
	dir := dirWith(t, "lib/a .git/HEAD report/run.json x.seed-1.lab x.private/key")
	testfile.Write(t, dir+"/x.private/.gitignore", ComposeMark)
	if err := errors.Join(os.Symlink("/etc", dir+"/out"), os.Symlink("nowhere", dir+"/broken")); err != nil {
		t.Fatal(err)
	}
	s, err := parseProject(dir, "image app\nfor alice,bob\nvolume /a\nmount . /a\nend\n"+
		"for bob\nvolume /a/lib\nvolume /a/.git\nmount x.private/key /key\nend")
	if err != nil {
		t.Fatal(err)
	}
	for peer, want := range map[string]string{
		"alice": "/a /a/.git /a/.git/HEAD /a/broken>nowhere /a/lib /a/lib/a /a/out>/etc",
		"bob":   "/a /a/broken>nowhere /a/out>/etc /key",
	} {
		var got []string
		for _, m := range s.Program.Of(peer).Mounts {
			for _, e := range s.MountedAt(peer, m.Target) {
				got = append(got, strings.TrimSuffix(e.Name+">"+e.Link, ">"))
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %s, want %s", peer, got, want)
		}
	}
	before := s.ProjectChanged()
	testfile.Write(t, dir+"/lib/new", "")
	if before || !s.ProjectChanged() {
		t.Errorf("got a change before the edit (%t), or none after it", before)
	}
}

func TestLinksThatLeaveAMount(t *testing.T) {
	t.Parallel()
	dir := dirWith(t, "outside project/common project/conf/a") + "/project"
	for name, target := range map[string]string{"source": "conf", "conf/b": "a", "conf/c": "../common", "conf/d": "../../outside"} {
		if err := os.Symlink(target, dir+"/"+name); err != nil {
			t.Fatal(err)
		}
	}
	for header, want := range map[string]string{
		"":      "/m /m/a /m/b>a /m/c /m/d>../../outside",
		Edition: "/m /m/a /m/b>a /m/c>../common /m/d>../../outside",
	} {
		s, err := parseProject(dir, header+"\nimage app\nfor alice\nmount source /m\nend")
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, e := range s.MountedAt("alice", "/m") {
			got = append(got, strings.TrimSuffix(e.Name+">"+e.Link, ">"))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q: got %s, want %s", header, got, want)
		}
	}
}
