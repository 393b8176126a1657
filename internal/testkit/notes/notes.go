// Package notes is an application for tests: it keeps a note in a file.
//
//	alice note write "buy milk" --sync
//	alice note read
package notes

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"peerlab.example/peerlab/app"
)

// Notes is the application.
type Notes struct{ peer app.Peer }

// New returns the application of one peer.
func New() *Notes { return &Notes{} }

// Name implements app.App.
func (*Notes) Name() string { return "note" }

// Start implements app.App.
func (n *Notes) Start(_ context.Context, p app.Peer) error {
	n.peer = p
	return nil
}

// Stop implements app.App.
func (*Notes) Stop(context.Context) error { return nil }

// Commands implements app.App.
func (n *Notes) Commands() []app.Spec {
	return []app.Spec{
		{
			Name: "note write", Summary: "replace the note", Example: "note write milk --sync",
			Params: []app.Param{{Name: "text", Kind: app.Word}},
			Flags:  []app.Flag{{Name: "sync", Kind: app.Bool, Summary: "make it survive a crash"}},
			Run: func(_ context.Context, _ *app.Env, args app.Args) (any, error) {
				return nil, n.write(args.String("text"), args.Bool("sync"))
			},
		},
		{
			Name: "note read", Summary: "show the note", Example: "note read",
			Run: func(context.Context, *app.Env, app.Args) (any, error) {
				path, err := n.path()
				if err != nil {
					return nil, err
				}
				text, err := os.ReadFile(path)
				return string(text), err
			},
		},
	}
}

func (n *Notes) write(text string, sync bool) error {
	path, err := n.path()
	if err != nil {
		return err
	}
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	if sync {
		err = errors.Join(err, f.Sync())
		if dir, err := os.Open(filepath.Dir(path)); err == nil { // Windows cannot sync it
			_ = dir.Sync()
			_ = dir.Close()
		}
	}
	return errors.Join(err, f.Close())
}

func (n *Notes) path() (string, error) {
	if n.peer == nil {
		return "", app.ErrNotStarted
	}
	dir, err := n.peer.Dir()
	return filepath.Join(dir, "note"), err
}
