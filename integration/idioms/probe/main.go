// Command probe is an application of ordinary Go. The tag "libraries" adds popular libraries.
package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/app/eval"
)

func main() {
	code := eval.Command(func(n *node) map[string]any { return map[string]any{"n": n, "after": time.AfterFunc} })
	peerlab.Main(app.New("p", start, append(app.Methods("p", (*node)(nil)), code)...))
}

// node is one life of a peer. Each exported method is a command: InitWorker is "p init-worker".
type node struct {
	clocks
	ctx     context.Context
	peer    app.Peer
	dir     string
	closers []func() error
}

func start(ctx context.Context, peer app.Peer) (*node, error) {
	dir, err := peer.Dir()
	return &node{ctx: ctx, peer: peer, dir: dir}, err
}

func (n *node) onClose(f func() error) { n.closers = append(n.closers, f) }

func (n *node) Close() (err error) {
	for _, f := range n.closers {
		err = errors.Join(err, f())
	}
	return err
}

// path resolves a relative name in the peer's directory.
func (n *node) path(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(n.dir, name)
}

func (n *node) Read(name string) string { return string(must(os.ReadFile(n.path(name)))) }

func (n *node) Write(name, text string) error { return os.WriteFile(n.path(name), []byte(text), 0o600) }

// check fails the command, and so the suite, if there is an error.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
