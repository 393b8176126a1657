package report

import (
	"cmp"
	"io"
	"net/url"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// FileIndex is the name of the page that lists several runs, next to the directories of their reports.
const FileIndex = "index.html"

// SearchStep marks a run that really stands for a search: many runs of "peerlab explore", with a
// step for each finding. It is the text of the last step, whose first detail is the summary line of
// the search.
const SearchStep = "the search"

// maxIndexRows is the maximum number of runs in an index. Older runs that passed are only counted.
const maxIndexRows = 2000

// Entry is a run in an index.
type Entry struct {
	// Number is the number of the run, from 1.
	Number int `json:"n"`
	// Name is the unique name of the run, such as "chat, round 2".
	Name   string `json:"name"`
	File   string `json:"file"`
	Runner string `json:"runner"`
	Seed   uint64 `json:"seed,string"` // a string, because numbers in JavaScript have only 53 bits
	Peers  int    `json:"peers"`
	// Status is Running, Passed or Failed.
	Status record.Status `json:"status"`
	Counts record.Counts `json:"counts"`
	// Checks is Counts in words. It is empty for a run without peers, such as a search, whose steps
	// are findings and not checks.
	Checks string `json:"checks"`
	// Search is the summary line of a search, or "". The index shows it instead of counting pages.
	Search string `json:"search,omitempty"`
	// First is the first failure with its reason, or "".
	First string    `json:"first"`
	Start time.Time `json:"start"`
	// Duration is 0 until the run has ended.
	Duration time.Duration `json:"ns"`
	// Link is the URL of the run's page, relative to the index. It is empty if there is no page.
	Link string `json:"link"`

	page *LivePage // the page on a Site, or nil
}

// EntryOf returns the entry for a run.
func EntryOf(r *record.Run, name, link string) Entry {
	e := Entry{
		Name: tableText(cmp.Or(name, r.Suite)), File: tableText(r.File), Runner: tableText(r.Runner),
		Seed: r.Seed, Peers: len(r.Peers),
		Status: record.Running, Start: r.Start.UTC(), Link: link,
	}
	if !r.Over {
		return e
	}
	e.Counts, e.Duration, e.Status = r.Count(), r.Duration, record.Failed
	if r.OK() {
		e.Status = record.Passed
	}
	if e.Peers > 0 {
		e.Checks = e.Counts.String()
	}
	if e.Peers == 0 && len(r.Steps) > 0 {
		last := r.Steps[len(r.Steps)-1]
		if last.Text == SearchStep && len(last.Details) > 0 {
			e.Search = tableText(last.Details[0])
		}
	}
	if failures := testCasesOf(r, r.Failures()); len(failures) > 0 {
		e.First = tableText(failures[0].Summary())
	}
	return e
}

// LinkTo returns the link to the page in a subdirectory of the index's directory.
func LinkTo(dir string) string {
	return (&url.URL{Path: "./" + dir + "/" + FilePage}).String()
}

// Index is a list of runs. The zero value is empty.
type Index struct {
	Rows []Entry `json:"rows"`
	Left int     `json:"left"` // the number of runs that are not listed
	Live bool    `json:"live"` // whether a server updates the list while runs go on
}

// Add adds a run, and sets its number.
func (x *Index) Add(e Entry) {
	e.Number = len(x.Rows) + x.Left + 1
	x.Rows = append(x.Rows, e)
	if len(x.Rows) > maxIndexRows {
		oldestPassed := slices.IndexFunc(x.Rows, func(o Entry) bool { return o.Status == record.Passed })
		gone := max(oldestPassed, 0) // if none has passed, the oldest run goes
		x.Rows = slices.Delete(x.Rows, gone, gone+1)
		x.Left++
	}
}

func (x *Index) page() pageAssets { return newAssets(x.Live, x, "page.css", "dom.js", "index.js") }

// WriteIndex writes an index as one HTML file, which needs no other files except the linked pages.
func WriteIndex(w io.Writer, x *Index) error {
	return writePage(w, "index.html", x.page())
}

// WriteIndexFile writes an index into a directory. The file is never incomplete.
func WriteIndexFile(x *Index, dir string) error {
	return writeFiles(dir, map[string]func(io.Writer) error{FileIndex: func(w io.Writer) error { return WriteIndex(w, x) }})
}
