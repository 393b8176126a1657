package expect

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/itchyny/gojq"
)

// runJQ returns the results of an expression with guards, which have a room of 64 KiB.
func runJQ(t *testing.T, src string, input any) (results []any) {
	t.Helper()
	e, err := ParseJQ(src)
	if err != nil {
		t.Fatalf("%s: %v", src, err)
	}
	b := &jqBudget{Context: t.Context(), maxBytes: 64 << 10, counted: map[valueAddress]any{}}
	code, err := gojq.Compile(e.query, b.guards()...)
	if err != nil {
		t.Fatalf("%s: %v", src, err)
	}
	return resultsOf(code.RunWithContext(b, input))
}

func resultsOf(all gojq.Iter) (results []any) {
	for result, ok := all.Next(); ok; result, ok = all.Next() {
		results = append(results, result)
	}
	return results
}

func TestJQRunsOutOfRoom(t *testing.T) {
	t.Parallel()
	const double, shared = `reduce range(25) as $_ `, `reduce range(25) as $_ (1; [., .]) | `
	for _, src := range []string{
		double + `("x"; . + .)`, double + `([1]; . + .)`, double + `({s: "x"}; .s += .s)`, double + `("x"; "\(.)\(.)")`,
		double + `("x"; [., .] | add)`, double + `("x"; . as $s | [1, 2, 3] | join($s))`, double + `("x"; tojson)`,
		double + `("x"; @json)`, double + `(3; . * .)`,
		`"x" * 1e8`, `1e8 * "x"`, `{s: "x"} | .s *= 1e8`, `try ("x" * 1e8) catch 1`,
		`.[1e7] = 1`, `.a[1e7] |= 1`, `.[1e7] += 1`, `setpath(["a", 1e7]; 1)`,
		shared + `tojson`, shared + `flatten`, shared + `"\(.)"`,
		`def f($n): if $n == 0 then . else . + [$n] | f($n - 1) end; [] | f(2000)`,
		`[limit(1e4; [] | recurse(. + [1]))]`, `("x" * 1000) as $s | [range(1e4)] | map($s + "y")`,
	} {
		results := runJQ(t, "("+src+") | length", nil)
		if err, _ := results[0].(error); !errors.Is(err, ErrTooLarge) {
			t.Errorf("%s: got %s, want %v", src, gojq.Preview(results[0]), ErrTooLarge)
		}
	}
}

func TestGuardsChangeNoResult(t *testing.T) {
	t.Parallel()
	input := map[string]any{"a": []any{1, 2, 3}, "s": "x", "o": map[string]any{"n": 2}}
	for _, src := range []string{
		`(1, 2) + (10, 20)`, `(1, 2) * (10, 20)`, `.a[] += (1, 2)`, `.o.n *= .o.n`, `.a[.o.n] = 1`, `.a[1:] = []`, `.o * {m: 1}`,
		`def f: 2; f * f + f`, `def f: 2; .o.n += f`, `def map(f): 1; map(2)`, `def add: 5; add`, `.a | map(. * 2)[1]`,
		`.a | tojson[1:]`, `@base64 "a\(.s)b"`, `.a | @csv`, `{"k\(.s)": 1}`, `setpath(["a", 5]; 1)`, `del(.a[.o.n])`,
		`[paths]`, `path(.a[1 + 1])`, `.s | gsub("x"; "y" + "z")`, `try (.s * .s) catch .`, `[.a[] | select(. > 1)]`,
		`def f($n; g): if $n == 0 then g else f($n - 1; g + $n) end; f(1, 2; .o.n)`, `def f: .[]? | (., f); [path(f)]`,
		// These make much garbage, or share much, but need little room.
		`def f($n): if $n == 0 then . else . + [$n] | f($n - 1) end; [range(100) | [] | f(50) | length] | min`,
		`reduce range(300) as $i ([]; . + [$i]) | length`, `reduce range(300) as $i ([[], 0]; [.[0] + [$i], $i]) | .[1]`,
		`("x" * 1e4) as $s | [range(1000) | $s] | length`,
	} {
		plain, err := gojq.Parse(src)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(resultsOf(plain.Run(input)), runJQ(t, src, input)); diff != "" {
			t.Errorf("%s: %s", src, diff)
		}
	}
}

func TestRoomGrowsWithAnswers(t *testing.T) {
	t.Parallel()
	// The array has 80 MiB when it is written out, which is more than minValueBytes.
	e, err := ParseJQ(`.alice as $s | [range(40) | $s] | try flatten(-1) catch true`)
	if err != nil {
		t.Fatal(err)
	}
	answer := json.RawMessage(quoteJSON(strings.Repeat("x", 2<<20)))
	if err := e.check(t.Context(), map[string]json.RawMessage{"alice": answer}); err != nil {
		t.Error(err)
	}
}

func TestFieldsRead(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]string{
		`map(select(.role == "leader") | .a.b)`:              "a b role",
		`."a", .["b"], .[0], .[.c], ."x\(1)", "\(.d)"`:       "a b c d",
		`{a, "b"}, (. as {c: $x, $d} | 1)`:                   "a b c d",
		`{n: .a} | .n, (.m = 1 | .m), (1 as $v | {$v} | .v)`: "a",
		`to_entries[] | .key, .value.a`:                      "a",
		`.value, (capture("(?<term>.)") | .term)`:            "value",
	} {
		e, err := ParseJQ(src)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(e.reads, " "); got != want {
			t.Errorf("%s: got %q, want %q", src, got, want)
		}
	}
}

func TestGuardsCostNoSteps(t *testing.T) {
	t.Parallel()
	const values = 1000
	for _, each := range []string{". * 2", ". + 2", "tostring"} {
		steps := func(wrap func(*gojq.Query) *gojq.Query) int {
			q, _ := gojq.Parse(fmt.Sprintf("[range(%d)] | map(%s) | true", values, each))
			b := &jqBudget{Context: t.Context(), maxBytes: minValueBytes, counted: map[valueAddress]any{}}
			code, err := gojq.Compile(wrap(q), b.guards()...)
			if err != nil || checkResults(code.RunWithContext(b, nil)) != nil {
				t.Fatalf("%s does not run: %v", each, err)
			}
			return (b.steps - b.refunded) / values
		}
		if got, want := steps(guarded), steps(func(q *gojq.Query) *gojq.Query { return q }); got != want {
			t.Errorf("%s: got %d steps for each value, want %d", each, got, want)
		}
	}
}

func TestEndlessRecursionHasLittleRoom(t *testing.T) {
	t.Parallel()
	e, err := ParseJQ(`def ring($seen): ring($seen + [1]); ring([])`)
	if err == nil {
		err = e.check(t.Context(), nil)
	}
	if !errors.Is(err, ErrTooLarge) {
		t.Errorf("got %v, want %v", err, ErrTooLarge)
	}
}
