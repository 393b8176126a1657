package report

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"peerlab.example/peerlab/internal/record"
)

// LivePage is the live page of a run on a Site. It never waits for readers. It is safe for concurrent
// use.
//
// During the run, the page itself has no steps or events. Its script gets them from a stream, which
// begins with the first step.
type LivePage struct {
	*changeFeed // provides mu, changed and serve
	site        *Site

	// epoch is a random prefix of the IDs of stream messages, which look like "EPOCH.7". A browser
	// that presents another epoch has an outdated page, and is told to reload. It is guarded by mu.
	epoch    string
	run      *record.Run     // guarded by mu; the run's description, or its result once done is set
	log      []eventBlock    // guarded by mu; one block with the events, once the run is done
	events   []record.Event  // guarded by mu; the events so far, for the dissemination curves
	enc      *eventEncoder   // guarded by mu
	faults   liveFaults      // guarded by mu
	states   liveStates      // guarded by mu
	messages []streamMessage // guarded by mu; all messages so far, with the IDs from 1
	done     bool            // guarded by mu
	now      string          // guarded by mu; the latest text passed to Now
}

// streamMessage is one server-sent event.
type streamMessage struct {
	kind string // "block", "steps", "lives", "faults", "states", "now" or "done"
	data []byte
}

func newLivePage(s *Site, run *record.Run) *LivePage {
	header := *run
	header.Events, header.Steps, header.Lives, header.Readings, header.Over = nil, nil, nil, nil, false
	faults := liveFaults{book: record.New(record.Run{Peers: run.Peers})}
	return &LivePage{changeFeed: newFeed(s.ctx), site: s, epoch: rand.Text(), run: &header, enc: newEncoder(), faults: faults}
}

// Follow updates the page. Sections, problems, measures, invariants and logs only appear after Finish.
func (p *LivePage) Follow(c record.Change) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.done:
	case c.Begin != nil:
		p.run = c.Begin
	case c.Event != nil && c.Event.GetLogLine() == nil:
		p.enc.follow(*c.Event)
		p.faults.follow(c)
		p.events = append(p.events, *c.Event)
		p.changed()
	case c.Reading != nil:
		p.states.follow(*c.Reading)
		p.changed()
	case c.Step != nil:
		p.enqueue("steps", []record.Step{shortStep(*c.Step)})
	case c.Life != nil:
		p.faults.follow(c)
		p.enqueue("lives", []record.Life{shortLife(*c.Life)})
	}
}

// Now shows what the run is doing, such as the names of the peers that it is waiting for.
func (p *LivePage) Now(words string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if words = tableText(words); words != p.now && !p.done {
		p.now = words
		p.enqueue("now", words)
	}
}

// Finish shows the result of the run. If the run could not start, run is nil and err is the reason.
func (p *LivePage) Finish(run *record.Run, err error) {
	p.mu.Lock()
	if run == nil {
		header := *p.run
		header.Interrupted = err == nil
		run = &header
	}
	result := *run
	result.Over = true
	if err != nil && run.OK() {
		result.Problems = append(slices.Clip(run.Problems), record.Problem{Text: err.Error()})
	}
	p.run, p.log = &result, []eventBlock{encodeRun(&result)}
	p.done, p.now = true, ""
	p.states, p.events = liveStates{}, nil
	result.Events = nil // p.log has them in less memory
	p.enqueue("done", struct{}{})
	p.mu.Unlock()
	p.site.finished(p, &result)
}

// forceReload makes all readers reload the page, because another page has taken its place.
func (p *LivePage) forceReload() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.epoch = rand.Text()
	p.changed()
}

// enqueue queues a message and wakes the readers. The caller holds the lock.
func (p *LivePage) enqueue(kind string, what any) {
	data, err := json.Marshal(what)
	if err != nil {
		return // cannot happen with our types
	}
	p.messages = append(p.messages, streamMessage{kind, data})
	p.changed()
}

// messagesSince first queues the pending events, faults and states. Then it returns the messages
// from number after+1 on. If epoch and after do not belong to this page, ok is false, and the
// reader must reload the page.
func (p *LivePage) messagesSince(epoch string, after int) (messages []streamMessage, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if hasEvents := len(p.enc.next.Time) > 0; !p.done && hasEvents {
		p.enqueue("block", p.enc.take())
	}
	if update := p.faults.takeUpdate(); !p.done && update != nil {
		p.enqueue("faults", update)
	}
	if update := p.states.takeUpdate(); !p.done && update != nil {
		p.enqueue("states", update)
	}
	if epoch != p.epoch || after < 0 || after > len(p.messages) {
		return nil, false
	}
	return p.messages[after:], true
}

// serveHTTP serves the page, its event stream, its dissemination curves and its graphs. up is the
// URL of the list of runs, or "".
func (p *LivePage) serveHTTP(w http.ResponseWriter, r *http.Request, path, up string) {
	switch path {
	case "/":
		p.mu.Lock()
		status := liveStatus{Next: p.epoch + ".0", Going: !p.done, Now: p.now, Up: up}
		switch {
		case p.done && strings.HasPrefix(r.URL.Path, "/runs/"):
			status.Next = "" // no stream, because browsers open only six per host
		case p.done: // only the messages that come later
			status.Next = fmt.Sprintf("%s.%d", p.epoch, len(p.messages))
		}
		v := newRunPage(p.run, p.log, status)
		p.mu.Unlock()
		servePage(w, "page.html", v.pageAssets, v)
	case "/events":
		p.serveStream(w, r)
	case "/news":
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(p.disseminations())
	default:
		p.serveDOT(w, r, strings.TrimPrefix(path, "/"))
	}
}

// disseminations returns the dissemination curves so far, which show how news spreads among the
// peers. Pages poll /news for them instead of streaming them, because each event can change a whole
// curve.
func (p *LivePage) disseminations() *disseminationList {
	p.mu.Lock()
	sofar, log := *p.run, p.log
	sofar.Lives, sofar.Events = p.faults.book.Run().Lives, p.events
	p.mu.Unlock()
	if log != nil {
		return log[0].News
	}
	return disseminationsOf(&sofar, sofar.Aligned())
}

func (p *LivePage) serveDOT(w http.ResponseWriter, r *http.Request, name string) {
	p.mu.Lock()
	write := dotFiles(p.run.Graphs)[name]
	p.mu.Unlock()
	if write == nil {
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Content-Type", "text/vnd.graphviz; charset=utf-8")
	_ = write(w) // fails only if the browser has gone
}

// serveStream sends messages to a page. Browsers reconnect with the ID of their last message.
func (p *LivePage) serveStream(w http.ResponseWriter, r *http.Request) {
	id := r.Header.Get("Last-Event-ID")
	if id == "" {
		id = r.URL.Query().Get("after")
	}
	epoch, number, _ := strings.Cut(id, ".")
	after, err := strconv.Atoi(number)
	if err != nil {
		after = -1 // makes the browser reload the page
	}
	p.serve(w, r, func(s sseStream) bool {
		messages, ok := p.messagesSince(epoch, after)
		if !ok {
			s.resync()
			return false
		}
		for _, m := range messages {
			after++
			if !s.send(fmt.Sprintf("id: %s.%d\nevent: %s\ndata: %s\n\n", epoch, after, m.kind, m.data)) {
				return false
			}
		}
		return true
	})
}
