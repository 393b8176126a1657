package gobuild

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

const (
	tiny    = "tiny.example/tiny"
	tinyMod = "module " + tiny + "\n\ngo 1.24\n\n"
)

// stripped is this system. The linker is quicker with these flags.
var stripped = Target{Link: "-s -w"}

func TestMain(m *testing.M) {
	_ = os.Setenv("GOGC", "400") // the tests mostly wait for the go command, which is quicker with this
	m.Run()
}

// newModule creates the module tiny with files, and returns its directory.
func newModule(t *testing.T, files map[string]string) string {
	t.Helper()
	need.Builds(t)
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, filepath.Join(dir, "go.mod"), tinyMod)
	for name, text := range files {
		testfile.Write(t, filepath.Join(dir, name), text)
	}
	return dir
}

// prints returns a main package that prints a text.
func prints(text string) string { return "package main\n\nfunc main() { print(\"" + text + "\") }\n" }

// run returns the output of a program.
func run(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %v: %v\n%s", program, args, err, out)
	}
	return string(out)
}

func goRun(t *testing.T, dir string, args ...string) {
	t.Helper()
	run(t, "go", append([]string{"-C", dir}, args...)...)
}

// buildBinary builds the program of a module, as its user would.
func buildBinary(t *testing.T, root string, flags ...string) *Binary {
	t.Helper()
	file := filepath.Join(root, "bin", "tiny")
	goRun(t, root, append([]string{"build", "-ldflags=-s -w", "-o", file}, flags...)...)
	return ReadBinary(file)
}

// output builds a program that runs on this system, and returns what it prints.
func output(t *testing.T, b Builder, s Source, target Target) (string, error) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "program.exe")
	if err := b.Build(t.Context(), s, target, file); err != nil {
		return "", err
	}
	return run(t, file), nil
}

// TestFileOfPackage checks that a file stands for its package, unless only the file builds.
func TestFileOfPackage(t *testing.T) {
	t.Parallel()
	const usesWord = "package main\n\nfunc main() { print(word) }\n"
	for _, tt := range []struct {
		name, main, other string
		target            Target
		want              string
	}{
		{"a package", usesWord, `const word = "hello"`, stripped, "hello"},
		{"a stray file", prints("alone"), "var _ = stray", stripped, "alone; only from main.go:\n# " + tiny},
		{"a mistake", usesWord, "const word = typo", stripped, "undefined: typo"},
		{"a package that only the target refuses", prints("alone"), "", Target{OS: "linux", Compile: refusePackage}, "refused"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			root := newModule(t, map[string]string{"main.go": tt.main, "other.go": "package main\n\n" + tt.other})
			s, err := Find(t.Context(), filepath.Join(root, "main.go"), ".")
			if err != nil {
				t.Fatal(err)
			}
			b, said := cacheOf("")
			got, err := output(t, b, s, tt.target)
			if err != nil {
				got = err.Error()
			}
			want, note, _ := strings.Cut(tt.want, "; ")
			if !strings.Contains(got, want) || !strings.Contains(said.String(), note) || note == "" && said.Len() > 0 {
				t.Errorf("got %q and the note %q, want %q", got, said, tt.want)
			}
		})
	}
}

func refusePackage(_ context.Context, j *Job) error {
	if j.Package[0] == "." {
		return errors.New("refused")
	}
	return nil
}

// TestOtherToolchain checks that the go command in PATH only says which toolchain to use.
func TestOtherToolchain(t *testing.T) {
	need.Programs(t, "go", "/bin/sh")
	root := newModule(t, map[string]string{"main.go": prints("built")})
	real, _ := exec.LookPath("go")
	older := testfile.Temp(t, "go", "#!/bin/sh\n[ \"$1\" = env ] && exec '"+real+"' \"$@\"\n")
	if err := os.Chmod(older, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", filepath.Dir(older)+string(filepath.ListSeparator)+os.Getenv("PATH"))
	if got, err := output(t, Builder{}, Source{Dir: root, Package: "."}, stripped); got != "built" {
		t.Errorf("got %q and error %v", got, err)
	}
}

// TestNewerGo checks the advice for a module that needs a newer Go, if the go command may not switch to one.
func TestNewerGo(t *testing.T) {
	t.Setenv("GOTOOLCHAIN", "local")
	for line, want := range map[string]string{"1.999": "GOTOOLCHAIN=go1.999.0", "1.999.3": "GOTOOLCHAIN=go1.999.3"} {
		root := newModule(t, map[string]string{"go.mod": "module " + tiny + "\n\ngo " + line + "\n", "main.go": prints("")})
		if _, err := output(t, Builder{}, Source{Dir: root, Package: "."}, stripped); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("go %s: got %v, want %s", line, err, want)
		}
	}
}

// TestDebugInformation checks which builds are compiled without it.
func TestDebugInformation(t *testing.T) {
	root := newModule(t, nil)
	for _, tt := range []struct {
		name, goFlags string
		target        Target
		without       bool
	}{
		{"a worker", "", Target{OwnRuntime: true, Link: "-s -w"}, true},
		{"a worker for a debugger", "", Target{OwnRuntime: true, Link: "-compressdwarf=false"}, false},
		{"flags of the user", "-gcflags=all=-l", Target{OwnRuntime: true, Link: "-s -w"}, false},
		{"packages that Go's cache has", "", stripped, false},
	} {
		t.Setenv("GOFLAGS", tt.goFlags)
		err := Source{Dir: root, Package: "."}.withJob(t.Context(), tt.target, func(j *Job) error {
			if strings.Contains(strings.Join(j.buildFlags, " "), "-dwarf=false") != tt.without {
				t.Errorf("%s: wrong flags %q", tt.name, j.buildFlags)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestVarsOf(t *testing.T) {
	t.Parallel()
	for ldflags, want := range map[string]string{
		"":                                   "",
		"-s -w":                              "",
		"-s -X main.a=1 -w -X=main.b=2":      "-X main.a=1 -X=main.b=2",
		`-X 'main.a=1 2' --X "main.b=it's"`:  `-X 'main.a=1 2' --X "main.b=it's"`,
		"all=-X main.a=1":                    "-X main.a=1",
		"-extldflags '-X x' '-X=main.a=1 2'": "'-X=main.a=1 2'",
		`-X " -X`:                            `-X "`,
	} {
		if got := varsOf(ldflags); got != want {
			t.Errorf("%s: got %s, want %s", ldflags, got, want)
		}
	}
}
