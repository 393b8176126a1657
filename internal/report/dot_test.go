package report_test

import (
	"bytes"
	"encoding/xml"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/report/reporttest"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

func withGraphs(names ...string) *record.Run {
	r := &record.Run{}
	for _, name := range names {
		r.Graphs = append(r.Graphs, record.Graph{Name: name, At: time.Second, Nodes: []record.GraphNode{
			{Peer: "a", Component: 1, Neighbours: []int{1, 3}}, {Peer: "b", Component: 1}, {Peer: "c", Component: 2}, {Peer: "d"},
		}})
	}
	return r
}

func TestDOTFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	has := func(when string, want ...string) {
		t.Helper()
		paths, _ := filepath.Glob(filepath.Join(dir, "*.dot"))
		if got := phrase.Each(paths, filepath.Base); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", when, got, want)
		}
	}
	if err := report.Write(withGraphs("shape", "Shape", "../shape.2"), dir); err != nil {
		t.Fatal(err)
	}
	has("after Write", "graph-_shape_2.dot", "graph-shape.2.dot", "graph-shape.dot")
	first := filepath.Join(dir, "graph-shape.dot")
	golden(t, "graph-shape.dot", []byte(testfile.Read(t, first)))

	if err := os.Rename(first, filepath.Join(dir, "graph-mine.dot")); err != nil {
		t.Fatal(err)
	}
	if _, err := report.Rebuild(dir); err != nil {
		t.Fatal(err)
	}
	has("after Rebuild", "graph-_shape_2.dot", "graph-mine.dot", "graph-shape.2.dot", "graph-shape.dot")
	if err := report.Clear(dir); err != nil {
		t.Fatal(err)
	}
	has("after Clear", "graph-mine.dot")
}

func TestSiteServesDOT(t *testing.T) {
	t.Parallel()
	site := report.NewSite()
	defer site.Close()
	site.Begin(&record.Run{}, "").Finish(withGraphs("shape"), nil)
	for _, path := range []string{"/graph-shape.dot", "/runs/1/graph-shape.dot"} {
		w := httptest.NewRecorder()
		site.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
		if !strings.Contains(w.Body.String(), `"a" -> "b"`) {
			t.Errorf("%s: got %d %q, want the graph", path, w.Code, w.Body)
		}
	}
}

// TestHostileTextsInDOT lets Graphviz draw the graphs, and reads the names in its pictures.
func TestHostileTextsInDOT(t *testing.T) {
	t.Parallel()
	need.Programs(t, "dot")
	dir, r := t.TempDir(), reporttest.HostileRun()
	if err := report.Write(r, dir); err != nil {
		t.Fatal(err)
	}
	files, _ := filepath.Glob(filepath.Join(dir, "*.dot"))
	pictures, err := exec.CommandContext(t.Context(), "dot", append([]string{"-Tsvg"}, files...)...).Output()
	if err != nil || len(files) != len(r.Graphs) {
		t.Fatalf("got %d files and %v, want %d files", len(files), err, len(r.Graphs))
	}
	var texts []string
	for dec := xml.NewDecoder(bytes.NewReader(pictures)); dec.InputOffset() < int64(len(bytes.TrimSpace(pictures))); {
		var picture struct {
			Texts []string `xml:"g>g>text"`
		}
		if err := dec.Decode(&picture); err != nil {
			t.Fatal(err)
		}
		texts = append(texts, picture.Texts...)
	}
	words := func(s string) string { return strings.Join(strings.Fields(s), " ") } // Graphviz changes spaces
	texts = phrase.Each(texts, words)
	for _, g := range r.Graphs {
		for _, n := range g.Nodes {
			want := words(phrase.Shorten(phrase.Clean(n.Peer)))
			if want != "" && !slices.Contains(texts, want) {
				t.Errorf("no picture has the name %q", want)
			}
		}
	}
}
