package suite

import (
	"path/filepath"
	"slices"
	"testing"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

func TestFilesSkipsDumps(t *testing.T) {
	t.Parallel()
	project := ProjectPath{Name: ".", From: t.TempDir()}
	for _, name := range []string{"out/run-1/alice/" + DumpMarker, "out/run-1/alice/core.1", "src/bob/" + DumpMarker, "src/main.py"} {
		testfile.Write(t, filepath.Join(project.From, name), "")
	}
	err := project.list()
	got, want := phrase.Each(project.Entries, func(e Entry) string { return e.Name }), []string{"src", "src/main.py"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q and error %v, want %q", got, err, want)
	}
}
