// Command raftwal is a lab for peers that keep a log with hashicorp/raft-wal.
package main

import (
	"context"
	"sync/atomic"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"

	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
)

// A file of the log has room for about 100 entries.
const (
	fileSize  = 1 << 20
	entrySize = 10_000
)

func main() { peerlab.Main(func() app.App { return &journal{} }) }

type journal struct{ log atomic.Pointer[wal.WAL] }

func (j *journal) Name() string { return "journal" }

func (j *journal) Start(_ context.Context, p app.Peer) error {
	dir, err := p.Dir()
	if err != nil {
		return err
	}
	log, err := wal.Open(dir, wal.WithSegmentSize(fileSize))
	j.log.Store(log)
	return err
}

func (j *journal) Stop(context.Context) error { return j.log.Swap(nil).Close() }

func (j *journal) Commands() []app.Spec {
	return []app.Spec{{
		Name: "journal add", Summary: "add entries", Example: "journal add 10",
		Params: []app.Param{{Name: "count", Kind: app.Int}}, Run: j.add,
	}}
}

func (j *journal) add(_ context.Context, _ *app.Env, a app.Args) (any, error) {
	log := j.log.Load()
	if log == nil {
		return nil, app.ErrNotStarted
	}
	for range a.Int("count") {
		last, err := log.LastIndex()
		if err == nil {
			err = log.StoreLog(&raft.Log{Index: last + 1, Term: 1, Data: make([]byte, entrySize)})
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, nil
}
