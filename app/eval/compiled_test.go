package eval

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

//go:embed compiled_test.go
var ownSource string

// compiledCases are run twice: as compiled, and as text.
var compiledCases = []func() []any{
	func() []any {
		s, m, c := make([]int8, 2, 5.0), make(map[string]int, 9), make(chan<- int, uint8(3))
		m["a"], m["b"] = 1, 2
		delete(m, "a")
		delete(m, "none")
		delete(map[int]int(nil), 1)
		return []any{s, cap(s), cap(s[1:3:4]), m, cap(c), cap(&[3]int{}), make(json.RawMessage, 1)}
	},
	func() []any {
		a := make([]int, 1, 3)
		b := append(a, 1)
		c := append(a, 2)
		d := append(c, 3, 4)
		d[0] = 9
		a = append(d[:1], d[2:]...)
		return []any{a, b, c, d, cap(d), append([]int(nil), nil...), append([]any{}, nil, b, 'x')}
	},
	func() []any {
		b := append([]byte("a"), "bcd"...)
		b = append(b, json.Number("12")...)
		n := copy(b[1:], b)
		return []any{n, copy(b[4:], "xyz"), copy([]byte(nil), b), b, append(json.RawMessage{1}, b...)}
	},
	func() []any {
		n := 4
		p, q, b := new(int), new(n), new(bytes.Buffer)
		*p, *q = *p+1, *q+1
		b.WriteString("a")
		float, array, pointer, empty, second := new(1.5), new([2]bool), new(*int), new(struct{}), new(time.Second)
		return []any{n, *p, *q, *float, *array, *pointer, *empty, *second, b.String()}
	},
	func() []any {
		x, s, zero := uint8(7), "b", 0.0
		return []any{
			min(3, 1, 2), max(2, 1.5), max(1, 'a'), min(x), max(x, 200) + 100, min(s, "a"), max("a", "c"),
			min(time.Second, 5), max(1, zero/zero), min(zero/zero, 1), min(zero, -zero), max(-zero, zero),
			max(1<<70, 1) >> 69, max(3, 2.0) / 2,
		}
	},
	func() []any {
		got, later := []any{}, []func() int{}
		for i, j := 0, 10; i < j; i, j = i+1, j-1 {
			later = append(later, func() int { i += 100; return i + j })
			if i == 1 {
				i++
				continue
			}
			got = append(got, i)
		}
		for _, f := range later {
			got = append(got, f(), f())
		}
		return got
	},
	func() []any {
		n, first := 0, new(0)
		for n < 3 {
			n++
		}
		for i, get := 0, &n; ; i++ {
			if i == 0 {
				first = &i
			}
			if i == *get {
				break
			}
		}
		for n = 10; ; n++ {
			for {
				if n++; n%4 == 0 {
					break
				}
			}
			if n > 20 {
				return []any{n, *first}
			}
		}
	},
	func() []any {
		_, err := strconv.Atoi("x")
		wrapped := fmt.Errorf("read %d: %w", 1, io.EOF)
		ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
		cancel()
		return []any{
			errors.Is(err, strconv.ErrSyntax), wrapped.Error(), errors.Unwrap(wrapped).Error(),
			errors.Is(ctx.Err(), context.Canceled), errors.New("down").Error(), int64(1) + io.SeekEnd,
		}
	},
	func() []any {
		m, out := map[string]any{}, strings.Builder{}
		err := json.Unmarshal([]byte(`{"a":[1]}`), &m)
		text, _ := json.Marshal(m)
		n, _ := fmt.Fprintf(&out, "%s %5.1f", hex.EncodeToString(text), 2.25)
		all, _ := io.ReadAll(io.LimitReader(strings.NewReader(strings.Repeat("ab", 9)), 3))
		day := time.Date(2020, time.March, 1, 0, 0, 0, 0, time.UTC).Add(-time.Hour)
		return []any{err, m, n, out.String(), all, day.Format(time.RFC3339), day.Weekday() == time.Saturday, time.Month(2)}
	},
}

func TestSameAsCompiledGo(t *testing.T) {
	t.Parallel()
	sources := regexp.MustCompile(`(?s)\n\tfunc\(\) \[\]any \{.*?\n\t\}`).FindAllString(ownSource, -1)
	if len(sources) != len(compiledCases) {
		t.Fatalf("found the text of %d cases, want %d", len(sources), len(compiledCases))
	}
	for i, source := range sources {
		var want strings.Builder
		for _, v := range compiledCases[i]() {
			fmt.Fprintf(&want, "%T %#v\n", v, v)
		}
		code := `for _, v := range ` + strings.TrimSpace(source) + `() { fmt.Printf("%T %#v\n", v, v) }`
		newSession(t).check(t, code, want.String())
	}
}
