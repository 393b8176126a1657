package eval

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

type counter struct{ N int }

func (c *counter) Add(n int) { c.N += n }
func (c counter) Get() int   { return c.N }

type Item struct {
	counter
	Name    string
	Term    *uint64
	Next    *Item
	Timeout time.Duration
	Addr    netip.Addr
	Hook    func(int) int
}

// pureVariables neither block nor start goroutines.
func pureVariables() map[string]any {
	return map[string]any{
		"item": &Item{Name: "a"}, "atoi": strconv.Atoi, "sprint": fmt.Sprint, "io.EOF": io.EOF, "none": nil,
		"all": slices.All[[]string], "sort": slices.SortFunc[[]int], "errors.Is": errors.Is,
		"eof":    func() error { return io.EOF },
		"pair":   func() (int, int) { return 1, 2 },
		"kind":   func(v any) string { return fmt.Sprintf("%T", v) },
		"name":   func(s fmt.Stringer) string { return s.String() },
		"keep":   func(ctx context.Context, _ ...int) context.Context { return ctx },
		"update": func(do func(*Item) error) error { return do(&Item{Name: "tx"}) },
	}
}

type session struct {
	*interpreter
	shown chan string
}

func newSession(t *testing.T) session {
	variables, shown := pureVariables(), make(chan string, 10)
	maps.Copy(variables, map[string]any{
		"after": time.AfterFunc,
		"block": func(c chan int) *Item { <-c; return &Item{Name: "unblocked"} },
		"parallel": func(n int, do func(int)) {
			var all sync.WaitGroup
			for i := range n {
				all.Go(func() { do(i) })
			}
			all.Wait()
		},
	})
	return session{newInterpreter(t.Context(), variables, func(text string) { shown <- text }), shown}
}

// answer returns the output, and then the result as JSON or the error.
func (s session) answer(ctx context.Context, code string) string {
	var out strings.Builder
	result, err := s.Run(ctx, &app.Env{Out: &out}, code)
	if err != nil {
		return "error: " + err.Error()
	}
	text, _ := command.JSON(result)
	return out.String() + text
}

func (s session) check(t *testing.T, code, want string) {
	t.Helper()
	if got := s.answer(t.Context(), code); got != want {
		t.Errorf("%s\n got: %s\nwant: %s", code, got, want)
	}
}
