package valuetext_test

import (
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"

	"peerlab.example/peerlab/internal/valuetext"
)

// These types redact their secret.
type (
	stringer  struct{ secret string }
	formatter struct{ secret string }
	logValuer struct{ secret string }
	marshaler struct{ secret string }
	account   struct{ Name, secret string }
)

func (stringer) String() string                { return "redacted" }
func (formatter) Format(f fmt.State, _ rune)   { fmt.Fprint(f, "redacted") }
func (logValuer) LogValue() slog.Value         { return slog.StringValue("redacted") }
func (marshaler) MarshalText() ([]byte, error) { return []byte("redacted"), nil }
func (account) String() string                 { return "redacted" }

func TestMethodsWinAtEveryDepth(t *testing.T) {
	t.Parallel()
	for _, v := range []any{stringer{"s3cret"}, formatter{"s3cret"}, logValuer{"s3cret"}, marshaler{"s3cret"}, account{"a", "s3cret"}} {
		for _, outer := range []any{v, []any{v}, mixed[any]{v, v}, wrapper[any]{v}, &guarded[any]{value: v}, map[any]int{v: 1}} {
			got := format(outer) + formatWith(outer, valuetext.Options{})
			if strings.Contains(got, "s3cret") || !strings.Contains(got, "redacted") && !strings.Contains(got, "name") {
				t.Errorf("%T in %T: got %s, want it redacted", v, outer, got)
			}
		}
	}
}

func TestEmbeddedTypesKeepTheirSecrets(t *testing.T) {
	t.Parallel()
	v := struct { // it has no String method, because two would be promoted
		stringer
		*set
	}{stringer{"s3cret"}, nil}
	if got := format(v) + formatWith(v, valuetext.Options{}); strings.Contains(got, "s3cret") {
		t.Errorf("got %s, want no secret", got)
	}
}

func TestUnexportedFieldsArePrivate(t *testing.T) {
	t.Parallel()
	ticks := map[string]int{"a": 1}
	for want, v := range map[string]any{
		`{"value":1}`:                     mixed[int]{1, 2},
		`{"value":{}}`:                    struct{ Value wrapper[int] }{wrapper[int]{1}},
		`{"value":{"a":1}}`:               wrapper[map[string]int]{ticks},
		`{"k":[{"ticks":{"a":1}}]}`:       map[string][]*clock{"k": {{ticks: ticks}}},
		`{"value":{"value":{"value":3}}}`: wrapper[wrapper[mixed[int]]]{wrapper[mixed[int]]{mixed[int]{3, 4}}},
		`{}`:                              &struct{ once sync.Once }{},
	} {
		if got := formatWith(v, valuetext.Options{}); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

// logs has the log value that it holds.
type logs struct{ value slog.Value }

func (l logs) LogValue() slog.Value { return l.value }

func TestLogValueKeepsTheSecretsOfItsParts(t *testing.T) {
	t.Parallel()
	for want, v := range map[string]slog.Value{
		`{"n":1,"key":"redacted"}`: slog.GroupValue(slog.Int("n", 1), slog.Any("key", logValuer{"s3cret"})),
		`{"value":"a"}`:            slog.AnyValue(mixed[string]{"a", "s3cret"}),
		`{}`:                       slog.AnyValue(wrapper[string]{"s3cret"}),
	} {
		if got := formatWith(logs{v}, valuetext.Options{}); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestKeysThatLookAlikeHaveOneOrder(t *testing.T) {
	t.Parallel()
	for range 20 {
		got := format(map[stringer]int{{"a"}: 3, {"b"}: 1, {"c"}: 2})
		if want := `{"redacted":1,"redacted":2,"redacted":3}`; got != want {
			t.Fatalf("got %s, want %s", got, want)
		}
	}
}

// set prints a map that may be shared.
type set struct{ members map[int]bool }

func (s set) String() string { return fmt.Sprint(s.members) }

// ownerName needs the mutex of the struct around it.
type ownerName struct{ owner sync.Locker }

func (n ownerName) String() string {
	n.owner.Lock()
	defer n.owner.Unlock()
	return fmt.Sprintf("a name under a %T", n.owner)
}

func TestSharedMapsAreNotRead(t *testing.T) {
	t.Parallel()
	type copied[T any] struct {
		name string
		seen T
	}
	type state struct {
		Term  int
		Votes map[int]bool
	}
	type member struct {
		sync.Mutex
		Votes map[int]bool
	}
	shared := map[int]bool{42: true}
	owner := &guarded[ownerName]{}
	owner.value.owner = &owner.mu
	for _, v := range []any{
		copied[map[int]bool]{"a", shared}, copied[set]{"a", set{shared}}, copied[any]{"a", wrapper[any]{shared}},
		mixed[map[int]bool]{value: shared}, struct{ Inner wrapper[any] }{wrapper[any]{shared}}, owner,
		wrapper[state]{state{1, shared}}, wrapper[[]*member]{[]*member{{Votes: shared}}},
	} {
		if got := format(v); !valuetext.Incomplete(got) || strings.Contains(got+formatWith(v, valuetext.Options{}), "42") {
			t.Errorf("%T: got %s, want no content", v, got)
		}
	}
}
