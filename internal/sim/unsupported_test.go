package sim

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

func TestSystemFilesAreNamedOnlyIfAProgramFailed(t *testing.T) {
	t.Parallel()
	hidden := []HiddenFile{
		{"a", "/etc/early", false, 1}, {"a", "jq", false, 1}, {"b", "/etc/late", false, 1}, {"a", "./conf", false, 1},
		{"b", "jq", false, 1}, {"a", "~/.rc", false, 1}, {"a", "dump.rdb", true, 1},
	}
	for life, want := range map[record.Life][]string{
		{Ready: 1, End: "end"}:  {"jq", "./conf"},
		{End: "kill"}:           {"jq", "./conf"},
		{Ready: 1, End: "died"}: {"jq", "./conf", "/etc/late"},
		{End: "end"}:            {"jq", "./conf", "/etc/late"},
	} {
		life.Peer = "b"
		book := record.New(record.Run{Lives: []record.Life{life}})
		reportMissing(book, &TaskResult{Hidden: hidden}, false)
		got := phrase.Each(book.Run().Warnings, func(g record.Warning) string { return g.Topic })
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%+v: %s", life, diff)
		}
	}
}

func TestWhatASuccessfulStartMissedIsOnlyListed(t *testing.T) {
	t.Parallel()
	end := &TaskResult{
		Hidden: []HiddenFile{
			{Peer: "a", Name: "/sys/probed", First: 1}, {Peer: "a", Name: "/proc/of-client", First: 6},
			{Peer: "a", Name: "/etc/recovery", First: 11},
		},
		Lacked: []LackedCall{
			{Peer: "a", Call: "probed", First: 1}, {Peer: "a", Call: "when ready", First: 5},
			{Peer: "b", Call: "first start", First: 1},
		},
	}
	for _, verbose := range []bool{false, true} {
		noted := false
		book := record.New(record.Run{
			Lives:      []record.Life{{Peer: "a", Ready: 5, End: "kill"}, {Peer: "a", From: 10, End: "died"}, {Peer: "b", End: "died"}},
			Operations: []record.Operation{{Peer: "a", Start: 6, End: 8, Outcome: record.OutcomeOK}},
		}, func(c record.Change) { noted = noted || c.Note != "" })
		book.Verbose = verbose
		reportMissing(book, end, false)
		run := book.Run()
		got := [][]string{phrase.Each(run.Warnings, func(w record.Warning) string { return w.Topic }), run.DoneWithout}
		want := [][]string{{"/etc/recovery", "first start", "when ready"}, {"/proc/of-client", "/sys/probed", "probed"}}
		if diff := cmp.Diff(want, got); diff != "" || noted != verbose {
			t.Errorf("verbose %v, noted %v: %s", verbose, noted, diff)
		}
	}
}

func TestOptionalKernelFilesAreNotNamed(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]bool{
		"/sys/fs/cgroup/memory/memory.limit_in_bytes":    false,
		"/sys/devices/system/cpu/cpu0/cache/index0/size": false,
		"/proc/version_signature":                        false,
		"/sys/fs/cgroup/io.max":                          true,
		"/sys/fs/selinux":                                false,
		"/sys/class/net":                                 true,
	} {
		if got := new(Unmodified).HiddenName(file) != ""; got != want {
			t.Errorf("%s is named: got %v, want %v", file, got, want)
		}
	}
}
