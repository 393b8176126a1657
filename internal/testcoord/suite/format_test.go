package suite

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/command"
)

func TestFormat(t *testing.T) {
	t.Parallel()
	const src = `# A comment   stays.
suite "a   b"
peers    alice  bob
  alice   init   # as it is
all init

! alice  fail
!   alice  fail
n = alice   member count
expect $n  = 3
alice,bob    msg hello
[sim]   alice msg  hello
section	"tab"
repeat 3 as i
   alice  noop
end
alice msg "never closed
invariant   no-duplicates`
	const want = `# A comment   stays.
suite   "a   b"
peers   alice  bob
  alice   init   # as it is
all     init

! alice fail
!   alice fail
n =     alice   member count
expect  $n  = 3
alice,bob msg hello
[sim]   alice   msg  hello
section "tab"
repeat  3 as i
   alice   noop
end
alice msg "never closed
invariant no-duplicates`
	if d := cmp.Diff(want, string(Format([]byte(src)))); d != "" {
		t.Errorf("-want +got:\n%s", d)
	}
	const long = "coordinator noop\nall  noop\r\n"
	if got := string(Format([]byte(long))); got != "coordinator noop\nall         noop\r\n" {
		t.Errorf("a long first word: got %q, want aligned second columns", got)
	}
	if got := string(Format([]byte("\ufeff# a comment\nall noop\n"))); got != "\ufeff# a comment\nall     noop\n" {
		t.Errorf("a byte order mark: got %q, want only the second line aligned", got)
	}
}

// TestExamplesAreFormatted checks the example suites, because people copy from them.
func TestExamplesAreFormatted(t *testing.T) {
	t.Parallel()
	files, _ := filepath.Glob("../../../examples/*.lab")
	for _, file := range files {
		src, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(string(src), string(Format(src))); d != "" {
			t.Errorf("%s is not formatted; run peerlab fmt -w (-file +formatted):\n%s", file, d)
		}
	}
}

// rawWords returns the words of each line as typed.
func rawWords(src []byte) [][]string {
	var out [][]string
	for l := range strings.SplitSeq(string(src), "\n") {
		words, err := command.SplitScript(strings.TrimSuffix(l, "\r"), nil)
		raw := []string{}
		if err != nil {
			raw = []string{l}
		}
		for _, w := range words {
			raw = append(raw, w.Raw)
		}
		out = append(out, raw)
	}
	return out
}

// FuzzFormat checks that formatting a suite twice changes nothing more, and that the suite keeps
// its meaning.
func FuzzFormat(f *testing.F) {
	seed(f)
	f.Fuzz(func(t *testing.T, src []byte) {
		once := Format(src)
		if twice := Format(once); !bytes.Equal(once, twice) {
			t.Fatalf("once  %q\ntwice %q", once, twice)
		}
		if d := cmp.Diff(rawWords(src), rawWords(once)); d != "" {
			t.Fatalf("formatting changes words (-before +after):\n%s", d)
		}
		if len(once) > MaxSource || longest(once) > maxLine || longest(src) > maxLine {
			return // adding or removing spaces can move a suite across a limit
		}
		before, errBefore := parse("x.lab", string(src))
		after, errAfter := parse("x.lab", string(once))
		if (errBefore == nil) != (errAfter == nil) {
			t.Fatalf("error before formatting: %v\nerror after formatting: %v", errBefore, errAfter)
		}
		if d := cmp.Diff(before, after, sameMeaning()); d != "" {
			t.Fatalf("formatting %q as %q changes its meaning (-before +after):\n%s", src, once, d)
		}
	})
}

// sameMeaning returns options for comparing suites without the spaces in their lines.
func sameMeaning() cmp.Options {
	typed := func(p cmp.Path) bool { return p.Last().String() == ".Text" }
	return cmp.Options{
		cmp.Exporter(func(reflect.Type) bool { return true }),
		cmp.FilterPath(typed, cmp.Comparer(func(a, b string) bool { return slices.Equal(strings.Fields(a), strings.Fields(b)) })),
		cmp.Comparer(func(a, b *regexp.Regexp) bool { return a == b || a != nil && b != nil && a.String() == b.String() }),
		cmp.FilterPath(func(p cmp.Path) bool {
			return slices.Contains([]string{".read", ".evaluate", ".runs", ".Sources", ".parser"}, p.Last().String())
		}, cmp.Ignore()),
	}
}

func longest(src []byte) int {
	n := 0
	for l := range bytes.SplitSeq(src, []byte("\n")) {
		n = max(n, len(l))
	}
	return n
}
