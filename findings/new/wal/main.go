// Command wal is a lab for peers that keep a journal with tidwall/wal.
package main

import (
	"context"
	"path/filepath"
	"strings"
	"sync"

	"github.com/tidwall/wal"

	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
)

func main() { peerlab.Main(func() app.App { return &journal{} }) }

type journal struct {
	mu  sync.Mutex
	log *wal.Log // guarded by mu; nil while the application is stopped
}

func (j *journal) Name() string { return "journal" }

func (j *journal) Start(_ context.Context, p app.Peer) error {
	dir, err := p.Dir()
	if err != nil {
		return err
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.log, err = wal.Open(filepath.Join(dir, "wal"), nil)
	return err
}

func (j *journal) Stop(context.Context) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	err := j.log.Close()
	j.log = nil
	return err
}

func (j *journal) Commands() []app.Spec {
	return []app.Spec{
		{Name: "journal add", Summary: "add an entry", Example: "journal add milk", Params: []app.Param{{Name: "text", Kind: app.Word}}, Run: j.run(add)},
		{Name: "journal list", Summary: "show all entries", Example: "journal list", Run: j.run(list)},
	}
}

func (j *journal) run(f func(*wal.Log, app.Args) (any, error)) func(context.Context, *app.Env, app.Args) (any, error) {
	return func(_ context.Context, _ *app.Env, a app.Args) (any, error) {
		j.mu.Lock()
		defer j.mu.Unlock()
		if j.log == nil {
			return nil, app.ErrNotStarted
		}
		return f(j.log, a)
	}
}

func add(l *wal.Log, a app.Args) (any, error) {
	last, err := l.LastIndex()
	if err != nil {
		return nil, err
	}
	return nil, l.Write(last+1, []byte(a.String("text")))
}

func list(l *wal.Log, _ app.Args) (any, error) {
	last, err := l.LastIndex()
	if err != nil {
		return nil, err
	}
	var all []string
	for i := uint64(1); i <= last; i++ {
		b, err := l.Read(i)
		if err != nil {
			return nil, err
		}
		all = append(all, string(b))
	}
	return strings.Join(all, " "), nil
}
