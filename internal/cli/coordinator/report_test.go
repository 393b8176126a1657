package coordinator

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/testkit/testfile"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// Each line of --json names its run, unless there is only one run.
func TestEventsOfSeveralRuns(t *testing.T) {
	t.Parallel()
	run := func(seqs ...uint64) *record.Run {
		r := &record.Run{}
		for _, seq := range seqs {
			r.Events = append(r.Events, record.Event{At: 7, Event: &eventv1.Event{Node: "alice", Seq: seq}})
		}
		return r
	}
	for _, tt := range []struct {
		names []string
		want  string
	}{
		{[]string{""}, `{"atNs":7,"seq":"1","node":"alice"}` + "\n" + `{"atNs":7,"seq":"2","node":"alice"}` + "\n"},
		{[]string{"a-1", "a-2", "b_2-1"}, `{"run":"a-1","atNs":7,"seq":"1","node":"alice"}` + "\n" + `{"run":"a-1","atNs":7,"seq":"2","node":"alice"}` + "\n" +
			`{"run":"b_2-1","atNs":7,"seq":"1","node":"alice"}` + "\n"},
	} {
		file := filepath.Join(t.TempDir(), "events.jsonl")
		r := reportWriter{json: file}
		for i, one := range []*record.Run{run(1, 2), run(), run(1)}[:len(tt.names)] {
			if err := r.add(one, tt.names[i], "title"); err != nil {
				t.Fatal(err)
			}
		}
		if err := r.write(); err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadFile(file)
		if err != nil || string(got) != tt.want {
			t.Errorf("got\n%s(%v), want\n%s", got, err, tt.want)
		}
		if events, err := report.ReadEvents(bytes.NewReader(got)); err != nil || len(events) != strings.Count(tt.want, "\n") || events[0].At != 7 {
			t.Errorf("ReadEvents returned %v (%v), want the events in the file", events, err)
		}
	}
}

func TestReportCheck(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := testfile.Write(t, filepath.Join(dir, "file"), "")
	in := func(parts ...string) string { return filepath.Join(append([]string{dir}, parts...)...) }
	for _, tt := range []struct {
		reportWriter
		want string
	}{
		{reportWriter{junit: in("none", "x.xml")}, "--junit " + in("none", "x.xml") + ": directory " + in("none") + ": "},
		{reportWriter{tap: in("file", "x.tap")}, "--tap " + in("file", "x.tap") + ": directory " + file + ": "},
		{reportWriter{json: dir}, "--json " + dir + ": this is a directory"},
		{reportWriter{dir: in("file", "report")}, "--report " + in("file", "report") + ": "},
		{reportWriter{junit: in("x.xml"), tap: in("x.tap"), json: in("x.jsonl"), dir: in("deep", "report")}, ""},
	} {
		err := tt.check()
		if (err == nil) != (tt.want == "") || err != nil && (!strings.HasPrefix(err.Error(), tt.want) || strings.Contains(err.Error(), ".peerlab-")) {
			t.Errorf("got %v, want %q", err, tt.want)
		}
	}
	if left, err := filepath.Glob(in(".*")); err != nil || len(left) > 0 {
		t.Errorf("temporary files were not removed: %q (%v)", left, err)
	}
}
