package report_test

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"unicode"

	"golang.org/x/net/html"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/report/reporttest"
)

// markup returns the elements and attribute names of a page. It fails the test if the page has
// unexpected markup.
func markup(t *testing.T, page []byte) (elements map[string]int, attributes []string) {
	t.Helper()
	doc, err := html.Parse(bytes.NewReader(page))
	if err != nil {
		t.Fatal(err)
	}
	elements = map[string]int{}
	for n := range doc.Descendants() {
		if n.Type == html.CommentNode {
			t.Errorf("there is a comment in the page: %q", n.Data)
		}
		if n.Type != html.ElementNode {
			continue
		}
		elements[n.Data]++
		for _, a := range n.Attr {
			attributes = append(attributes, a.Key)
			if strings.HasPrefix(strings.TrimSpace(strings.ToLower(a.Val)), "javascript:") {
				t.Errorf("attribute %s of %s is %q", a.Key, n.Data, a.Val)
			}
		}
	}
	slices.Sort(attributes)
	return elements, slices.Compact(attributes)
}

func TestHostileTextsInPage(t *testing.T) {
	t.Parallel()
	var page bytes.Buffer
	if err := report.WritePage(&page, reporttest.HostileRun()); err != nil {
		t.Fatal(err)
	}
	elements, attributes := markup(t, page.Bytes())
	for name, want := range map[string]int{"script": 2, "style": 1, "img": 0, "svg": 0, "x": 0, "title": 1, "iframe": 0} {
		if elements[name] != want {
			t.Errorf("the page has %d %s elements, want %d", elements[name], name, want)
		}
	}
	for _, a := range attributes {
		if strings.HasPrefix(a, "on") || a == "style" || a == "src" {
			t.Errorf("an element has the attribute %q", a)
		}
	}
	if bytes.ContainsAny(page.Bytes(), "\x00\x07\x1b\x7f") {
		t.Error("the page has control characters")
	}
	if strings.ContainsRune(page.String(), '\u202e') {
		t.Error("the page has characters that reorder text")
	}
}

// pageData is the part of a page's data that these tests check.
type pageData struct {
	Peers  []string
	Steps  []record.Step
	Blocks []struct{ Left int }
}

// dataOf returns the data in a page. It fails the test if a browser could interpret some of the
// data as markup.
func dataOf(t *testing.T, page string) pageData {
	t.Helper()
	_, rest, _ := strings.Cut(page, `<script type="application/json" id="data">`)
	data, _, _ := strings.Cut(rest, "</script>")
	if strings.ContainsAny(data, "<>&\u2028\u2029") {
		t.Error("the data has characters that a browser may take for markup")
	}
	var d pageData
	if err := json.Unmarshal([]byte(data), &d); err != nil {
		t.Fatalf("the data cannot be read: %v", err)
	}
	return d
}

// casesOf returns the number of test cases for a run in reports for CI.
func casesOf(r *record.Run) int { return len(r.Steps) + len(r.Problems) + len(r.Invariants) }

func TestHostileTextsInData(t *testing.T) {
	t.Parallel()
	var page bytes.Buffer
	if err := report.WritePage(&page, reporttest.HostileRun()); err != nil {
		t.Fatal(err)
	}
	d := dataOf(t, page.String())
	if len(d.Peers) != len(reporttest.Hostile) || len(d.Steps) != 3*len(reporttest.Hostile) {
		t.Errorf("the data has %d peers and %d steps, want %d and %d", len(d.Peers), len(d.Steps), len(reporttest.Hostile), 3*len(reporttest.Hostile))
	}
}

func TestHostileTextsInJUnit(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	r := reporttest.HostileRun()
	if err := report.WriteJUnit(&out, r, r); err != nil {
		t.Fatal(err)
	}
	known := []string{"testsuites", "testsuite", "properties", "property", "testcase", "failure", "error", "skipped", "system-out"}
	dec := xml.NewDecoder(&out)
	cases := 0
	for {
		token, err := dec.Token()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		if start, ok := token.(xml.StartElement); ok {
			if !slices.Contains(known, start.Name.Local) {
				t.Errorf("JUnit has no element %s", start.Name.Local)
			}
			if start.Name.Local == "testcase" {
				cases++
			}
		}
	}
	if want := 2 * casesOf(r); cases != want {
		t.Errorf("there are %d cases, want %d", cases, want)
	}
}

func TestHostileTextsInTAP(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	r := reporttest.HostileRun()
	if err := report.WriteTAP(&out, r); err != nil {
		t.Fatal(err)
	}
	points := 0
	for _, line := range strings.Split(out.String(), "\n") {
		if strings.ContainsFunc(line, unicode.IsControl) {
			t.Errorf("line %q has control characters", line)
		}
		if strings.HasPrefix(line, "ok ") || strings.HasPrefix(line, "not ok ") {
			points++
		} else if line != "" && line[0] != ' ' && line[0] != '#' && line != "TAP version 14" && !strings.HasPrefix(line, "1..") {
			t.Errorf("line %q is unexpected", line)
		}
		if description, _, directive := strings.Cut(line, " # SKIP"); directive && strings.HasSuffix(description, `\`) {
			t.Errorf("line %q has a directive that comes from a peer's text", line)
		}
	}
	if want := casesOf(r); points != want {
		t.Errorf("there are %d test points, want %d", points, want)
	}
}

func TestHostileTextsInIndex(t *testing.T) {
	t.Parallel()
	count := func(page string) int {
		doc, err := html.Parse(strings.NewReader(page))
		if err != nil {
			t.Fatal(err)
		}
		n := 0
		for node := range doc.Descendants() {
			if node.Type == html.ElementNode {
				n += 1 + len(node.Attr)
			}
		}
		return n
	}
	indexOf := func(x *report.Index) string {
		var page strings.Builder
		if err := report.WriteIndex(&page, x); err != nil {
			t.Fatal(err)
		}
		return page.String()
	}
	var x report.Index
	want := count(indexOf(&x))
	for _, s := range reporttest.Hostile {
		x.Add(report.EntryOf(&record.Run{Over: true, Suite: s, File: s, Runner: s, Problems: []record.Problem{{Text: s}}}, s, report.LinkTo("x-1")))
	}
	text := indexOf(&x)
	if got := count(text); got != want {
		t.Errorf("the page has %d elements and attributes, want %d", got, want)
	}
	if strings.ContainsAny(text, "\x1b\x07\u202e") || strings.Contains(text, "<script>document") {
		t.Error("a text was not escaped")
	}
}
