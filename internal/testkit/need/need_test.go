package need

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"testing"
)

// ending notes how a test would end.
type ending struct {
	testing.TB
	how string
}

func (e *ending) Skip(...any)           { e.how = "skip" }
func (e *ending) Fatal(...any)          { e.how = "fail" }
func (e *ending) Fatalf(string, ...any) { e.how = "fail" }

func TestEndings(t *testing.T) {
	missingInCI := "skip"
	if os.Geteuid() == 0 {
		missingInCI = "fail"
	}
	kernel := func(err error) func(testing.TB) {
		return func(t testing.TB) { Kernel[*fs.PathError](t, err) }
	}
	for name, tt := range map[string]struct {
		need        func(testing.TB)
		local, inCI string
	}{
		"installed":            {func(t testing.TB) { Programs(t, os.Args[0]) }, "", ""},
		"not installed":        {func(t testing.TB) { Programs(t, os.Args[0], "no-such-program") }, "skip", missingInCI},
		"feature":              {kernel(nil), "", ""},
		"no feature":           {kernel(&fs.PathError{Err: fs.ErrPermission}), "skip", "skip"},
		"no tool of a feature": {kernel(&fs.PathError{Err: exec.ErrNotFound}), "skip", missingInCI},
		"other error":          {kernel(errors.New("a bug")), "fail", "fail"},
	} {
		for ci, want := range map[string]string{"": tt.local, "true": tt.inCI} {
			t.Setenv("CI", ci)
			got := &ending{TB: t}
			if tt.need(got); got.how != want {
				t.Errorf("%s with CI=%s: got %q, want %q", name, ci, got.how, want)
			}
		}
	}
}
