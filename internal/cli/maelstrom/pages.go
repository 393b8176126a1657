package maelstrom

import (
	"html/template"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/testcoord/workload"
)

// This file has the web pages of "maelstrom serve". The store is the directory in which "maelstrom
// test" saves its runs, as Maelstrom does: one subdirectory WORKLOAD/TIME for each.

// storePages is an http.Handler that shows the runs in a store and their files. Its value is the
// path of the store. It does not follow symlinks that lead out of the store.
type storePages string

// storeRow is a line of a page: a run, or the files of a directory.
type storeRow struct {
	Time              time.Time
	Workload, Verdict string
	Files             []storeLink
}

type storeLink struct{ Name, URL string }

const storePage = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="color-scheme" content="light dark">
<title>{{.Title}} – peerlab</title>
<style>
body { font: 16px system-ui; margin: 2em }
td { padding: .3em 1.5em .3em 0 }
a { margin-right: .7em }
.valid { color: #2a8a3e }
.invalid { color: #d6453d; font-weight: bold }
</style>
<h1>{{.Title}}</h1>
<table>
{{range .Rows}}<tr>
{{if .Workload}}<td>{{.Time.Format "2006-01-02 15:04:05"}}<td>{{.Workload}}<td class="{{.Verdict}}">{{.Verdict}}{{end}}
<td>{{range .Files}}<a href="{{.URL}}">{{.Name}}</a> {{end}}
{{else}}<tr><td>No runs yet. Run "maelstrom test" in this server's working directory.
{{end}}</table>
`

func (s storePages) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !report.AllowRead(w, r) {
		return
	}
	w.Header().Set("Content-Security-Policy", "frame-ancestors 'none'; connect-src 'none'; form-action 'none'")
	name := strings.Trim(r.URL.Path, "/")
	root, err := os.OpenRoot(string(s))
	if err != nil {
		if name == "" && os.IsNotExist(err) {
			showRows(w, "Runs", nil)
		} else {
			http.Error(w, "cannot read the store: "+err.Error(), http.StatusNotFound)
		}
		return
	}
	defer func() { _ = root.Close() }()
	files := root.FS()
	info, err := fs.Stat(files, name)
	switch {
	case name == "":
		showRows(w, "Runs", storedRuns(files))
	case err == nil && info.IsDir():
		showRows(w, name, []storeRow{{Files: linksIn(files, name)}})
	case err == nil && info.Mode().IsRegular():
		serveStored(w, r, root, name)
	default:
		http.NotFound(w, r)
	}
}

func showRows(w http.ResponseWriter, title string, rows []storeRow) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	page := template.Must(template.New("").Parse(storePage))
	_ = page.Execute(w, map[string]any{"Title": title, "Rows": rows}) // the browser may have gone
}

// serveStored sends a file. All files but reports are plain text, because nodes determine their
// content.
func serveStored(w http.ResponseWriter, r *http.Request, root *os.Root, name string) {
	file, err := root.Open(name)
	if err != nil {
		http.Error(w, err.Error(), http.StatusForbidden)
		return
	}
	defer func() { _ = file.Close() }()
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	if path.Base(name) == report.FilePage {
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
	}
	http.ServeContent(w, r, "", time.Time{}, file)
}

// storedRuns returns the runs of a store, the newest first.
func storedRuns(files fs.FS) (rows []storeRow) {
	workloads, _ := fs.ReadDir(files, ".") // there are none after an error
	for _, w := range workloads {
		if !w.IsDir() {
			continue
		}
		runs, _ := fs.ReadDir(files, w.Name())
		for _, run := range runs {
			if began, err := time.Parse(storeTime, run.Name()); err == nil && run.IsDir() {
				dir := path.Join(w.Name(), run.Name())
				rows = append(rows, storeRow{began, w.Name(), storedVerdict(files, dir), linksIn(files, dir)})
			}
		}
	}
	slices.SortStableFunc(rows, func(a, b storeRow) int { return b.Time.Compare(a.Time) })
	return rows
}

// storedVerdict returns the verdict in the last line of a run's results.
func storedVerdict(files fs.FS, dir string) string {
	const most = 16 << 20 // bytes
	name := path.Join(dir, fileResults)
	if info, err := fs.Stat(files, name); err == nil && info.Mode().IsRegular() && info.Size() <= most {
		text, _ := fs.ReadFile(files, name) // an unreadable file has no verdict
		for verdict, value := range ednVerdicts {
			if strings.HasSuffix(strings.TrimSpace(string(text)), ":valid? "+value+"}") {
				return workload.Word(verdict)
			}
		}
	}
	return "no result"
}

// linksIn returns a link to each file of a directory.
func linksIn(files fs.FS, dir string) (links []storeLink) {
	entries, _ := fs.ReadDir(files, dir) // there are none after an error
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") {
			links = append(links, storeLink{e.Name(), (&url.URL{Path: path.Join("/", dir, e.Name())}).String()})
		}
	}
	return links
}
