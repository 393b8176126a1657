package app_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math"
	"math/big"
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
)

func same[T any](v T) T { return v }

// execute runs a line as a peer does, and returns its JSON or its error.
func execute(t *testing.T, line string, specs ...app.Spec) string {
	t.Helper()
	table, err := command.New(specs...)
	if err != nil {
		return "start: " + err.Error()
	}
	o := (&command.Executor{Table: table}).Execute(t.Context(), line, &app.Env{Out: io.Discard, Members: demo{}.Members})
	switch {
	case o.Usage():
		return "usage: " + o.Err.Error()
	case o.Err != nil:
		return "error: " + o.Err.Error()
	}
	return o.JSON
}

type (
	label string
	link  struct {
		Name string
		Next *link `json:"successor"`
	}
	contact struct {
		app.Addr
		RTT    time.Duration
		Month  time.Month
		Secret string `json:"-"`
		Done   chan int
	}
	vote struct {
		For  string
		term int //nolint:unused // set by reflection
	}
	fragile struct{}
	pending struct{ err error }
)

func (*fragile) UnmarshalText([]byte) error { panic("broken") }
func (p pending) Error() error              { return p.err }

func TestFunc(t *testing.T) {
	t.Parallel()
	ring, nested, endless := &link{Name: "a"}, map[string]any{}, &link{}
	ring.Next, nested["self"] = ring, nested
	for range 2000 {
		endless = &link{Next: endless}
	}
	for _, tt := range []struct {
		usage      string
		fn         any
		line, want string // want is a prefix
	}{
		{"f TEXT N", strings.Repeat, "f ab 2", `"abab"`},
		{"f N", same[uint8], "f 300", `usage: f: N: "300" is not a whole number from 0 to 255`},
		{"f N", same[int8], "f -128", `-128`},
		{"f N", same[int8], "f 128", `usage: f: N: "128" is not a whole number from -128 to 127`},
		{"f X", same[float32], "f 0.1", `0.1`},
		{"f X", math.Sqrt, "f -1", `"NaN"`},
		{"f B", same[bool], "f true", `true`},
		{"f D", same[time.Duration], "f 90", `"1m30s"`},
		{"f L", same[label], "f x", `"x"`},
		{"f B", same[[]byte], "f hi", `"hi"`},
		{"f ID", same[[2]byte], "f 0aff", `"0aff"`},
		{"f IP", same[netip.Addr], "f ::1", `"::1"`},
		{"f N", same[*big.Int], "f 123456789012345678901", `123456789012345678901`},
		{"f X", same[fragile], "f x", `error: the command panicked: broken`},
		{"f WHO", func(m app.Member) []string { return m.Apps }, "f bob", `["notes"]`},
		{"f WHO", same[app.Member], "f eve", `error: WHO: this peer knows no member "eve"`},
		{"f N...", func(_ context.Context, n ...int) []int { return n }, "f 1 2", `[1,2]`},
		{"f N", func(n ...int) []int { return n }, "f", `[]`},
		{"f TEXT...", same[string], "f a b", `"a b"`},
		{"f [N]", same[int], "f", `0`},
		{"f L", same[link], `f '{"name": "a"}'`, `{"name":"a","successor":null}`},
		{"f L", same[link], `f '{"nom": "a"}'`, `usage: f: L: json: unknown field "nom"`},
		{"f M", same[map[int]bool], `f '{"2": true, "1": false}'`, `{"1":false,"2":true}`},
		{"f A", same[[1]int], `f [1,2]`, `usage: f: A: the list has 2 elements`},
		{"f S SEP", strings.Cut, "f a=b =", `["a","b",true]`},
		{"f N", strconv.Atoi, "f x", `error: strconv.Atoi`},
		{"f", func() []contact { return []contact{{Month: 5}} }, "f", `[{"member":"","service":"","rtt":"0s","month":"May"}]`},
		{"f", func() []*link { return []*link{nil} }, "f", `[{"name":null,"successor":null}]`},
		{"f", func() *string { return nil }, "f", `null`},
		{"f", func() *link { return ring }, "f", `{"name":"a","successor":"(cycle)"}`},
		{"f", func() any { return nested }, "f", `{"self":"(cycle)"}`},
		{"f", func() app.Record { return app.Record{{Name: "m", Value: nested}} }, "f", `{"m":{"self":"(cycle)"}}`},
		{"f", func() *link { return endless }, "f", `error: the result is too large`},
		{"f", func() (*time.Time, int) { return nil, 1 }, "f", `[null,1]`},
		{"f", func() error { return (*net.AddrError)(nil) }, "f", `error: <nil>`},
		{"f", func() error { return (*strconv.NumError)(nil) }, "f", `error: the command panicked`},
		{"f", func() pending { return pending{io.EOF} }, "f", `error: EOF`},
		{"f TEXT", strings.Repeat, "", `start: command "f": strings.Repeat is a func(string, int) string: the usage text names`},
		{"f A B C", strings.Repeat, "", `start: command "f": strings.Repeat: it is a func(string, int) string, but`},
		{"f R", io.ReadAll, "", `start: command "f": io.ReadAll: R: a value of type io.Reader cannot be typed`},
		{"f D", time.After, "", `start: command "f": time.After: a result of type <-chan time.Time cannot be shown`},
		{"f", func() []struct{ term int } { return []struct{ term int }{{1}} }, "f", `[{"term":1}]`},
		{"f V", same[[]vote], `f '[{"for":"a"},{"term":2}]'`, `[{"for":"a"},{"for":""}]`},
		{"f", func() [][]byte { return [][]byte{{0xff, 1}, []byte("blue")} }, "f", `["ff01","blue"]`},
		{"f", func() map[[2]int]bool { return map[[2]int]bool{{1, 20}: true, {1, 2}: true} }, "f", `{"[1 20]":true,"[1 2]":true}`},
		{"f B", func(b []byte) bool { return string(b) == "\xff\x01" }, "f bytes(hex:ff01)", `true`},
		{"f KEY", func(key string, _ ...func(*link)) string { return key }, "f k", `"k"`},
		{"f TEXT...", strings.FieldsSeq, "f a b", `["a","b"]`},
		{"f URL", (*url.URL).Hostname, "f http://a/b", `"a"`},
		{"f", 7, "", `start: command "f": got int`},
	} {
		if got := execute(t, tt.line, app.Func(tt.usage, "test", tt.fn)); !strings.HasPrefix(got, tt.want) {
			t.Errorf("%T, %q: got %s, want %s", tt.fn, tt.line, got, tt.want)
		}
	}
}

func TestMethods(t *testing.T) {
	t.Parallel()
	start := func(context.Context, app.Peer) (*bytes.Buffer, error) { return bytes.NewBufferString("ab"), nil }
	for _, of := range []any{bytes.NewBufferString("ab"), (*bytes.Buffer)(nil), same[*bytes.Buffer]} {
		a := app.New("b", start, app.Methods("b", of)...)()
		if err := a.Start(t.Context(), nil); err != nil {
			t.Fatal(err)
		}
		for _, step := range [][2]string{{"b write-string c", "1"}, {"b string", `"abc"`}, {"b skipped", `{"ReadFrom":"READER: a value of type io.Reader cannot be typed; call it with eval`},
			{"b read-from", `usage: unknown command "b read-from"; "b skipped" says`}} {
			if got := execute(t, step[0], a.Commands()...); !strings.HasPrefix(got, step[1]) {
				t.Errorf("%T, %s: got %s, want %s", of, step[0], got, step[1])
			}
		}
	}
}

func TestCommandReplacesMethod(t *testing.T) {
	t.Parallel()
	start := func(context.Context, app.Peer) (int, error) { return 7, nil }
	a := app.New("b", start, append(app.Methods("b", new(bytes.Buffer)), app.Func("b len", "test", same[int]))...)()
	if err := a.Start(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	if got := execute(t, "b len", a.Commands()...); got != "7" {
		t.Errorf("got %s, want 7", got)
	}
}

func TestCommandReplacesMethodWithoutNew(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"b len", "blen"} {
		specs := append(app.Methods("b", new(bytes.Buffer)), app.Func(name, "test", func() int { return 7 }))
		if got := execute(t, name, specs...); got != "7" {
			t.Errorf("%s: got %s, want 7", name, got)
		}
	}
}

func ExampleFunc() {
	spec := app.Func("text repeat TEXT N", "repeat a text", strings.Repeat)
	args := app.NewArgs(map[string][]string{"text": {"ab"}, "n": {"3"}}, nil) // as for "text repeat ab 3"
	fmt.Println(spec.Run(context.Background(), &app.Env{}, args))
	// Output: ababab <nil>
}

func ExampleMethods() {
	for _, spec := range app.Methods("flag", new(atomic.Bool)) {
		fmt.Println(spec.Example, "#", spec.Summary)
	}
	// Output:
	// flag compare-and-swap true true # CompareAndSwap(bool, bool) bool
	// flag load # Load() bool
	// flag store true # Store(bool)
	// flag swap true # Swap(bool) bool
}
