package stdlib

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/sim/goabi"
	"peerlab.example/peerlab/internal/system/gobuild"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// fakeGo answers "go env" as the release $INSTALLED, or as the one that GOTOOLCHAIN names.
const fakeGo = `#!/bin/sh
case $GOTOOLCHAIN in go1.*)
	[ "$GOPROXY" = off ] && echo "toolchain not available" >&2 && exit 1
	INSTALLED=${GOTOOLCHAIN%+auto}
esac
printf '{"GOVERSION": "%s", "GOROOT": "%s", "GOTOOLCHAIN": "%s", "GOWORK": "%s"}' \
	"$INSTALLED" "${GOROOT:-/$INSTALLED}" "$GOTOOLCHAIN" "$PWD/go.work"
`

func TestChooseGo(t *testing.T) {
	need.Programs(t, "/bin/sh")
	oldest, newest := goabi.Releases[0], goabi.Newest()
	for _, tt := range []struct {
		name, env, mod, work string
		editsFail            bool
		want, wantErr        string
	}{
		{name: "supported", env: "INSTALLED=" + oldest, want: oldest},
		{name: "edits fail", env: "INSTALLED=" + oldest, editsFail: true, want: newest},
		{name: "unknown", want: newest},
		{name: "inherited GOROOT", env: "GOROOT=/go1.99.0", want: newest},
		{name: "toolchain line", mod: "go 1.24\ntoolchain go1.99.0", want: newest},
		{name: "go line", mod: "go 1.99rc1", wantErr: "go.mod requires go 1.99rc1; lower"},
		{name: "workspace", work: "go 1.99", wantErr: "go.work requires go 1.99; lower"},
		{name: "local", env: "GOTOOLCHAIN=local", wantErr: "set GOTOOLCHAIN=auto"},
		{name: "pinned", env: "GOTOOLCHAIN=go1.99.0", wantErr: "GOTOOLCHAIN=go1.99.0 forbids a switch"},
		{name: "preferred", env: "GOTOOLCHAIN=go1.99.0+auto", want: newest},
		{name: "no downloads", env: "GOTOOLCHAIN=path", wantErr: "set GOTOOLCHAIN=auto"},
		{name: "offline", env: "GOPROXY=off", wantErr: "put it first in PATH"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := t.TempDir()
			testfile.Write(t, filepath.Join(dir, "go.mod"), "module tiny\n"+tt.mod)
			testfile.Write(t, filepath.Join(dir, "go.work"), tt.work)
			if err := os.WriteFile(filepath.Join(dir, "go"), []byte(fakeGo), 0o700); err != nil {
				t.Fatal(err)
			}
			t.Setenv("PATH", dir)
			for setting := range strings.FieldsSeq("INSTALLED=go1.99.0 GOTOOLCHAIN=auto GOROOT= GOPROXY= " + tt.env) {
				name, value, _ := strings.Cut(setting, "=")
				t.Setenv(name, value)
			}
			root, said, err := chosenIn(t.Context(), dir, !tt.editsFail)
			if errors.Is(err, ErrUnsupported) != (tt.wantErr != "") || !strings.Contains(fmt.Sprint(err), tt.wantErr) {
				t.Errorf("got the error %v, want %q", err, tt.wantErr)
			}
			if want := "/" + cmp.Or(tt.want, "go1.99.0"); root != want {
				t.Errorf("got the toolchain in %s, want %s", root, want)
			}
			if switched := tt.want == newest; strings.Contains(said, newest) != switched {
				t.Errorf("got the note %q, want one only after a switch", said)
			}
		})
	}
}

// chosenIn returns the GOROOT that a job in dir has after ChooseGo, and the notes for the user.
func chosenIn(ctx context.Context, dir string, fits bool) (root, said string, err error) {
	choose := func(ctx context.Context, j *gobuild.Job) error {
		j.Say = func(format string, args ...any) { said += fmt.Sprintf(format, args...) }
		defer func() { root = j.Root }()
		return ChooseGo(ctx, j, func(*gobuild.Job) bool { return fits })
	}
	err = gobuild.Source{Dir: dir}.CheckGo(ctx, gobuild.Target{ChooseGo: choose})
	return root, said, err
}
