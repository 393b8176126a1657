package app_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/health"
	healthv1 "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// diary notes what happens to an application.
type diary struct{ entries []string }

func (d *diary) Receive(_ app.Member, text []byte) { d.entries = append(d.entries, string(text)) }
func (d *diary) Close()                            { d.entries = append(d.entries, "closed") }
func (*diary) Register(r grpc.ServiceRegistrar)    { healthv1.RegisterHealthServer(r, health.NewServer()) }

func (d *diary) wait(ctx context.Context) {
	<-ctx.Done()
	time.Sleep(time.Second) //nolint:forbidigo // the time is virtual
	d.entries = append(d.entries, "returned")
}

func (d *diary) app() app.App {
	start := func(context.Context, app.Peer) (*diary, error) { return d, nil }
	return app.New("diary", start, app.Func("wait", "wait", (*diary).wait))()
}

func TestStopWaitsForCommandsBeforeClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var d diary
		a := d.app()
		for range 2 {
			if got := execute(t, "wait", a.Commands()...); got != "error: not started" {
				t.Errorf("while stopped: got %s", got)
			}
			errStart := a.Start(t.Context(), nil)
			a.(app.Receiver).Receive(app.Member{}, []byte("received"))
			go execute(t, "wait", a.Commands()...)
			synctest.Wait()
			if err := errors.Join(errStart, a.Stop(t.Context())); err != nil {
				t.Fatal(err)
			}
		}
		if want := slices.Repeat([]string{"received", "returned", "closed"}, 2); !slices.Equal(d.entries, want) {
			t.Errorf("got %q, want %q", d.entries, want)
		}
	})
}

type registry struct{ *grpc.ServiceDesc }

func (r *registry) RegisterService(desc *grpc.ServiceDesc, _ any) { r.ServiceDesc = desc }

func TestServicesAnswerWhileTheValueRuns(t *testing.T) {
	var r registry
	a := new(diary).app()
	a.(app.Registrar).Register(&r)
	for _, want := range []codes.Code{codes.FailedPrecondition, codes.OK} {
		if _, err := r.Methods[0].Handler(nil, t.Context(), func(any) error { return nil }, nil); status.Code(err) != want {
			t.Errorf("got %v, want %s", err, want)
		}
		_ = a.Start(t.Context(), nil)
	}
}

// store has counted one error, and always has the same item.
type store struct{}

func (store) get() link             { return link{Name: "a"} }
func (store) Metrics() []app.Metric { return []app.Metric{{Name: "errors_total"}, {Name: "items"}} }

func (store) Measure() []app.Sample {
	return []app.Sample{{Name: "errors_total", Value: 1}, {Name: "items", Value: 1}}
}

func (s store) Model() map[string]app.Model {
	return map[string]app.Model{"get": func(any, app.Args) (any, any) { return nil, s.get() }}
}

func startStore(t *testing.T) app.App {
	t.Helper()
	start := func(context.Context, app.Peer) (store, error) { return store{}, nil }
	a := app.New("store", start, app.Func("get", "get", store.get))()
	if err := a.Start(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	return a
}

func TestCountersOutliveAStop(t *testing.T) {
	a := startStore(t)
	err := a.Stop(t.Context())
	if got, want := fmt.Sprint(a.(app.Meter).Measure()), "[{errors_total [] 1}]"; err != nil || got != want {
		t.Errorf("got %s and error %v, want %s", got, err, want)
	}
}

func TestAModelEncodesResultsLikeItsFunc(t *testing.T) {
	a := startStore(t)
	_, result := a.(app.Modeler).Model()["get"](nil, app.Args{})
	got, err := command.JSON(result)
	if want := execute(t, "get", a.Commands()...); err != nil || got != want {
		t.Errorf("got %s and error %v, want %s", got, err, want)
	}
}

func ExampleNew() {
	start := func(ctx context.Context, _ app.Peer) (*atomic.Int64, error) { return new(atomic.Int64), ctx.Err() }
	newCounter := app.New("count", start, app.Func("count add N", "add a number", (*atomic.Int64).Add))

	// A program would call peerlab.Main(newCounter).
	ctx, counter := context.Background(), newCounter()
	add, args := counter.Commands()[0], app.NewArgs(map[string][]string{"n": {"3"}}, nil)
	fmt.Println(add.Run(ctx, nil, args))
	_ = counter.Start(ctx, nil)
	fmt.Println(add.Run(ctx, nil, args))
	// Output:
	// <nil> not started
	// 3 <nil>
}
