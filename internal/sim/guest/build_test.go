package guest

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// inModule creates a module without a go.sum, and changes the working folder to the module. Tests
// that use inModule cannot be parallel.
func inModule(t *testing.T, module string) {
	t.Helper()
	if _, err := exec.LookPath("go"); err != nil {
		t.Skip("there is no Go to build with")
	}
	dir := t.TempDir()
	write(t, []byte("module "+module+"\n\ngo 1.24\n"), dir, "go.mod")
	write(t, []byte("package main\n\nfunc main() {}\n"), dir, "main.go")
	t.Chdir(dir)
}

// TestBuildInAnotherModule checks that the error says where to build, and that no build is
// announced.
func TestBuildInAnotherModule(t *testing.T) {
	inModule(t, "other.example/other")
	c, said := cacheOf(t.TempDir())
	_, err := c.find(t.Context(), embeddedFor)
	if err == nil || !strings.Contains(err.Error(), "the working folder must be in the module of "+embeddedFor) || strings.Contains(err.Error(), "go.sum") {
		t.Error(err)
	}
	if said.Len() > 0 {
		t.Errorf("said %q", said)
	}
}

// TestBuildWithoutGo checks that no build is announced without a Go toolchain.
func TestBuildWithoutGo(t *testing.T) {
	inModule(t, "tiny.example/tiny")
	t.Setenv("PATH", t.TempDir())
	c, said := cacheOf(t.TempDir())
	if _, err := c.find(t.Context(), "tiny.example/tiny"); err == nil || !strings.Contains(err.Error(), "install Go") {
		t.Error(err)
	}
	if said.Len() > 0 {
		t.Errorf("said %q", said)
	}
}

// TestBuiltOnce checks that a module without dependencies needs no go.sum, that it may have a vendor
// folder, and that its guest is built only once.
func TestBuiltOnce(t *testing.T) {
	inModule(t, "tiny.example/tiny")
	write(t, nil, "vendor", "modules.txt")
	c, said := cacheOf(t.TempDir())
	for range 2 {
		if _, err := c.find(t.Context(), "tiny.example/tiny"); err != nil {
			t.Fatal(err)
		}
	}
	if n := strings.Count(said.String(), "building the guest"); n != 1 {
		t.Errorf("the guest was built %d times", n)
	}
}

// goRun runs the go command in the working folder.
func goRun(t *testing.T, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), "go", args...).CombinedOutput(); err != nil {
		t.Fatalf("go %v: %v\n%s", args, err, out)
	}
}

// as makes a Config belong to the program in a file, and returns its import path.
func (c *Config) as(t *testing.T, file string) string {
	t.Helper()
	b := readBinary(file)
	if b == nil {
		t.Fatalf("%s is not a program", file)
	}
	c.info = b.info
	c.executable, _ = filepath.Abs(file)
	return b.program
}

// prints returns a main package that prints a text.
func prints(text string) []byte {
	return []byte("package main\n\nfunc main() { print(\"" + text + "\") }\n")
}

// TestHost checks that the program that runs machines changes with peerlab, but not with the user's code.
func TestHost(t *testing.T) {
	inModule(t, "tiny.example/tiny")
	const lab = "peerlab.example/peerlab"
	write(t, []byte("module tiny.example/tiny\n\ngo 1.24\n\nrequire "+lab+" v0.0.0\n\nreplace "+lab+" => ./lab\n"), "go.mod")
	write(t, []byte("module "+lab+"\n\ngo 1.24\n"), "lab", "go.mod")
	c, said := cacheOf(t.TempDir())
	host := func(user, own string) string {
		t.Helper()
		write(t, prints(user), "main.go")
		write(t, prints(own), "lab", strings.TrimPrefix(hostPackage, lab), "main.go")
		goRun(t, "build", "-o", "program")
		f, err := c.host(t.Context(), c.as(t, "program"))
		if err != nil {
			t.Fatal(err)
		}
		defer f.release()
		out, err := exec.CommandContext(t.Context(), filepath.Join(f.dir, hostFile)).CombinedOutput()
		if err != nil {
			t.Fatal(err)
		}
		return string(out)
	}
	got := fmt.Sprint(host("a", "old"), " ", host("b", "old"), " ", len(c.entries()), " ", host("c", "new"), " ", len(c.entries()))
	if want := "old old 1 new 2"; got != want || strings.Count(said.String(), "building the host") != 1 {
		t.Errorf("got %q, want %q; the user was told %q", got, want, said)
	}
	t.Setenv("PATH", "") // an unchanged program needs no Go
	f, err := c.host(t.Context(), "tiny.example/tiny")
	if err != nil {
		t.Fatal(err)
	}
	f.release()
}

// TestBuildTests builds a guest from the tests of a package, and checks the error for tests that do
// not compile.
func TestBuildTests(t *testing.T) {
	inModule(t, "tiny.example/tiny")
	c, _ := cacheOf(t.TempDir())
	c.Tests = true
	write(t, []byte("package main\n\nvar wrong int = \"\"\n"), "main_test.go")
	if _, err := c.find(t.Context(), "tiny.example/tiny"); err == nil || !strings.Contains(err.Error(), "main_test.go:3") || !strings.Contains(err.Error(), "must build for GOOS=wasip1") {
		t.Error(err)
	}
	write(t, []byte("package main\n"), "main_test.go")
	if _, err := c.find(t.Context(), "tiny.example/tiny"); err != nil {
		t.Error(err)
	}
}
