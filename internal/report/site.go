package report

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/record"
)

// maxKeptPages is the maximum number of pages of ended runs. Each may take 5 MB.
const maxKeptPages = 16

// Site is a read-only http.Handler that shows the runs of a session while they are running. If
// there are several suites or rounds, "/" is an index. Otherwise it is the page of the latest run.
// Site is safe for concurrent use.
type Site struct {
	*changeFeed           // wakes the readers of the index
	many        bool      // guarded by mu; whether "/" is the index
	index       Index     // guarded by mu; its entries have the pages
	latest      *LivePage // guarded by mu; the page of the latest run
}

// NewSite returns a site without a run.
func NewSite() *Site {
	s := &Site{changeFeed: newFeed(context.Background()), index: Index{Rows: []Entry{}, Live: true}}
	s.latest = newLivePage(s, &record.Run{Suite: "No run has started yet"})
	return s
}

// Expect sets whether there will be several runs. If so, "/" is their index.
func (s *Site) Expect(many bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.many != many {
		s.many = many
		s.latest.forceReload()
		s.changed()
	}
}

// Begin adds a run and returns its page. The caller must pass all changes of the run to the page's
// Follow method, and call Finish at the end.
func (s *Site) Begin(run *record.Run, name string) *LivePage {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.many {
		s.latest.forceReload()
	}
	s.latest = newLivePage(s, run)
	s.index.Add(EntryOf(s.latest.run, name, ""))
	e := &s.index.Rows[len(s.index.Rows)-1]
	e.page, e.Link = s.latest, fmt.Sprintf("runs/%d/", e.Number)
	s.evictPage()
	s.changed()
	return s.latest
}

// finished updates the entry of a run in the index.
func (s *Site) finished(p *LivePage, run *record.Run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, e := range s.index.Rows {
		if e.page == p {
			now := EntryOf(run, e.Name, e.Link)
			now.Number, now.page = e.Number, p
			s.index.Rows[i] = now
		}
	}
	s.changed()
}

// evictPage removes a page if there are too many, preferably of a run that passed. The caller holds
// mu.
func (s *Site) evictPage() {
	var ended []*Entry // with a page
	for i := range s.index.Rows {
		if e := &s.index.Rows[i]; e.page != nil && e.Status != record.Running {
			ended = append(ended, e)
		}
	}
	if len(ended) > maxKeptPages {
		passed := slices.IndexFunc(ended, func(e *Entry) bool { return e.Status == record.Passed })
		gone := ended[max(passed, 0)]
		gone.page.close()
		gone.page, gone.Link = nil, ""
	}
}

// Close ends all streams, so that the server can shut down.
func (s *Site) Close() { s.close() }

// AllowRead sets the headers that keep other web sites from using a page. It refuses requests that do
// more than read, and then returns false.
func AllowRead(w http.ResponseWriter, r *http.Request) bool {
	h := w.Header()
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cache-Control", "no-store")
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		h.Set("Allow", "GET, HEAD")
		http.Error(w, "this page is read-only", http.StatusMethodNotAllowed)
		return false
	}
	return true
}

// ServeHTTP serves the index or a single run at "/", and each of several runs at "/runs/N/". The
// server must check the host name of requests.
func (s *Site) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !AllowRead(w, r) {
		return
	}
	index, many, latest := s.list()
	rest, isRun := strings.CutPrefix(r.URL.Path, "/runs/")
	switch {
	case isRun:
		serveRun(w, r, rest, index, many)
	case r.URL.Path == "/" && many:
		v := index.page()
		servePage(w, "index.html", v, v)
	case r.URL.Path == "/events" && r.URL.Query().Has("index"):
		s.serveIndexStream(w, r)
	default:
		latest.serveHTTP(w, r, r.URL.Path, "")
	}
}

func serveRun(w http.ResponseWriter, r *http.Request, rest string, index Index, many bool) {
	name, path, slash := strings.Cut(rest, "/")
	i := slices.IndexFunc(index.Rows, func(e Entry) bool { return e.Link == "runs/"+name+"/" })
	up := ""
	if many {
		up = "../../"
	}
	switch {
	case i < 0:
		http.Error(w, "no report for this run; use --report DIR to keep the reports of all runs", http.StatusNotFound)
	case !slash:
		http.Redirect(w, r, "/runs/"+name+"/", http.StatusMovedPermanently)
	default:
		index.Rows[i].page.serveHTTP(w, r, "/"+path, up)
	}
}

// list returns the data of the index, and the page that is at "/" if many is false.
func (s *Site) list() (index Index, many bool, latest *LivePage) {
	s.mu.Lock()
	defer s.mu.Unlock()
	index = s.index
	index.Rows = slices.Clone(index.Rows)
	return index, s.many, s.latest
}

// serveIndexStream sends the complete index after each change.
func (s *Site) serveIndexStream(w http.ResponseWriter, r *http.Request) {
	s.serve(w, r, func(stream sseStream) bool {
		index, many, _ := s.list()
		if !many {
			stream.resync()
			return false
		}
		data, err := json.Marshal(index)
		return err == nil && stream.send("event: runs\ndata: "+string(data)+"\n\n")
	})
}
