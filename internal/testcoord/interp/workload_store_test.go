package interp

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
)

// storeHeader declares the commands of a store.
const storeHeader = `command get key = x
command put key value = x
command cas key old new = x
command add value = x
command list = x
peers alice bob carol
`

// A request is a command at a store. do performs it in the right way.
type request struct {
	peer, name string
	args       []string
	n          int // counts the requests, from 1
	do         func() (any, error)
	ctx        context.Context //nolint:containedctx // of this request
}

// A quirk answers a request in place of the store.
type quirk func(r request) (any, error)

// store has keys and a set, which all peers share.
type store struct {
	mu       sync.Mutex
	keys     map[string]string
	set      map[string]bool
	requests int
}

func newStore() *store { return &store{keys: map[string]string{}, set: map[string]bool{}} }

var errBusy = errors.New("leader not found")

func (s *store) do(name string, args []string) any {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch name {
	case "get":
		return s.keys[args[0]]
	case "put":
		s.keys[args[0]] = args[1]
	case "cas":
		same := s.keys[args[0]] == args[1]
		if same {
			s.keys[args[0]] = args[2]
		}
		return same
	case "add":
		s.set[args[0]] = true
	case "list":
		return strings.Join(slices.Sorted(maps.Keys(s.set)), ",")
	}
	return nil
}

// runAtStore runs steps with a store. q may be nil.
func runAtStore(t *testing.T, steps string, q quirk, changes ...func(*testOptions)) (*fakeLab, *result) {
	t.Helper()
	s := newStore()
	commands := func(peer string) *command.Table {
		table, err := command.New(phrase.Each([]string{"get", "put", "cas", "add", "list"}, func(name string) app.Spec {
			return app.Spec{
				Name: name, Summary: "for tests", Example: name,
				Params: []app.Param{{Name: "arg", Kind: app.Word, Optional: true, Repeated: true}},
				Run: func(ctx context.Context, _ *app.Env, a app.Args) (any, error) {
					s.mu.Lock()
					s.requests++
					r := request{peer: peer, name: name, args: a.All("arg"), n: s.requests, ctx: ctx}
					s.mu.Unlock()
					if r.do = func() (any, error) { return s.do(name, r.args), nil }; q == nil {
						return r.do()
					}
					return q(r)
				},
			}
		})...)
		if err != nil {
			t.Error(err)
		}
		return table
	}
	opt := testOptions{Commands: commands, RunOptions: RunOptions{Seed: 7}}
	opt.Faults = &kernel{} // fake peers have no events about faults
	for _, change := range changes {
		change(&opt)
	}
	l, r, err := runSuite(t, storeHeader+steps, opt, nil)
	if err != nil {
		t.Fatal(err)
	}
	return l, r
}

// runStore is like runAtStore, and also returns the last step that is a workload.
func runStore(t *testing.T, steps string, q quirk) (*fakeLab, *result, record.Step) {
	t.Helper()
	l, r := runAtStore(t, steps, q)
	for _, step := range slices.Backward(r.Steps) {
		if step.Kind == record.WorkloadStep && step.Status != record.Skipped {
			return l, r, step
		}
	}
	t.Fatalf("no workload has run\n%s", &l.out)
	return nil, nil, record.Step{}
}

// only applies a quirk to one command.
func only(name string, q quirk) quirk {
	return func(r request) (any, error) {
		if r.name != name {
			return r.do()
		}
		return q(r)
	}
}

// everyNth applies a quirk to one of n requests.
func everyNth(n int, q quirk) quirk {
	return func(r request) (any, error) {
		if r.n%n != 0 {
			return r.do()
		}
		return q(r)
	}
}

// rewrite changes the results of one command.
func rewrite(name string, change func(result any) (any, error)) quirk {
	return only(name, func(r request) (any, error) {
		result, _ := r.do()
		return change(result)
	})
}

// flaky is right, but slow, and fails in every way that a right program may.
func flaky(r request) (any, error) {
	_ = sleep.For(r.ctx, time.Duration(r.n%5)*10*time.Millisecond)
	switch r.n % 7 {
	case 0:
		return nil, errBusy
	case 1:
		return nil, app.NoEffect(errBusy)
	case 2:
		_, _ = r.do()
		return nil, errBusy
	case 3:
		time.AfterFunc(300*time.Millisecond, func() { _, _ = r.do() })
		if r.n%10 == 0 {
			<-r.ctx.Done()
		}
		return nil, errBusy
	}
	return r.do()
}

// TestChaosFollowsCommands checks that chaos sees the commands which the coordinator runs for a peer, but not the
// questions of rules.
func TestChaosFollowsCommands(t *testing.T) {
	t.Parallel()
	l, r, _ := runStore(t, `invariant all answer list != x
lab chaos freeze when event command longest 50ms for 10s &
lab sleep 5s
bob get x
wait
workload set add add read list for 1s
`, nil)
	if f := r.TimedFaults; len(f) != 1 || f[0].What != "freeze bob" || f[0].At < 5*time.Second || f[0].At > 5001*time.Millisecond {
		t.Errorf("got %v, want one freeze of bob at 5s\n%s", f, &l.out)
	}
}
