package eval

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
)

// lockedStore is like a database with an open transaction.
type lockedStore struct{ unlocked chan struct{} }

func (s *lockedStore) put()   { <-s.unlocked }
func (s *lockedStore) Close() { <-s.unlocked }

// startStore starts an application whose command "put" and whose Close block, and runs a line of eval.
func startStore(t *testing.T, store *lockedStore) (app.App, *command.Executor) {
	t.Helper()
	start := func(context.Context, app.Peer) (*lockedStore, error) { return store, nil }
	a := app.New("store", start, app.Func("put", "write", (*lockedStore).put),
		Command(func(*lockedStore) map[string]any { return nil }))()
	table, err := command.New(a.Commands()...)
	if err := errors.Join(err, a.Start(t.Context(), nil)); err != nil {
		t.Fatal(err)
	}
	x := &command.Executor{Table: table}
	if err := x.Execute(t.Context(), "eval 1", &app.Env{Out: io.Discard}).Err; err != nil {
		t.Fatal(err)
	}
	return a, x
}

func TestStopFailsIfCloseHangsAfterCode(t *testing.T) {
	t.Parallel()
	for takes, want := range map[time.Duration]error{7 * time.Second: nil, time.Hour: context.DeadlineExceeded} {
		synctest.Test(t, func(t *testing.T) {
			store := &lockedStore{make(chan struct{})}
			a, _ := startStore(t, store)
			time.AfterFunc(takes, func() { close(store.unlocked) })
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			if got := a.Stop(ctx); !errors.Is(got, want) {
				t.Errorf("Close takes %v: got %v, want %v", takes, got, want)
			}
			<-store.unlocked
		})
	}
}

func TestStopReturnsIfATransactionBlocksACommandAndClose(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := &lockedStore{make(chan struct{})}
		defer close(store.unlocked)
		a, x := startStore(t, store)
		go x.Execute(t.Context(), "put", &app.Env{Out: io.Discard})
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := a.Stop(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want a timeout for the running command", err)
		}
	})
}
