package eval

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
)

// lockedStore is like a database with an open transaction.
type lockedStore struct{ unlocked chan struct{} }

func (s *lockedStore) put()   { <-s.unlocked }
func (s *lockedStore) Close() { <-s.unlocked }

type quietPeer struct{ app.Peer }

func (quietPeer) Logger() zerolog.Logger { return zerolog.Nop() }

func TestStopReturnsIfATransactionBlocksACommandAndClose(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := &lockedStore{make(chan struct{})}
		defer close(store.unlocked)
		start := func(context.Context, app.Peer) (*lockedStore, error) { return store, nil }
		a := app.New("store", start, app.Func("put", "write", (*lockedStore).put),
			Command(func(*lockedStore) map[string]any { return nil }))()
		table, err := command.New(a.Commands()...)
		if err := errors.Join(err, a.Start(t.Context(), quietPeer{})); err != nil {
			t.Fatal(err)
		}
		x, env := &command.Executor{Table: table}, &app.Env{Out: io.Discard}
		if err := x.Execute(t.Context(), "eval 1", env).Err; err != nil {
			t.Fatal(err)
		}
		go x.Execute(t.Context(), "put", env)
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := a.Stop(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want a timeout for the running command", err)
		}
	})
}
