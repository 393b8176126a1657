package eval

import (
	"context"
	"errors"
	"io"
	"runtime/debug"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/tasks"
)

func failAssertion() { panic("an entry was overwritten") }

// startPanicking starts an application whose functions panic. The channel gets the stack of each panic
// that the peer learns of, from a command or in the background.
func startPanicking(t *testing.T) (*command.Executor, chan string) {
	t.Helper()
	variables := pureVariables()
	variables["boom"] = failAssertion
	variables["boomLater"] = func() { <-time.After(time.Minute); failAssertion() }
	variables["booms"] = func(func(int) bool) { failAssertion() }
	variables["after"] = time.AfterFunc
	start := func(context.Context, app.Peer) (*Item, error) { return &Item{}, nil }
	a := app.New("my", start, Command(func(*Item) map[string]any { return variables }))()

	stacks, peer := make(chan string, 10), tasks.New(t.Context())
	peer.Guard = func(_ string, call func()) bool {
		defer func() { _ = recover(); stacks <- string(debug.Stack()) }()
		call()
		return true
	}
	table, err := command.New(a.Commands()...)
	if err := errors.Join(err, a.Start(peer.Context(), silentPeer{})); err != nil {
		t.Fatal(err)
	}
	x := &command.Executor{Table: table}
	x.Panics.Forward(func(p command.Panic) bool { stacks <- string(p.Stack); return true })
	return x, stacks
}

type silentPeer struct{ app.Peer }

func (silentPeer) Show(_, _ string) {}

func TestKindsOfFailures(t *testing.T) {
	t.Parallel()
	const mistake, panicked, failed = "a mistake", "a panic", "an ordinary error"
	for code, want := range map[string]string{
		`typo()`:                          mistake,
		`item.Nme`:                        mistake,
		`item.Add(1, 2)`:                  mistake,
		`item.Add("x")`:                   mistake,
		`_ = update(func(tx) { tx.Nme })`: mistake,
		`eof()`:                           failed,
		`item.Next.Name`:                  failed,
		`none.Name`:                       failed,
		`[]int{}[item.N]`:                 failed,
		`[]int{}[item.N-1]`:               failed,
		`1 / item.N`:                      failed,
		`f := func() { f() }; f()`:        failed,
		`boom()`:                          panicked,
		`for range booms {}`:              panicked,
		`_ = update(func(tx) { boom() })`: panicked,
		`c := make(chan int); after(0, func() { boom() }); <-c`: panicked,
		`after("1s", func() { boom() }); nil`:                   panicked,
		`boomLater()`:                                           panicked, // after the line was interrupted
	} {
		synctest.Test(t, func(t *testing.T) {
			x, stacks := startPanicking(t)
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			o := x.Execute(ctx, "eval "+code, &app.Env{Out: io.Discard})
			<-time.After(time.Hour)
			got := "no failure, or a wrong report"
			switch {
			case o.WrongCode():
				got = mistake
			case len(stacks) == 1 && strings.Contains(<-stacks, "eval.failAssertion("):
				got = panicked
			case len(stacks) == 0 && o.Err != nil:
				got = failed
			}
			if got != want {
				t.Errorf("%s: got %s (%v), want %s", code, got, o.Err, want)
			}
		})
	}
}
