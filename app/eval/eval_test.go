package eval

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/phrase"
)

var answers = [][2]string{
	{`v, err := atoi("x"); return v, err != nil`, `[0,true]`},
	{`v, err := atoi("1"); w, err := atoi("2"); return v + w, err`, `[3,null]`},
	{`atoi("7") + 1`, `8`},
	{`atoi("x"); 1`, `error: strconv.Atoi: parsing "x": invalid syntax`},
	{`err := eof(); return err, err == io.EOF, errors.Is(eof(), io.EOF)`, `["EOF",true,true]`},
	{`m := map[string]int{"a": 1}; m["b"]++; v, ok := m["c"]; return m, v, ok`, `[{"a":1,"b":1},0,false]`},
	{`b := []byte("xyz"); b[0] = 'a'; string(b[:2]) + "é"[:0] + string(rune(65))`, `"ayA"`},
	{`xs := []any{1, 2}; sprint(xs...) + sprint(pair()) + sprint()`, `"1 21 2"`},
	{`a, b := 1, 2; a, b = b, a; return a, b`, `[2,1]`},
	{`a := 1.5; p := &a; a, b := 2, 3; *p / 4`, `0.5`},
	{`a := [...]int{1, 3: 4}; b := a; b[0] = 9; for i, v := range a { a[3] = 0; b[i] += v }; b`, `[10,0,0,8]`},
	{`return 7 / 2, 7 / 2.0, -7 % 3, 1 << 70 >> 68, ^uint8(1), 0.1+0.2 == 0.3`, `[3,3.5,-1,4,254,true]`},
	{`x := uint8(200); return x + 100, -x, ^x, x << 1, int8(x)`, `[44,56,55,144,-56]`},
	{`n := 63; uint64(1<<n) >> 1 | 1<<n`, `13835058055282163712`},
	{`return kind('a' + 1), kind(2 * 1.0), kind(nil), kind(func(int) {})`, `["int32","float64","<nil>","func(int)"]`},
	{`n := 3; d := time.Duration(n) * time.Second / 2; return d, d > "1s", time.Minute.Seconds()`, `["1.5s",true,60]`},
	{`item.Timeout, item.Addr, item.Term = "2s", "::1", 5; return item.Timeout, item.Addr.Is6(), *item.Term`, `["2s",true,5]`},
	{`x := eval.Item{Name: "b"}; get := x.Get; x.Add(2); y := x; y.N++; return x.N, y.Get(), get()`, `[2,3,0]`},
	{`[]*eval.Item{{Name: "b", Next: &eval.Item{}}}[0].Next.Next == nil`, `true`},
	{`return none == nil, any(item.Next) == nil, any(1) == 1, any(1) == "1"`, `[true,false,true,false]`},
	{`none = item; item.Next = none; none.Next.Name`, `"a"`},
	{`false && item.Next.N > 0 || "a" < "b"`, `true`},
	{`x := 1; if x := 2; x < 2 { print(0) } else if true { print(x, x) }; x`, "2 2\n1"},
	{`for i, s := range all([]string{"a", "b", "c"}) { if i == 1 { return s } }`, `"b"`},
	{`n := 0; for i := range 9 { if i == 1 { continue }; if i == 4 { break }; n += i }; n`, `5`},
	{`n := 0; for i, r := range "éa" { n += i * int(r) }; n`, `194`},
	{`fs := map[int]func() int{}; for i := range 3 { fs[i] = func() { return i } }; fs[1]()`, `1`},
	{`x := 1; { f := func() int { return x }; x := 2; f() + x }`, `3`},
	{`f := func(n int) int { if n < 2 { return 1 }; return n * f(n-1) }; f(5)`, `120`},
	{`func(xs ...int) (n int) { n = len(xs); return }(4, 5)`, `2`},
	{`xs := []int{2, 3, 1}; down := func(a, b) { return b - a }; sort(xs, down); xs`, `[3,2,1]`},
	{`update(func(tx *alias.Item) error { print(tx.Name); return nil })`, "tx\n"},
	{`err := update(func(tx) { eof(); print(1) }); err == io.EOF`, `true`},
	{`c := make(chan int, 2); c <- 1; close(c); for v := range c { print(v) }; v, ok := <-c; ok`, "1\nfalse"},
	{`keep() == ctx && keep(1) == keep(ctx, 1, 2)`, `true`},
	{`for i := 0; i < 3; i++ { fmt.Print(i) }; fmt.Printf("|%d\n", 3); p := fmt.Print; p("a"); 1`, "012|3\na\n1"},
	{`parallel(1, func(i) { fmt.Println("in", i) })`, "in 0\n"},
	{`io.Copy(io.Discard, &bytes.Reader{})`, `0`},
	{`words := all([]string{}); words`, `[]`},
	{`make(chan int)`, `{"(not shown)":"chan int"}`},
	{`return name("bob"), int("12")`, `["bob",12]`},
}

func TestAnswers(t *testing.T) {
	t.Parallel()
	for _, row := range answers {
		newSession(t).check(t, row[0], row[1])
	}
}

// mistakes have a ‸ where the caret belongs.
var mistakes = [][2]string{
	{`x := ‸y`, `undefined: y`},
	{`‸os.Getpid()`, `undefined: os.Getpid`},
	{`item.‸Nme`, `did you mean "Name"?`},
	{`item.‸name`, `did you mean "Name"?`}, // as results spell it
	{`‸item.Get`, `is a func() int; add parentheses`},
	{`if true { ‸item.Get }; 1`, `add parentheses`},
	{`f := func() {}; ‸f`, `add parentheses`},
	{`item.‸counter`, `no exported field`},
	{`‸item.Next.Name`, `nil pointer`},
	{`item.Next.‸Add(1)`, `nil pointer`},
	{`item.‸Hook(1)`, `is nil`},
	{`‸x := 1 << 63`, `cannot use the constant`},
	{`‸uint8(256)`, `does not fit`},
	{`‸int(1.5)`, `does not fit`},
	{`time.Hour ‸* 1e9`, `does not fit`},
	{`item.N ‸+ 0.5`, `mismatched`},
	{`item.N ‸== "0"`, `mismatched`},
	{`item.N ‸* time.Second`, `mismatched`},
	{`1 ‸/ item.N`, `divide by zero`},
	{`item.Add(‸nil)`, `cannot use nil as int`},
	{`item.Add(‸)`, `not enough arguments`},
	{`item.Add(1, ‸2)`, `too many arguments`},
	{`x := ‸pair()`, `returns 2 values`},
	{`[]int{1}[‸1]`, `out of range`},
	{`m := map[int]eval.Item{}; ‸m[0].N = 1`, `cannot assign`},
	{`m := map[int]eval.Item{}; m[0].‸Add(1)`, `needs a pointer`},
	{`m := map[int]int(nil); ‸m[0] = 1`, `nil map`},
	{`[‸99999999999]int{}`, `out of range`},
	{`update(‸func(tx int) {})`, `cannot use func(tx int)`},
	{`_ = update(func(tx) { tx.‸Nme })`, `no exported field`},
	{`sort([]int{1, 2}, func(a, b) { a - b ‸})`, `missing return`},
	{`f := ‸func() { f() }; f()`, `recursion`},
	{`item.Hook = ‸func(n) { return item.Hook(n) + item.Hook(n) }; item.Hook(1)`, `recursion`},
	{`eof(); ‸go eof()`, `not supported`},
	{`‸var x int`, `not supported`},
	{`for ‸1 {}`, `as a condition`},
	{`for i := 0; i < 1; i++ {}; ‸i`, `undefined: i`},
	{`make([]byte, ‸item.N-1)`, `not negative`},
	{`‸make([]byte, 1<<40)`, `limit of 64 MiB`},
	{`‸make(chan int, 1<<40)`, `limit of 64 MiB`},
	{`‸make([]byte, 2, 1)`, `larger than the capacity`},
	{`‸make([]byte)`, `make needs`},
	{`‸make(int)`, `make needs`},
	{`b := make([]struct{}, 1<<25); for { b = ‸append(b, b...) }`, `limit of 64 MiB`},
	{`‸append(1, 2)`, `append needs`},
	{`append([]int{}, ‸1.5)`, `cannot use`},
	{`copy([]int{}, ‸[]byte{})`, `cannot use`},
	{`‸delete([]int{}, 0)`, `delete needs`},
	{`‸delete(map[any]int{1: 1}, []int{})`, `unhashable`},
	{`‸cap("a")`, `cap needs`},
	{`‸min()`, `min needs`},
	{`‸max(true)`, `not defined on bool`},
	{`‸max(item.N, time.Second)`, `mismatched`},
	{`new(‸nil)`, `nil has no type`},
	{`‸io.ErrClosedPipe = nil`, `cannot assign`},
	{`‸strings.Splt("a", "")`, `did you mean "strings.Split"`},
	{`‸os.Getenv("a")`, `undefined: os.Getenv; add it to`},
	{`‸time`, `needs a selector, as in time.After`},
	{`f := ‸min`, `can only be called`},
	{`strings.‸Repeat("ab", 1<<40)`, `limit of 64 MiB`},
	{`m := map[int]any{}; m[0] = []any{m}; fmt.‸Println(&m)`, `contains itself`},
	{`‸break`, `in a loop`},
	{`‸import "os"`, `syntax error`},
	{`atoi(‸`, `unexpected end`},
	{`}‸; func() {`, `syntax error`},
}

func TestMistakes(t *testing.T) {
	t.Parallel()
	for _, row := range mistakes {
		before, after, _ := strings.Cut(row[0], "‸")
		_, err := newSession(t).Run(t.Context(), &app.Env{Out: io.Discard}, before+after)
		if e, ok := errors.AsType[*codeError](err); !ok || e.Offset() != len(before) || !strings.Contains(e.message, row[1]) {
			t.Errorf("%s: got %#v, want %q", row[0], err, row[1])
		}
	}
}

func TestComplete(t *testing.T) {
	t.Parallel()
	for _, row := range [][2]string{
		{`ite`, `item *eval.Item`},
		{`item.Next.Next.Ad`, `Add func(int), Addr netip.Addr`},
		{`x := block(nil).Na`, `Name string`},
		{`update(func(t) { if t.Ne`, `Next *eval.Item`},
		{`x, n := item.Next, 1; print("(", x.Timeout.Sec`, `Seconds func() float64`},
		{`for _, word := range all(nil) { wo`, `word string`},
		{`item.Next = &eval.Item{Name: "x", Te`, `Term *uint64`},
		{`eval.It`, `Item type struct`},
		{`io.EO`, `EOF *errors.errorString`},
		{`strc`, `strconv package`},
		{`appe`, `append func([]T, ...T) []T`},
		{`fmt.Sprintf`, `Sprintf func(string, ...any) string`},
		{`bytes.Bu`, `Buffer type struct`},
		{`time.Now().Add(time.Mil`, `Millisecond time.Duration`},
		{`time.Now().UnixN`, `UnixNano func() int64`},
		{`b := new(bytes.Buffer); b.Le`, `Len func() int`},
		{`for x := item; x.Ne`, `Next *eval.Item`},
		{`for x := ite`, `item *eval.Item`},
		{`print("ite`, ``},
		{`unknown.`, ``},
	} {
		offers, _ := newSession(t).Complete(row[0])
		got := strings.Join(phrase.Each(offers, func(o app.Suggestion) string { return o.Text + " " + o.Description }), ", ")
		if got != row[1] {
			t.Errorf("%s: got %q, want %q", row[0], got, row[1])
		}
	}
}

func TestConcurrentCallbacksShareAMap(t *testing.T) {
	t.Parallel()
	s := newSession(t)
	s.check(t, `m := map[int]int{}; done := make(chan int)`, "")
	s.check(t, `_ = after(0, func() { parallel(8, func(i) { for k := range 500 { m[k]++ } }); close(done) })`, "")
	for range 20 {
		s.answer(t.Context(), "fmt.Sprint(m); json.Marshal(m); m")
	}
	s.check(t, `<-done; sum := 0; for _, n := range m { sum += n }; sum`, "4000")
}

func TestFailedCallbacks(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const why = "item.Next is a nil pointer"
		s := newSession(t)
		s.check(t, `parallel(1, func(i) { item.Next.N++ }); 1`, "error: "+why)
		s.check(t, `item.Hook = func(n) { return item.Next.N }`, "")
		s.check(t, `item.Hook(1)`, "error: "+why)
		s.check(t, `_ = after("1s", func() { print("later"); fmt.Println("on"); item.Next.N++ })`, "")
		if got := <-s.shown + " " + <-s.shown + "; " + <-s.shown; got != "later on; eval: a callback failed: "+why {
			t.Errorf("shown: %s", got)
		}
	})
}

func TestInterrupt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSession(t)
		s.check(t, `c := make(chan int); kept := keep(); x := 1; wait := func() { <-c }`, "")
		for _, code := range []string{`x = <-c`, `c <- 1`, `wait()`, `parallel(2, func(i) { x = <-c })`, `block(c); x = 2`} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			if got := s.answer(ctx, code); got != "error: context deadline exceeded" {
				t.Errorf("%s: %s", code, got)
			}
			cancel()
			synctest.Wait()
		}
		s.check(t, `close(c)`, "")
		synctest.Wait()
		s.check(t, `return x, late.Name, kept.Err()`, `[1,"unblocked",null]`)
	})
}

// synctest.Test panics if the loop is still asleep at its end.
func TestTimeoutEndsAnEndlessLoopInVirtualTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 2500*time.Microsecond)
		defer cancel()
		if got, want := newSession(t).answer(ctx, `for {}`), "error: context deadline exceeded"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}
