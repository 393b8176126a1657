package report_test

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// FuzzSavedRun checks that a saved run is either refused with the name of its file, or gives a
// report: a page without foreign markup, valid XML, and files that can be read again.
func FuzzSavedRun(f *testing.F) {
	const events = `{"atNs":5,"seq":"1","node":"a","monoNs":"3","joined":{"peer":"b","id":"1"}}
{"atNs":7,"node":"a","fault":{"rule":"drop","active":true}}
{"atNs":9,"life":1,"seq":"2","node":"b","message":{"id":"a/1","from":"a","text":"<script>"}}`
	for _, run := range []string{
		`{"format":2}`,
		`{"format":2,"suite":"</title>","duration_ns":9,"peers":["a","b"],"sections":[{"title":"s"}],
"lives":[{"peer":"a","to_ns":9,"end":"died"}],"problems":[{"text":"a died","details":["\u001b"]}]}`,
		`{"format":2,"peers":["a"],"steps":[{"line":1,"text":"a init","status":"failed","error":"no","details":["x"]}],
"invariants":[{"name":"i","violations":[{"message":"m","proof":[{"atNs":1,"node":"a"}],"operations":[{}]}]}]}`,
		`{"format":2,"measures":[{"name":"m","rate":true,"samples":[{"peer":"a","to_ns":9,"value":2}],"p50":1,"max":2}],
"steps":[{"depth":1,"status":"passed","outputs":[{"peer":"a","lines":["x"],"after":1}]}],"operations":[{"peer":"a"}]}`,
		`{"format":3}`,
	} {
		f.Add([]byte(run), []byte(events))
	}
	dir := f.TempDir()
	f.Fuzz(func(t *testing.T, runJSON, eventsJSONL []byte) {
		run, err := readFiles(t, dir, runJSON, eventsJSONL)
		if err != nil {
			if !strings.Contains(err.Error(), report.FileRun) && !strings.Contains(err.Error(), report.FileEvents) {
				t.Fatalf("the error names no file: %v", err)
			}
			return
		}
		checkReport(t, run)
		var saved bytes.Buffer
		if err := report.WriteEvents(&saved, "", run.Events); err != nil {
			t.Fatal(err)
		}
		again, err := report.ReadEvents(&saved)
		same := func(a, b record.Event) bool { return a.At == b.At && a.Life == b.Life && proto.Equal(a.Event, b.Event) }
		if err != nil || !slices.EqualFunc(again, run.Events, same) {
			t.Fatalf("the events after saving: got %v, %v; want %v", again, err, run.Events)
		}
	})
}

// readFiles reads a run from files with these contents.
func readFiles(t *testing.T, dir string, run, events []byte) (*record.Run, error) {
	t.Helper()
	for name, text := range map[string][]byte{report.FileRun: run, report.FileEvents: events} {
		testfile.Write(t, filepath.Join(dir, name), text)
	}
	return report.Read(dir)
}

// checkReport writes the page and the reports for CI.
func checkReport(t *testing.T, run *record.Run) {
	t.Helper()
	var page, junit bytes.Buffer
	if err := errors.Join(report.WritePage(&page, run), report.WriteJUnit(&junit, run), report.WriteTAP(io.Discard, run)); err != nil {
		t.Fatal(err)
	}
	if elements, _ := markup(t, page.Bytes()); elements["script"] != 2 || elements["img"] != 0 {
		t.Errorf("the page has these elements, want 2 scripts and no image: %v", elements)
	}
	if got := dataOf(t, page.String()); len(got.Steps) != len(run.Steps) || len(got.Peers) != len(run.Peers) {
		t.Errorf("the page has %d steps and %d peers, want %d and %d", len(got.Steps), len(got.Peers), len(run.Steps), len(run.Peers))
	}
	if err := xml.Unmarshal(junit.Bytes(), new(struct{})); err != nil {
		t.Errorf("%s is not XML: %v", report.FileJUnit, err)
	}
}
