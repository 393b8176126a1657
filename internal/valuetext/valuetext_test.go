package valuetext_test

import (
	"encoding/json"
	"io"
	"math"
	"net/netip"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"peerlab.example/peerlab/internal/testkit/property"
	"peerlab.example/peerlab/internal/valuetext"
)

type (
	role  int
	state uint8
	entry struct {
		Value []byte
		TTL   time.Duration
		ID    [2]byte
	}
	mixed[T any] struct {
		Value T
		value T
	}
	wrapper[T any] struct{ value T }
	guarded[T any] struct {
		mu     sync.Mutex
		nested wrapper[T]
		value  T
	}
	clock struct {
		mu    sync.Mutex
		ticks map[string]int
	}
	server struct {
		Name  string
		Peers map[int]int
		done  chan int
		seen  map[int]int
	}
)

func (r role) String() string  { return [...]string{"follower", "leader"}[r] }
func (s state) String() string { return [...]string{"up", "unknown"}[min(s, 1)] }

// format returns the exact text of a value, as for eval.
func format(v any) string { return formatWith(v, valuetext.Options{Shared: true, Unexported: true}) }

func formatWith(v any, options valuetext.Options) string {
	options.KeyText = valuetext.ExactText
	converted, err := valuetext.Convert([]reflect.Value{reflect.ValueOf(v)}, options)
	if err != nil {
		return "error: " + err.Error()
	}
	return valuetext.ExactText(converted.Tree)
}

func parses(t interface{ Fatalf(string, ...any) }, text string, want any) {
	got, err := valuetext.Parse(text, reflect.TypeOf(want))
	all := cmp.Exporter(func(reflect.Type) bool { return true })
	if err != nil || !reflect.DeepEqual(got.Interface(), want) && !cmp.Equal(got.Interface(), want, all, cmpopts.EquateEmpty()) {
		t.Fatalf("%s: got %#v, %v, want %#v", text, got, err, want)
	}
}

func roundTrip[T any](t *testing.T, values *rapid.Generator[T]) {
	t.Run(reflect.TypeFor[T]().String(), func(t *testing.T) {
		property.Check(t, func(t *rapid.T) {
			a, b := values.Draw(t, "a"), values.Draw(t, "b")
			for _, v := range []any{a, &a, []T{a, b}, &guarded[T]{nested: wrapper[T]{a}, value: b}, map[role][]*wrapper[T]{1: {nil, {b}}}} {
				parses(t, format(v), v)
			}
		})
	})
}

func TestRoundTrip(t *testing.T) {
	t.Parallel()
	texts := rapid.OneOf(rapid.String(), rapid.StringMatching(`(bytes\()?(hex:)?(ff|00|61|blue|\n){0,2}\)?`),
		rapid.Map(rapid.SliceOf(rapid.Byte()), func(b []byte) string { return string(b) }),
		rapid.SampledFrom([]string{"null", "bytes(blue)", "bytes(hex:ff)", format("bytes(hex:ff)")}))
	roundTrip(t, texts)
	roundTrip(t, rapid.Map(texts, func(s string) []byte { return []byte(s) }))
	roundTrip(t, rapid.MapOfN(texts, rapid.Uint64(), 0, 3))
	roundTrip(t, rapid.Map(rapid.IntRange(-2, 3), func(n int) role { return role(n) }))
	roundTrip(t, rapid.Make[state]())
	roundTrip(t, rapid.Make[entry]())
	roundTrip(t, rapid.MapOfN(rapid.Make[time.Duration](), rapid.Bool(), 0, 3))
	roundTrip(t, rapid.MapOfN(rapid.Make[struct{ X, Y int8 }](), rapid.Float32(), 0, 3))
	roundTrip(t, rapid.OneOf(rapid.Float64(), rapid.Just(math.Inf(-1))))
	roundTrip(t, rapid.Map(rapid.Make[[4]byte](), netip.AddrFrom4))
	roundTrip(t, rapid.Map(rapid.Int64(), func(n int64) time.Time { return time.Unix(0, n).UTC() }))
	roundTrip(t, rapid.Map(texts, func(s string) url.URL { return url.URL{Host: "h", User: url.UserPassword("a", s)} }))
}

func TestFormat(t *testing.T) {
	t.Parallel()
	for want, v := range map[string]any{
		`blue`:            []byte("blue"),
		`bytes(hex:ff01)`: []byte{0xff, 1},
		`{"value":"bytes(blue)","ttl":"1s","id":"0102"}`: entry{[]byte("blue"), time.Second, [2]byte{1, 2}},
		`["green"]`:                         [][]byte{[]byte("green")},
		`{"data":"text"}`:                   map[string]any{"data": []byte("text")},
		`["leader","unknown","unknown(7)"]`: []any{role(1), state(1), state(7)},
		`{"value":1}`:                       mixed[int]{1, 0},
		`{"ticks":{"a":1}}`:                 &clock{ticks: map[string]int{"a": 1}},
		`{"value":1,"value_":2}`:            mixed[int]{1, 2},
		`[[0,"a"]]`:                         slices.All([]string{"a"}),
		`error: EOF`:                        func(yield func(int, error) bool) { yield(0, io.EOF) },
		`{"(not shown)":"chan int"}`:        make(chan int),
	} {
		if got := format(v); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestParse(t *testing.T) {
	t.Parallel()
	for _, literal := range []string{"ff01", "0xff01", "hex:ff01", "bytes(a)", "bytes(hex:61)"} {
		parses(t, literal, []byte(literal))
	}
	parses(t, "1", role(1))
	parses(t, "bytes(hex:ff01)", [2]byte{0xff, 1})
	parses(t, "bytes(1234)", 1234)
	parses(t, `["bytes(blue)"]`, []string{"blue"})
	parses(t, `[1, 9007199254740993]`, []any{1.0, int64(9007199254740993)})
	parses(t, `["http://a/b"]`, []*url.URL{{Scheme: "http", Host: "a", Path: "/b"}})
	for text, of := range map[string]any{"king": role(0), `{"ttl":"x"}`: entry{}, `{"seen":{}}`: server{}, `{"[]":1}`: map[any]int{}} {
		if got, err := valuetext.Parse(text, reflect.TypeOf(of)); err == nil {
			t.Errorf("%s: got %v, want an error", text, got)
		}
	}
}

func TestStandardJSONKeepsItsMeaning(t *testing.T) {
	t.Parallel()
	type message struct {
		Entry  *entry
		Waits  map[time.Duration]role
		Quoted string `json:"q,string"`
		Ab, AB int
	}
	property.Check(t, func(t *rapid.T) {
		want := rapid.Make[message]().Draw(t, "message")
		text, _ := json.MarshalIndent(want, "", " ")
		parses(t, string(text), want)
	})
}

func TestLongIterators(t *testing.T) {
	t.Parallel()
	ending := func(last int) string { return format(slices.Values(append(make([]int, 5000), last))) }
	if a := ending(1); a != ending(1) || a == ending(2) || len(a) > 3000 || valuetext.Incomplete(a) {
		t.Errorf("got %s, want a short text that depends on the last element", a)
	}
	endless := func(yield func(int) bool) {
		for yield(0) {
		}
	}
	if !valuetext.Incomplete(format(endless)) {
		t.Error("an endless iterator is complete")
	}
}

func TestContentThatCannotBeReadIsMarked(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		locked := &clock{ticks: map[string]int{"a": 42}}
		locked.mu.Lock()
		defer locked.mu.Unlock()
		var deep any = 42
		for range 2000 {
			deep = &mixed[any]{value: deep}
		}
		live := &server{Peers: map[int]int{1: 42}, seen: map[int]int{1: 42}, done: make(chan int)}
		for _, v := range []any{locked, deep, live, mixed[any]{value: live}, map[*server]int{live: 1}} {
			if got := format(v); !valuetext.Incomplete(got) || strings.Contains(got, "42") {
				t.Errorf("%T: got %s, want no content", v, got)
			}
		}
	})
}
