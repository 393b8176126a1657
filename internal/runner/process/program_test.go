//go:build unix

package process

import (
	"os"
	"testing"
	"testing/fstest"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testkit/need"
)

// TestGoSource runs clients that a suite names by an import path, and by one file of their package.
func TestGoSource(t *testing.T) {
	need.Programs(t, "go")
	t.Chdir(t.TempDir())
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"go.mod":      "module lab.example/lab\n\ngo 1.24\n\nrequire dep.example/dep v1.0.0\n\nreplace dep.example/dep => ./dep\n",
		"dep/go.mod":  "module dep.example/dep\n\ngo 1.24\n",
		"dep/main.go": "package main\n\nfunc main() { run() }\n",
		"dep/run.go":  "package main\n\nfunc run() {}\n",
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	if err := os.CopyFS(".", files); err != nil {
		t.Fatal(err)
	}
	l := &bench{t: t}
	r, err := l.run(t.Context(), `command required = dep.example/dep
command local = ./dep/main.go
peers alice
alice required
alice local
`, ignore)
	if c := r.Count(); err != nil || c != (record.Counts{Passed: 2}) {
		t.Errorf("got error %v and record %+v, want two passed steps", err, r)
	}
}

func TestRaceAppliesOnlyToGoSource(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("main.go", []byte("package main\n\nfunc main() {}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		program, flags string
		want           bool
	}{{"./main.go", "-race", true}, {"./main.go", "-race=false", false}, {"sleep 1", "-race", false}} {
		t.Setenv("GOFLAGS", tt.flags)
		src := "peers alice\nprogram " + tt.program + "\nready true\nlab sleep 1s\n"
		s, err := suite.Parse("test.lab", []byte(src), suite.Options{Table: table(nil), Runners: []suite.Runner{Runner{}.About()}})
		if err != nil {
			t.Fatal(err)
		}
		if got := (Runner{}).Settings(s).Race; got != tt.want {
			t.Errorf("%s with GOFLAGS=%s: got %t, want %t", tt.program, tt.flags, got, tt.want)
		}
	}
}
