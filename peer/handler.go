package peer

import (
	"cmp"
	"fmt"
	"net/http"
)

// Handler serves three paths. Mount it in your own server.
//
//	/metrics   in the text format of Prometheus
//	/healthz   fails if the peer is not in its group
//	/readyz    also fails until the peer has found a member, or knows that it is the first one
func (p *Peer) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
		_ = p.inner.WriteMetrics(w) // the client may be gone
	})
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { p.answer(w, p.health()) })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		p.answer(w, cmp.Or(p.health(), p.inner.Ready()))
	})
	return mux
}

// answer writes the result of a check.
func (p *Peer) answer(w http.ResponseWriter, err error) {
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	if p.inner.Tuning().Off { // nobody knows who is alive
		_, _ = fmt.Fprintln(w, "ok")
		return
	}
	_, _ = fmt.Fprintf(w, "ok: %d members\n", p.inner.Alive())
}

// health returns why the peer does not work, or nil.
func (p *Peer) health() error {
	if err := p.Err(); err != nil {
		return err
	}
	if p.inner.Alive() == 0 {
		return errNoMember
	}
	return nil
}
