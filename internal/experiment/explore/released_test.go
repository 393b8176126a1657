package explore

import (
	"encoding/json"
	"io/fs"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testkit/released"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// The build that wrote a journal reads all its runs. Another build rejects it and leaves it unchanged.
func TestReleasedJournals(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]struct{ runs, summaries int }{
		"searched/search.journal":                     {6, 0},
		"native/searched/search.journal":              {4, 0},
		"unmodified/searched/search.journal":          {4, 0},
		"clients/searched/search.journal":             {4, 0},
		"compose/searched/search.journal":             {4, 0},
		"shards/talk.shard-2-of-2.journal":            {3, 0},
		"study/study.journal":                         {4, 4},
		"grid-shards/grid.study-shard-2-of-2.journal": {2, 2},
	} {
		for _, commit := range released.With(file) {
			t.Run(commit+"/"+file, func(t *testing.T) {
				t.Parallel()
				text, head := releasedJournal(t, commit, file)
				path := testfile.Temp(t, "journal", text)
				cfg := config(t, gappy)
				cfg.First, cfg.Last, cfg.Shard = head.First, head.Last, head.Shard
				cfg.Study = want.summaries > 0

				_, err := OpenJournal(path, cfg, Origin{Suite: "other", Build: "other"})
				if err == nil || !strings.Contains(err.Error(), "a different build") {
					t.Errorf("got error %v, want one about another build", err)
				}
				if testfile.Read(t, path) != text {
					t.Error("another build changed the journal")
				}

				j, err := OpenJournal(path, cfg, head.Origin)
				if err != nil {
					t.Fatal(err)
				}
				if runs, summaries := j.Earlier(); runs != want.runs || len(summaries) != want.summaries {
					t.Errorf("got %d runs and %d summaries, want %+v", runs, len(summaries), want)
				}
				if err := j.Close(); err != nil {
					t.Error(err)
				}
			})
		}
	}
}

// releasedJournal returns a journal and its first line, which identifies the search.
func releasedJournal(t *testing.T, commit, file string) (text string, head shardFile) {
	t.Helper()
	data, err := fs.ReadFile(released.Files(commit), file)
	if err != nil {
		t.Fatal(err)
	}
	text = string(data)
	if err := json.NewDecoder(strings.NewReader(text)).Decode(&head); err != nil {
		t.Fatal(err)
	}
	return text, head
}
