package report

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"io"
	"net/http"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
)

// This file writes the HTML page of a run: one file that works offline. A template renders its
// tables. Scripts, which are embedded with the run's data as JSON, draw its diagrams. A live page
// is one that a server updates during the run.

// runFiles are the style and script files of the page.
var runFiles = []string{
	"page.css", "dom.js", "data.js", "axis.js", "faults.js", "rows.js", "lanes.js", "density.js",
	"diagram.js", "follow.js", "moment.js",
	"bands.js", "program.js", "legend.js", "gossip.js", "states.js", "json.js", "state.js", "state.css",
	"beliefs.js", "matrix.js", "plot.js", "news.js", "steps.js", "list.js", "live.js",
	"panels.css", "logs.js", "latency.js", "measures.css", "layout.js", "graph.js", "measures.js", "main.js",
}

// runPage is the data for the template, which escapes the texts of peers.
type runPage struct {
	*record.Run
	pageAssets
	liveStatus
	Title  string
	Failed []record.Step // the test cases that failed
	Groups []measureGroup
}

// liveStatus is the additional data of a live page.
type liveStatus struct {
	Next  string `json:"next"`  // the ID of the latest message in the page; empty if the page is not live
	Going bool   `json:"going"` // whether the run has not ended
	Now   string `json:"-"`     // what the run is doing now
	Up    string `json:"-"`     // the URL of the list of runs, or ""
}

// runData is the JSON that the scripts of the page read.
type runData struct {
	Peers    []string         `json:"peers"`
	Lives    []record.Life    `json:"lives"`
	Steps    []record.Step    `json:"steps"`
	Sections []record.Section `json:"sections"`
	Measures []measureGroup   `json:"measures"`
	Duration int64            `json:"us"` // microseconds
	Blocks   []eventBlock     `json:"blocks"`
	// NoMembership is set if the peers run no membership protocol, so there are no views to draw.
	NoMembership bool `json:"noMembership,omitempty"`
	programTrace
	liveStatus
}

// WritePage writes a run as one HTML file that works offline.
func WritePage(w io.Writer, r *record.Run) error {
	return writePage(w, "page.html", newRunPage(r, []eventBlock{encodeRun(r)}, liveStatus{}))
}

func newRunPage(r *record.Run, log []eventBlock, f liveStatus) runPage {
	groups := groupsOf(r)
	return runPage{
		Run: r, liveStatus: f, Title: titleOf(r), Failed: testCasesOf(r, r.Failures()), Groups: groups,
		pageAssets: newAssets(f.Next != "", runData{
			Peers: phrase.Each(r.Peers, shortText), Lives: phrase.Each(r.Lives, shortLife),
			Steps:    phrase.Each(r.Steps, shortStep),
			Sections: phrase.Each(r.Sections, shortSection), Measures: groups,
			Duration: r.Duration.Microseconds(), Blocks: log, liveStatus: f,
			programTrace: traceOf(r), NoMembership: measure.WithoutMembership(r),
		}, runFiles...),
	}
}

// shortLife returns the record of one process of a peer, reduced to what the scripts need. It
// truncates the peer's name exactly as in the events, so that the two still match.
func shortLife(l record.Life) record.Life {
	return record.Life{Peer: shortText(l.Peer), From: l.From, To: l.To, End: shortText(l.End)}
}

func shortSection(s record.Section) record.Section {
	return record.Section{Title: shortText(s.Title), Start: s.Start, Duration: s.Duration}
}

// shortStep returns a step without the details that only the table needs.
func shortStep(s record.Step) record.Step {
	return record.Step{
		Line: s.Line, Text: shortText(s.Text), Round: shortText(s.Round), Section: shortText(s.Section), Status: s.Status,
		Start: s.Start, Duration: s.Duration, CheckResult: record.CheckResult{Err: shortText(s.Err)},
	}
}

func formatSeconds(d time.Duration) string { return fmt.Sprintf("%.3f s", d.Seconds()) }

// symbols are for people who cannot see the colour of a status.
var symbols = map[record.Status]string{record.Passed: "✓", record.Failed: "✗", record.Running: "▸", record.Skipped: "–"}

const detailsShown = 60

var templateFuncs = template.FuncMap{
	"took": phrase.Duration, "at": formatSeconds, "clean": tableText, "short": shortText, "uncut": phrase.Clean,
	"counted": phrase.Counted, "barsOf": barsOf,
	"headlineOf": headlineOf,
	"symbol":     func(s record.Status) string { return symbols[s] },
	"first":      func(lines []string) []string { return phrase.FirstLines(lines, detailsShown) },
}

// pageFiles has the parts of the pages. All scripts of a page together are one program.
//
//go:embed page
var pageFiles embed.FS

func pageFile(name string) string {
	text, err := pageFiles.ReadFile("page/" + name)
	if err != nil {
		panic(err) // the program was built without this file
	}
	return string(text)
}

// pageAssets has the parts that the templates of all pages need.
type pageAssets struct {
	Style  template.CSS
	Script template.JS
	// CSP is the page's content security policy. It allows the page's own style and script.
	CSP string
	// Data is the data for the scripts.
	Data any
}

// newAssets returns the assets of a page with these style and script files, which must be in the
// right order. A live page may send requests to its server.
func newAssets(live bool, data any, files ...string) pageAssets {
	style, script, connect := "", "(() => {\n\"use strict\";\n", "'none'"
	for _, name := range files {
		if strings.HasSuffix(name, ".css") {
			style += pageFile(name)
		} else {
			script += pageFile(name)
		}
	}
	script += "})();\n"
	if live {
		connect = "'self'"
	}
	policy := "default-src 'none'; script-src " + digest(script) + "; style-src " + digest(style) +
		"; img-src data:; connect-src " + connect + "; base-uri 'none'; form-action 'none'"
	return pageAssets{Style: template.CSS(style), Script: template.JS(script), CSP: policy, Data: data}
}

func digest(s string) string {
	sum := sha256.Sum256([]byte(s))
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}

func writePage(w io.Writer, name string, view any) error {
	page, err := template.New(name).Funcs(templateFuncs).ParseFS(pageFiles, "page/"+name, "page/chart.svg")
	if err == nil {
		err = page.Execute(w, view)
	}
	if err != nil {
		return fmt.Errorf("page: %w", err)
	}
	return nil
}

func servePage(w http.ResponseWriter, name string, a pageAssets, view any) {
	var page bytes.Buffer
	if err := writePage(&page, name, view); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", a.CSP+"; frame-ancestors 'none'")
	_, _ = w.Write(page.Bytes())
}
