package sim

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

const shellScript = "#!/bin/sh\n"

// computer creates executable files in a new directory, whose "bin" and shims are in PATH. In their texts, $TOP is
// that directory, and "-> TARGET" makes a link.
func computer(t *testing.T, files map[string]string) (top string) {
	t.Helper()
	if err := native.Check(); err != nil {
		t.Skip(err)
	}
	top = t.TempDir()
	t.Setenv("PATH", top+"/bin:"+top+"/.pyenv/shims:"+os.Getenv("PATH"))
	for name, text := range files {
		file, text := filepath.Join(top, name), strings.ReplaceAll(text, "$TOP", top)
		err := os.MkdirAll(filepath.Dir(file), 0o755)
		if target, isLink := strings.CutPrefix(text, "-> "); err == nil && isLink {
			err = os.Symlink(target, file)
		} else if err == nil {
			err = os.WriteFile(file, []byte(text), 0o755)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return top
}

// checked does what "check" does for a suite in top/work.
func checked(t *testing.T, s *Simulator, top, header string) (*suite.Suite, error) {
	t.Helper()
	src := "peers alice\n" + header + "\nready GET http://localhost/\nlab sleep 1s\n"
	of, err := s.Parse(top+"/work/a.lab", []byte(src), With(fastOptions(t), s.About()))
	if err != nil {
		return nil, err
	}
	return of, of.FindPrograms(func(name string) error { return s.Find(of, name) })
}

// viewOf returns what the programs of such a suite see.
func viewOf(t *testing.T, top, header string) *sim.Unmodified {
	t.Helper()
	s := &Simulator{Fast: true}
	of, err := checked(t, s, top, header)
	if err != nil {
		t.Fatal(err)
	}
	return s.Spec(&lab.Setup{}, of).Unmodified
}

// finder returns a function that reports whether a machine has a file.
func finder(t *testing.T, u *sim.Unmodified) func(path string) bool {
	m := machine.NewWorld(t.Context(), 1).Add(machine.Config{Name: "alice"})
	m.Disk.Mount(machine.NewRealFiles(sim.MountsFor[machine.Mount](u)))
	p := m.Start(nil, machine.Command{Args: []string{"finder"}, SeesRealFiles: true})
	return func(path string) bool {
		_, errno := p.Find(machine.Path{Dir: machine.RootFD, Name: path}, true)
		return errno == 0
	}
}

func TestGoTestBinaryIsNotReplacedByMain(t *testing.T) {
	top := computer(t, map[string]string{"work/go.mod": "module demo\n", "work/main.go": "package main\nfunc main() {}\n"})
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(self, top+"/work/demo.test"); err != nil {
		t.Fatal(err)
	}
	if viewOf(t, top, "program ./demo.test") == nil {
		t.Error("native machines rebuild it")
	}
	_, err = checked(t, &Simulator{}, top, "program ./demo.test")
	if err == nil || !strings.Contains(err.Error(), "is a Go test binary") {
		t.Errorf("with WebAssembly, got %v, want an error about the test binary", err)
	}
}

func TestWhatUnmodifiedProgramsSee(t *testing.T) {
	inactive := map[string]string{
		"work/.venv/bin/python3": shellScript, "work/.venv/bin/activate": "", "work/.venv/pyvenv.cfg": "", "work/.venv/lib/a.py": "",
	}
	for name, c := range map[string]struct {
		files                 map[string]string
		header                string
		sees, misses, firstIn string // firstIn is the first directory of PATH
	}{
		"a script next to the suite": {
			files:  map[string]string{"work/bin/server": shellScript, "work/bin/other": "", "work/lib/token": ""},
			header: "program ./bin/server",
			sees:   "/suite/bin/server /bin/sh", misses: "/suite/bin/other /suite/lib/token $TOP/work/bin/server",
		},
		"an absolute path in the checkout": {
			files:  map[string]string{"src/server": shellScript},
			header: "program $TOP/src/server",
			sees:   "/suite/src/server", misses: "$TOP/src/server",
		},
		"a link in PATH": {
			files:  map[string]string{"bin/server": "-> ../store/v1", "store/v1": shellScript, "store/other": ""},
			header: "program server",
			sees:   "/programs/server", misses: "$TOP/store/other $TOP/bin/server",
		},
		"the line visible": {
			files:  map[string]string{"work/server": shellScript, "lib/a": "", "opt/b": "", "bin/tool": shellScript, "bin/other": shellScript},
			header: "program ./server\nvisible ../lib tool $TOP/opt",
			sees:   "/suite/work/server /suite/lib/a /suite/bin/tool $TOP/opt/b", misses: "/suite/bin/other /suite/opt/b", firstIn: "/suite/bin",
		},
		"an interpreter behind pyenv": {
			files: map[string]string{
				"work/server": "#!/usr/bin/env -S snake -u\n", ".pyenv/shims/snake": shellScript,
				".pyenv/bin/pyenv": shellScript + "echo $TOP/.pyenv/3/bin/snake", ".pyenv/3/bin/snake": shellScript, ".pyenv/3/lib/python3/os.py": "",
			},
			header: "program ./server",
			sees:   "$TOP/.pyenv/3/lib/python3/os.py", misses: "$TOP/.pyenv/bin/pyenv", firstIn: "$TOP/.pyenv/3/bin",
		},
		"the active virtual environment": {
			files:  map[string]string{"work/start": shellScript, "bin/python3": shellScript, "pyvenv.cfg": "", "lib/a.py": ""},
			header: "program ./start",
			sees:   "$TOP/bin/python3 $TOP/lib/a.py", firstIn: "$TOP/bin",
		},
		"a virtual environment without a shell": {
			files:  map[string]string{"work/a.lab": "", "bin/python3": shellScript, "pyvenv.cfg": ""},
			header: "program sleep 9",
			misses: "$TOP/bin/python3", firstIn: standardPath,
		},
		"a copied virtual environment": {
			files: inactive, header: "program sh -c true\nfiles .",
			sees: "$TOP/work/.venv/bin/python3 $TOP/work/.venv/lib/a.py",
		},
		"a visible virtual environment": {
			files: inactive, header: "program sh -c true\nvisible ./.venv",
			sees: "$TOP/work/.venv/bin/python3 $TOP/work/.venv/lib/a.py",
		},
		"a virtual environment that the suite does not name": {
			files: inactive, header: "program sh -c true",
			misses: "$TOP/work/.venv/lib/a.py",
		},
		"a conda environment": {
			files:  map[string]string{"bin/server": shellScript, "conda-meta/history": "", "lib/a.so": "", "notes": ""},
			header: "program server",
			sees:   "$TOP/bin/server $TOP/lib/a.so", misses: "$TOP/notes", firstIn: "$TOP/bin",
		},
	} {
		t.Run(name, func(t *testing.T) {
			top := computer(t, c.files)
			expand := strings.NewReplacer("$TOP", top).Replace
			u := viewOf(t, top, expand(c.header))
			finds := finder(t, u)
			for paths, want := range map[string]bool{c.sees: true, c.misses: false} {
				for path := range strings.FieldsSeq(expand(paths)) {
					if finds(path) != want {
						t.Errorf("%s: got visible = %t, want %t", path, !want, want)
					}
				}
			}
			if !strings.HasPrefix(u.Path, expand(c.firstIn)) {
				t.Errorf("got PATH %s, want %s first", u.Path, c.firstIn)
			}
		})
	}
}

func TestPrivatePartOfAnInstallationStaysHidden(t *testing.T) {
	top := computer(t, map[string]string{"bin/server": shellScript, "include/node/v8.h": "", "lib/a.so": "", "share/token": ""})
	if err := os.Chmod(top+"/share", 0o700); err != nil {
		t.Fatal(err)
	}
	if finds := finder(t, viewOf(t, top, "program server")); finds(top+"/share/token") || !finds(top+"/lib/a.so") {
		t.Error("want only the public directories")
	}
}

func TestCheckoutDoesNotReachTheMachines(t *testing.T) {
	layout := func() string {
		top := computer(t, map[string]string{"work/server": "-> $TOP/work/v1", "work/v1": shellScript, "lib/a": ""})
		return viewOf(t, top, "program ./server\nvisible ../lib").Layout()
	}
	if diff := cmp.Diff(layout(), layout()); diff != "" {
		t.Error(diff)
	}
}

func TestNamesForHiddenFiles(t *testing.T) {
	top := computer(t, map[string]string{"work/server": shellScript, "work/conf/a": "", "bin/tool": shellScript, "work/device": "-> /dev/null"})
	u := viewOf(t, top, "program ./server")
	for at, want := range map[string]string{
		"/suite/conf/a": "./conf/a", "/programs/tool": "tool", top + "/bin": top + "/bin",
		"/suite/none": "", "/suite/device": "", "/programs/none": "", "/programs/sh": "", "/dev/tty": "", "/proc/slabinfo": "/proc/slabinfo",
	} {
		if got := u.HiddenName(at); got != want {
			t.Errorf("%s: got %q, want %q", at, got, want)
		}
	}
}

func TestPackagesInTheHome(t *testing.T) {
	const packages = "/.local/lib/python3.11/site-packages"
	top := computer(t, map[string]string{"work/server": shellScript, "home" + packages + "/a.py": "", "home/.local/token": ""})
	t.Setenv("HOME", top+"/home")
	name := viewOf(t, top, "program ./server").HiddenName(packages)
	if name != "~"+packages {
		t.Fatalf("got the name %q", name)
	}
	if finds := finder(t, viewOf(t, top, "program ./server\nvisible "+name)); !finds(packages+"/a.py") || finds("/.local/token") {
		t.Error("want only the packages in the machine's home")
	}
}

func TestOnlyRebuiltProgramsHaveGoroutines(t *testing.T) {
	needSupportedGo(t)
	top := computer(t, map[string]string{"work/server": shellScript, "work/kv/main.go": "package main\nfunc main() {}\n"})
	for name, isRejected := range map[string]bool{"./server": true, "./kv": false} {
		s := &Simulator{Fast: true}
		src := "peers alice\nprogram " + name + "\nready true\nexpect alice metric process_goroutines < 5\n"
		_, err := s.Parse(top+"/work/a.lab", []byte(src), With(fastOptions(t), s.About()))
		if (err != nil) != isRejected || isRejected && !strings.Contains(err.Error(), "run unmodified") {
			t.Errorf("%s: got error %v", name, err)
		}
	}
}

func TestErrorsForUnmodifiedPrograms(t *testing.T) {
	top := computer(t, map[string]string{
		"work/server": shellScript, "work/orphan": "#!/usr/bin/env no-such-snake\n", "work/windows": "#!/bin/sh\r\n",
		".pyenv/shims/no-such-tool": shellScript, "work/device": "-> /dev/null",
	})
	for _, c := range []struct {
		s            *Simulator
		header, want string
	}{
		{&Simulator{}, "program ./server", "add --fast"},
		{&Simulator{Fast: true, NoBuild: true}, "program ./server", "remove --no-build"},
		{&Simulator{Fast: true}, "program ./orphan", "its first line needs no-such-snake"},
		{&Simulator{Fast: true}, "program no-such-tool", "write that program's path"},
		{&Simulator{Fast: true}, "program ./windows", "carriage return"},
		{&Simulator{Fast: true}, "program ./server\nvisible ./none", "there is no file or directory"},
		{&Simulator{Fast: true}, "program ./server\nvisible server", "write ./server"},
		{&Simulator{Fast: true}, "program ./server\nvisible ./device", "socket, pipe or device"},
	} {
		if _, err := checked(t, c.s, top, c.header); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: got error %v, want %q", c.header, err, c.want)
		}
	}
}

// A binary with source is built again, even if that will fail. It runs as it is only for lack of a supported Go.
func TestBinaryWithSource(t *testing.T) {
	needSupportedGo(t)
	const oldGo, brokenModule = `echo '{"GOVERSION": "go1.19"}'`, "echo 'errors parsing go.work' >&2; exit 1"
	for goScript, want := range map[string]string{"real": "rebuilt", "missing": "unmodified", oldGo: "unmodified", brokenModule: "error"} {
		t.Run(want, func(t *testing.T) {
			files := map[string]string{"work/server": shellScript, "work/server.go": "package main\nfunc main() { mistake"}
			if goScript == oldGo || goScript == brokenModule {
				files["bin/go"] = shellScript + goScript
			}
			top, s := computer(t, files), &Simulator{Fast: true}
			if goScript == "missing" {
				t.Setenv("PATH", top)
			}
			got := "error"
			if of, err := checked(t, s, top, "program ./server"); err == nil {
				got = s.Settings(of).OfEngine()[0].Name
			}
			if got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		})
	}
}

func TestMistakeDoesNotLetAStaleBinaryRun(t *testing.T) {
	needSupportedGo(t)
	top := computer(t, map[string]string{"work/server.go": "package main\nfunc main() {}\n"})
	build := exec.CommandContext(t.Context(), "go", "build", "server.go")
	build.Dir = top + "/work"
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	source := testfile.Write(t, top+"/work/server.go", "pakage main\nfunc main() {}\n")
	if _, err := checked(t, &Simulator{Fast: true}, top, "program ./server"); err == nil {
		t.Error("the binary runs in place of its broken source")
	}
	if err := os.Remove(source); err != nil {
		t.Fatal(err)
	}
	if _, err := checked(t, &Simulator{Fast: true}, top, "program ./server"); err != nil {
		t.Errorf("without source: %v", err)
	}
}
