package app_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/tasks"
)

func ExampleEvery() {
	ctx, stop := context.WithCancel(context.Background()) // in an application, start receives the context
	defer stop()
	round := 0
	app.Every(ctx, time.Millisecond, func(context.Context) {
		round++
		fmt.Println("round", round)
		if round == 2 {
			stop()
		}
	})
	<-ctx.Done()
	// Output:
	// round 1
	// round 2
}

func TestEveryHasARandomPhaseAndNeverOverlaps(t *testing.T) {
	phases := map[time.Duration]bool{}
	for _, work := range []time.Duration{0, time.Minute, 3 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			start, calls := time.Now(), make(chan time.Duration, 9)
			app.Every(t.Context(), time.Hour, func(ctx context.Context) {
				calls <- time.Since(start)
				select {
				case <-time.After(work):
				case <-ctx.Done():
				}
			})
			first, second := <-calls, <-calls
			phases[first] = true
			if want := max(work, time.Hour); first >= time.Hour || second-first != want {
				t.Errorf("calls at %v and %v, want one within 1h and the next %v later", first, second, want)
			}
		})
	}
	if len(phases) == 1 {
		t.Errorf("all timers have the phase %v", phases)
	}
}

func TestStopWaitsForEveryUntilItsDeadline(t *testing.T) {
	for limit, want := range map[time.Duration]error{time.Hour: nil, time.Second: context.DeadlineExceeded} {
		synctest.Test(t, func(t *testing.T) {
			d := &diary{}
			a := app.New("diary", func(ctx context.Context, _ app.Peer) (*diary, error) {
				app.Every(ctx, time.Second, func(ctx context.Context) {
					<-ctx.Done()
					<-time.After(time.Minute)
					if want == nil {
						d.entries = append(d.entries, "done")
					}
				})
				return d, nil
			})()
			if err := a.Start(t.Context(), nil); err != nil {
				t.Fatal(err)
			}
			<-time.After(time.Second)
			ctx, cancel := context.WithTimeout(t.Context(), limit)
			defer cancel()
			if err := a.Stop(ctx); !errors.Is(err, want) || err == nil && !slices.Equal(d.entries, []string{"done", "closed"}) {
				t.Errorf("Stop returned %v after %q, want %v", err, d.entries, want)
			}
			<-time.After(time.Hour)
		})
	}
}

func TestOnlyARunningHandlerEndsTheContextBeforeStop(t *testing.T) {
	for _, handling := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var life context.Context
			a := app.New("diary", func(ctx context.Context, _ app.Peer) (*diary, error) {
				life = ctx
				return &diary{}, nil
			})()
			handlers := tasks.New(t.Context()) // as a peer has
			if err := a.Start(handlers.Attach(t.Context()), nil); err != nil {
				t.Fatal(err)
			}
			if handling {
				handlers.Go(func() { <-life.Done() })
			}
			if err := handlers.Stop(t.Context()); err != nil || (life.Err() != nil) != handling {
				t.Errorf("handling is %v: got error %v, and the context has error %v", handling, err, life.Err())
			}
			if err := a.Stop(t.Context()); err != nil || life.Err() == nil {
				t.Errorf("Stop returned %v, and the context has error %v, want it cancelled", err, life.Err())
			}
		})
	}
}
