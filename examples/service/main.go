// Command service is an HTTP server that caches the files of a directory. When an instance changes a
// file, all others evict it from their caches.
package main

import (
	"context"
	"errors"
	"flag"
	"io"
	"log"
	"log/slog"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"sync"
	"syscall"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/peer"
)

func main() {
	cfg := peer.Config{Logger: slog.Default()}
	flag.StringVar(&cfg.Name, "name", "", "unique name of this instance")
	flag.StringVar(&cfg.Group, "group", "service", "the instances with this name work together")
	flag.StringVar(&cfg.Bootstrap, "bootstrap", "", "where to find the others, such as dns:service:7946")
	flag.StringVar(&cfg.Listen, "listen", "127.0.0.1:0", "address for calls from the others")
	flag.StringVar(&cfg.Gossip, "gossip", "127.0.0.1:0", "address for gossip")
	flag.StringVar(&cfg.Advertise, "advertise", "", "address of this instance for the others")
	flag.StringVar(&cfg.Coordinator, "coordinator", "", "set by the suite")
	flag.BoolVar(&cfg.Insecure, "insecure", false, "use a network without TLS")
	addr := flag.String("http", "127.0.0.1:0", "address for users")
	files := &cache{files: map[string][]byte{}}
	flag.StringVar(&files.dir, "dir", ".", "directory with the files")
	flag.Parse()
	ctx, _ := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	p, err := peer.Start(ctx, cfg, files)
	if err != nil {
		log.Fatal(err)
	}
	http.Handle("/peer/", http.StripPrefix("/peer", p.Handler()))
	http.Handle("/", files)
	go func() { log.Fatal(http.ListenAndServe(*addr, nil)) }()
	select {
	case <-ctx.Done():
	case <-p.Done():
		log.Println("no longer in the group:", p.Err())
	}
	if err := p.Close(); err != nil { // it leaves gracefully, so that the others do not wait for this instance
		log.Fatal(err)
	}
}

// cache is an HTTP handler, and an application of the peer.
type cache struct {
	dir   string
	peer  app.Peer
	mu    sync.Mutex
	files map[string][]byte // the files that users have read
}

func (*cache) Name() string                                { return "cache" }
func (c *cache) Start(_ context.Context, p app.Peer) error { c.peer = p; return nil }
func (*cache) Stop(context.Context) error                  { return nil }
func (*cache) Commands() []app.Spec                        { return nil }

// Receive evicts a file that another instance has changed.
func (c *cache) Receive(_ app.Member, name []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.files, string(name))
}

// Observe clears the cache when the membership changes, because other instances may have changed
// files during a partition.
func (c *cache) Observe(app.MemberEvent) {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.files)
}

// ServeHTTP answers GET /NAME and PUT /NAME.
func (c *cache) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name := filepath.Base(r.URL.Path)
	path := filepath.Join(c.dir, name)
	text, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 1<<20))
	c.mu.Lock() // so that the cache never keeps an old text
	switch {
	case err != nil:
	case r.Method == http.MethodPut:
		delete(c.files, name)
		err = errors.Join(os.WriteFile(path, text, 0o600), c.peer.Broadcast([]byte(name)))
	case c.files[name] == nil:
		c.files[name], err = os.ReadFile(path)
	}
	text = c.files[name] // empty after a PUT
	c.mu.Unlock()
	if err != nil {
		http.Error(w, err.Error(), http.StatusNotFound)
	}
	_, _ = w.Write(text)
}
