package report_test

import (
	"bytes"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/testing/protocmp"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

var update = flag.Bool("update", false, "write the files in testdata")

// golden compares got with a file in testdata, or updates the file if -update is set.
func golden(t *testing.T, name string, got []byte) {
	t.Helper()
	testfile.Golden(t, filepath.Join("testdata", name), string(got), *update)
}

// partition returns a run of five peers with a partition, a kill, and a failed expectation.
func partition(t *testing.T) *record.Run {
	t.Helper()
	r, err := report.Read("testdata/partition")
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestWriters(t *testing.T) {
	t.Parallel()
	r := partition(t)
	var junit, tap, two bytes.Buffer
	for _, err := range []error{report.WriteJUnit(&junit, r), report.WriteTAP(&tap, r), report.WriteTAP(&two, r, &record.Run{Suite: "empty"})} {
		if err != nil {
			t.Fatal(err)
		}
	}
	golden(t, "partition.xml", junit.Bytes())
	golden(t, "partition.tap", tap.Bytes())
	golden(t, "two.tap", two.Bytes())
}

// TestStepCounts checks that the header and the table of the page have the same number of steps.
// Invariants and problems do not count as steps.
func TestStepCounts(t *testing.T) {
	t.Parallel()
	r := partition(t)
	r.Problems = []record.Problem{{Text: "bob died"}}
	var page bytes.Buffer
	if err := report.WritePage(&page, r); err != nil {
		t.Fatal(err)
	}
	if n := strings.Count(page.String(), `<tr class="step"`); n != 9 {
		t.Errorf("the table has %d steps, want 9", n)
	}
	const want = `<span id="counts">9 steps, 2 invariants, 2 failed, 1 skipped, 1 problem with peers</span>`
	if !strings.Contains(page.String(), want) {
		t.Errorf("the header lacks %s", want)
	}
}

func TestReportIsReadAgain(t *testing.T) {
	t.Parallel()
	for name, r := range map[string]*record.Run{"partition": partition(t), "empty": {Format: record.Format, Over: true, Suite: "empty", Peers: []string{}, Steps: []record.Step{}}} {
		dir := filepath.Join(t.TempDir(), "deep", "report")
		if err := report.Write(r, dir); err != nil {
			t.Fatal(err)
		}
		again, err := report.Read(dir)
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(r, again, protocmp.Transform()); d != "" {
			t.Errorf("%s (-written +read):\n%s", name, d)
		}
		second := filepath.Join(t.TempDir(), "again")
		if err := report.Write(again, second); err != nil {
			t.Fatal(err)
		}
		files, err := os.ReadDir(dir)
		if err != nil || len(files) != 5 {
			t.Fatalf("there are %d files (%v), want 5", len(files), err)
		}
		if name == "partition" { // the order of the fields must not change
			written, err := os.ReadFile(filepath.Join(dir, report.FileEvents))
			if err != nil {
				t.Fatal(err)
			}
			golden(t, "partition/events.jsonl", written)
		}
		for _, f := range files {
			one, err1 := os.ReadFile(filepath.Join(dir, f.Name()))
			two, err2 := os.ReadFile(filepath.Join(second, f.Name()))
			if err1 != nil || err2 != nil || !bytes.Equal(one, two) {
				t.Errorf("%s of %s changed after reading and writing the report again (%v, %v)", f.Name(), name, err1, err2)
			}
		}
	}
}

func TestReadErrors(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := report.Write(partition(t), dir); err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, filepath.Join(dir, report.FileEvents), `{"atNs":1,"node":"a"}`+"\n{\n")
	if _, err := report.Read(dir); err == nil || !strings.Contains(err.Error(), "events.jsonl: line 2") {
		t.Errorf("got %v, want an error with the file and the line", err)
	}
	if _, err := report.Read(filepath.Join(dir, "none")); err == nil {
		t.Error("Read returned no error for a directory that does not exist")
	}
	file := filepath.Join(dir, report.FileRun)
	for text, want := range map[string]string{
		`{"suite": "old"}`:                 `has no "format"`,
		`{"format": 99, "suite": ["new"]}`: "use a newer peerlab",
		`{"format": 2, "suite": 7}`:        "run.json: json: ",
		`{`:                                "run.json: unexpected end",
	} {
		testfile.Write(t, file, text)
		if _, err := report.Read(file); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

// TestPageIsRebuilt rebuilds the page of a saved run, with and without its events.
func TestPageIsRebuilt(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := report.Write(partition(t), dir); err != nil {
		t.Fatal(err)
	}
	want, err := os.ReadFile(filepath.Join(dir, report.FilePage))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{dir, filepath.Join(dir, report.FileRun)} {
		if err := os.Remove(filepath.Join(dir, report.FilePage)); err != nil {
			t.Fatal(err)
		}
		page, err := report.Rebuild(path)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(page); err != nil || !bytes.Equal(got, want) {
			t.Errorf("the page rebuilt from %s differs from the original (%v)", path, err)
		}
	}
	if err := os.Remove(filepath.Join(dir, report.FileEvents)); err != nil {
		t.Fatal(err)
	}
	if _, err := report.Rebuild(dir); err != nil {
		t.Errorf("rebuild without events: %v", err)
	}
}

// TestPageIsBounded checks the size of pages for runs with too many events or too much text.
func TestPageIsBounded(t *testing.T) {
	t.Parallel()
	need.Slow(t)
	r := &record.Run{Suite: "flood", Peers: []string{"alice"}}
	for i := range report.PageEvents + 500 {
		text := strings.Repeat(string(rune('a'+i%26)), 300) + time.Duration(i).String()
		e := &eventv1.Event{Node: "alice", Seq: uint64(i + 1), What: &eventv1.Event_Shown{Shown: &eventv1.Shown{Text: text}}}
		r.Events = append(r.Events, record.Event{At: time.Duration(i) * time.Microsecond, Event: e})
	}
	var page bytes.Buffer
	if err := report.WritePage(&page, r); err != nil {
		t.Fatal(err)
	}
	if left, want := dataOf(t, page.String()).Blocks[0].Left, report.PageEvents+500; left != want {
		t.Errorf("the page leaves out %d events; want all %d, because they appear in no picture", left, want)
	}
	r.Events = r.Events[:report.PageEvents]
	if err := report.WritePage(&page, r); err != nil {
		t.Fatal(err)
	}
	if page.Len() > 10<<20 {
		t.Errorf("two pages take %d bytes, want at most 10 MiB", page.Len())
	}
}
