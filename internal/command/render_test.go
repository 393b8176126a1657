package command

import (
	"context"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/app"
)

func TestTextAndJSON(t *testing.T) {
	t.Parallel()
	when := time.Date(2026, 11, 23, 4, 5, 6, 7e6, time.Local)
	for _, tt := range []struct {
		result     any
		text, json string
	}{
		{nil, "", ""},
		{"hello", "hello\n", `"hello"`},
		{"two\nlines\n", "two\nlines\n", `"two\nlines\n"`},
		{"", "\n", `""`},
		{5, "5\n", "5"},
		{true, "true\n", "true"},
		{1500 * time.Microsecond, "1.5ms\n", `"1.5ms"`},
		{
			app.Table{Columns: []string{"name", "rtt", "n"}, Rows: [][]any{{"alice", nil, 1}, {"bob", 412345 * time.Nanosecond, 22}}},
			"NAME   RTT    N\nalice         1\nbob    412µs  22\n",
			`[{"name":"alice","rtt":null,"n":1},{"name":"bob","rtt":"412.345µs","n":22}]`,
		},
		{&app.Table{Columns: []string{"name"}}, "NAME\n", "[]"},
		{
			app.Record{{Name: "state", Value: "alive"}, {Name: "apps", Value: []string{"a", "b"}}, {Name: "joined", Value: when}},
			"state   alive\napps    a,b\njoined  04:05:06.007\n",
			`{"state":"alive","apps":["a","b"],"joined":` + jsonTime(when) + `}`,
		},
		{"\x1b[31mred\x07", "[31mred\n", `"\u001b[31mred\u0007"`},
	} {
		if got := Text(tt.result, 0); got != tt.text {
			t.Errorf("%v as text: %q, want %q", tt.result, got, tt.text)
		}
		if got, err := JSON(tt.result); err != nil || got != tt.json {
			t.Errorf("%v as JSON: %s, %v; want %s", tt.result, got, err, tt.json)
		}
	}
	if _, err := JSON(func() {}); err == nil {
		t.Error("a function became JSON")
	}
}

func jsonTime(t time.Time) string {
	b, err := t.MarshalJSON()
	if err != nil {
		panic(err)
	}
	return string(b)
}

func TestHelpTexts(t *testing.T) {
	t.Parallel()
	table := testTable(t)
	overview := Summaries(table.Specs())
	for _, s := range table.Specs() {
		if !strings.Contains(overview, s.Summary) || !strings.Contains(table.Markdown(), "`"+s.Example+"`") {
			t.Errorf("%s is not in the help", s.Name)
		}
	}
	if got := Summaries(table.InGroup("chat")); got != "  msg TEXT…  send\n" {
		t.Errorf("the summaries of the group chat are %q, want only msg", got)
	}
	const want = `member list [--state alive|lost] [--long]
  list the members

  --state          only these (default alive)
  --long           more of them

example
  member list
aliases
  members
`
	if got := Describe(table.Lookup("/memberlist")); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if table.Lookup("nosuch") != nil {
		t.Error("nosuch was found")
	}
}

// TestDetailOfSeveralLines checks that the help joins the lines of a sentence, which may be wrapped
// in the source code.
func TestDetailOfSeveralLines(t *testing.T) {
	t.Parallel()
	s := app.Spec{
		Name: "paint", Summary: "paint a wall", Example: "paint", Detail: "The colour is that\nof the last time. There are:\n  red\n  green\nNo other.",
		Run: func(context.Context, *app.Env, app.Args) (any, error) { return nil, nil },
	}
	if got, want := Describe(&s), "\n  The colour is that of the last time. There are:\n    red\n    green\n  No other.\n"; !strings.Contains(got, want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	table, err := New(s)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := table.Markdown(), "There are:\n- red\n- green\n\nNo other.\n"; !strings.Contains(got, want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// TestTableFitsIntoTheWidth checks how tables fit into a terminal: first they shorten UUIDs, and
// then the middle of the longest texts, but never the first column. Prose in the last column stays
// whole, and the terminal wraps it.
func TestTableFitsIntoTheWidth(t *testing.T) {
	t.Parallel()
	const id = "0b7ba1f4-9c5e-4a7c-8c1e-111111111111"
	table := app.Table{Columns: []string{"name", "id", "address", "n"}, Rows: [][]any{
		{"a-peer-with-a-long-name", id, "127.0.0.1:46123", 7}, {"世界", "", "[2001:db8:1234:5678::1]:7946", 1000},
	}}
	notes := app.Table{Columns: []string{"id", "note"}, Rows: [][]any{{"first", strings.Repeat("several words ", 5)}}}
	for _, tt := range []struct {
		table app.Table
		width int
		want  string
	}{
		{
			table, 0, `
NAME                     ID                                    ADDRESS                       N
a-peer-with-a-long-name  0b7ba1f4-9c5e-4a7c-8c1e-111111111111  127.0.0.1:46123               7
世界                                                           [2001:db8:1234:5678::1]:7946  1000
`,
		},
		{
			table, 80, `
NAME                     ID         ADDRESS                       N
a-peer-with-a-long-name  0b7ba1f4…  127.0.0.1:46123               7
世界                                [2001:db8:1234:5678::1]:7946  1000
`,
		},
		{
			table, 60, `
NAME                     ID         ADDRESS             N
a-peer-with-a-long-name  0b7ba1f4…  127.0.0.1:46123     7
世界                                [2001:db8…:1]:7946  1000
`,
		},
		{
			table, 40, `
NAME                     ID
  ADDRESS       N
a-peer-with-a-long-name  0b7ba1f4…
  127.0.…46123  7
世界
  [2001:…:7946  1000
`,
		},
		{app.Table{Columns: []string{"one"}, Rows: [][]any{{"a-long-name-in-one-column"}}}, 20, "\nONE\na-long-name-in-one-column\n"},
		{notes, 40, "\nID     NOTE\nfirst  " + strings.TrimSpace(strings.Repeat("several words ", 5)) + "\n"},
	} {
		if got := "\n" + Text(tt.table, tt.width); got != tt.want {
			t.Errorf("terminal width %d: got%s\nwant%s", tt.width, got, tt.want)
		}
	}
}

func TestOnlyTerminalsGetBracesAroundNestedRecords(t *testing.T) {
	t.Parallel()
	key := app.Record{{Name: "key", Value: 1}}
	cipher := app.Record{{Name: "aead", Value: app.Record{{Name: "old", Value: key}}}, {Name: "next", Value: app.List{key, 2}}}
	for width, want := range map[int]string{0: "c  aead=old=key=1,next=[key=1 2]\n", 80: "c  aead={old={key=1}},next=[{key=1} 2]\n"} {
		if got := Text(app.Record{{Name: "c", Value: cipher}}, width); got != want {
			t.Errorf("width %d: got %q, want %q", width, got, want)
		}
	}
}
