package fast

import (
	"encoding/json"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// input returns the input of a guest for a spec.
func input(t *testing.T, spec *sim.Spec) string {
	t.Helper()
	text, err := json.Marshal(spec)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// throughGuest runs a spec in a guest in this process, and returns the record of the run.
func throughGuest(t *testing.T, spec *sim.Spec, head record.Run) *record.Run {
	t.Helper()
	book := record.New(head)
	runInBubble(t, func() {
		receiver := sim.NewReceiver(spec.Seed, book)
		if err := sim.WriteRun(receiver, func(follow func(record.Change)) (map[string]string, error) {
			return runSpec(spec, apps(), follow)
		}); err != nil {
			t.Fatal(err)
		}
		if logs, err := receiver.Result(&sim.TaskResult{}); err != nil || len(logs) != 1 {
			t.Errorf("%v, logs of %d peers", err, len(logs))
		}
	})
	return book.Run()
}

// turning has files that include each other through paths with "..".
var turning = map[string]string{
	"suites/top.bench":      "peers alice\ninclude \"../lib/common.lab\"\ninclude \"base.lab\"\n",
	"lib/common.lab":        "param here = ../suites\ninclude \"../suites/base.lab\"\ninclude \"$here/deep/other.lab\"\n",
	"suites/base.lab":       "alice echo base\n",
	"suites/deep/other.lab": "include \"../../suites/deep/../base.lab\"\nalice echo other\n",
}

// TestGuestInputWithoutPath checks that the input of a guest does not depend on the path of the
// suite, but the recorded steps have the original file names.
func TestGuestInputWithoutPath(t *testing.T) {
	root := t.TempDir()
	for _, lab := range []string{"one", "another"} {
		for name, text := range turning {
			testfile.Write(t, filepath.Join(root, lab, name), text)
		}
	}
	var first string
	for _, tt := range []struct {
		from, file string
		want       []string
	}{
		{"", "one/suites/top.bench", []string{"one/suites/base.lab", "one/suites/base.lab", "one/suites/deep/other.lab", "one/suites/base.lab"}},
		{"one/suites", "top.bench", []string{"../suites/base.lab", "../suites/base.lab", "../suites/deep/other.lab", "base.lab"}},
		{"another/suites/deep", "../top.bench", []string{"../../suites/base.lab", "../../suites/base.lab", "../../suites/deep/other.lab", "../base.lab"}},
	} {
		t.Chdir(filepath.Join(root, tt.from))
		spec := specOf(t, tt.file, nil)
		if first == "" {
			first = input(t, spec)
		}
		if in := input(t, spec); in != first {
			t.Errorf("%s from %q: a guest gets\n%s\nand not\n%s", tt.file, tt.from, in, first)
		}
		run := throughGuest(t, spec, record.Run{File: tt.file})
		files := phrase.Each(run.Steps, func(s record.Step) string { return filepath.ToSlash(s.File) })
		if d := cmp.Diff(tt.want, files); d != "" || !run.OK() || run.Start.IsZero() {
			t.Errorf("%s from %q: %s", tt.file, tt.from, d)
		}
	}
}
