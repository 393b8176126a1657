package config

import (
	gocmp "cmp"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/app"
)

// testTable returns a table with a field of each kind. The field wait must be shorter than the
// field limit, and the default of limit depends on the field mode.
func testTable(t testing.TB) *Table {
	t.Helper()
	fields := []Field{
		{Key: "name", Kind: app.Text, Default: "peer-1", DefaultDoc: "peer-XXXX"},
		{Key: "mode", Kind: app.Enum, Values: []string{"slow", "fast"}, Default: "slow", Live: WhileStopped},
		{Key: "wait", Kind: app.Duration, Default: "200ms"},
		{Key: "limit", Kind: app.Duration, Live: WhileStopped, Inherit: func(get func(string) string) (string, string) {
			return map[string]string{"slow": "1h0m0s", "fast": "1s"}[get("mode")], "mode " + get("mode")
		}},
		{Key: "count", Kind: app.Int, Default: "3", Check: func(v string) error {
			if len(v) > 2 {
				return errors.New("more than 99")
			}
			return nil
		}},
		{Key: "log-level", Kind: app.Enum, Values: []string{"debug", "info", "warn"}, Default: "warn"},
		{Key: "log-components", Kind: Levels, Names: []string{"chat", "peer"}, Values: []string{"debug", "info", "warn"}},
		{Key: "insecure", Kind: app.Bool, Default: "false"},
		{Key: "file", Kind: app.File},
		{Key: "listen", Kind: app.HostPort, Default: "127.0.0.1:0"},
	}
	for i := range fields {
		fields[i].Summary, fields[i].Live, fields[i].Group = "what it is", gocmp.Or(fields[i].Live, Always), "all"
	}
	return New("a test", fields, checkWait)
}

func checkWait(get func(string) string) error {
	wait, _ := app.ParseDuration(get("wait"))
	limit, _ := app.ParseDuration(get("limit"))
	if wait < limit {
		return nil
	}
	return errors.Join(fmt.Errorf("wait (%s) must be shorter than limit (%s)", get("wait"), get("limit")))
}

// Tabs and no-break spaces, which editors and web pages add, count as blanks.
func TestBlanks(t *testing.T) {
	t.Parallel()
	got, err := testTable(t).Parse("f", []byte("version: 1\nlog-components:\n\tpeer: debug\nname:\u00a0 bob\n"))
	if err != nil || got["name"].Text != "bob" || got["log-components"].Text != "peer=debug" {
		t.Errorf("got %v, %v; want the name bob and the level debug", got, err)
	}
}

func TestLayers(t *testing.T) {
	t.Parallel()
	table := testTable(t)
	file, err := table.Parse("peer.yaml", []byte("version: 1\nname: from-file\ncount: 5\nmode: fast\ninsecure: true\nwait: 10ms\n"))
	if err != nil {
		t.Fatal(err)
	}
	env, err := table.FromEnvironment([]string{
		"PATH=/bin", "PEERLAB_NAME=from-env", "PEERLAB_COUNT=6", "PEERLAB_LISTEN=", "PEERLAB_SERVICE_HOST=10.0.0.1", "PEERLAB_CONFIG=x", "PEERLAB_HOME=/x",
		"PEERLAB_LOG_COMPONENTS=peer=info, chat=debug",
	})
	if err != nil {
		t.Fatal(err)
	}
	flags, err := table.FromFlags("--", map[string]string{"name": "from-flag"})
	if err != nil {
		t.Fatal(err)
	}
	tuned, err := table.FromFlags("--tune ", map[string]string{"wait": "0.5"})
	if err != nil {
		t.Fatal(err)
	}
	v, err := table.Resolve(file, env, flags, tuned)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, key := range table.Keys() {
		got = append(got, fmt.Sprintf("%s=%s (%s)", key, v.Get(key), v.Value(key).Origin()))
	}
	want := []string{
		"name=from-flag (flag --name)", "mode=fast (file peer.yaml:4:1)", "wait=500ms (flag --tune wait)", "limit=1s (mode fast)",
		"count=6 (env PEERLAB_COUNT)", "log-level=warn (default)", "log-components=chat=debug,peer=info (env PEERLAB_LOG_COMPONENTS)",
		"insecure=true (file peer.yaml:5:1)", "file= (default)", "listen=127.0.0.1:0 (default)",
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}

// An empty value is called empty, for each kind of field. Kinds of text accept an empty text in quotes.
func TestEmptyValues(t *testing.T) {
	t.Parallel()
	table := testTable(t)
	for _, f := range table.Fields() {
		values := []string{"", "# later", "~", "null"}
		if f.Kind == app.Bool || f.Kind == app.Int || f.Kind == app.Duration || f.Kind == app.Enum {
			values = append(values, `""`, `' '`)
		}
		for _, value := range values {
			_, err := table.Parse("f", []byte("version: 1\n"+f.Key+": "+value+"\n"))
			if !errors.Is(err, errEmpty) {
				t.Errorf("%s: %s: got %v, want %v", f.Key, value, err, errEmpty)
			}
		}
	}
}

// TestBadFiles checks the error for each kind of mistake in a file.
func TestBadFiles(t *testing.T) {
	t.Parallel()
	const other = `f: this is not a configuration, which begins with "version: 1"`
	tests := map[string]struct{ text, want string }{
		"empty":             {"", other},
		"a list":            {"- a\n- b\n", other},
		"a list of fields":  {"[version, 1, name, alice]\n", other},
		"an empty mapping":  {"{}\n", other},
		"two documents":     {"version: 1\n---\nname: alice\n", "f: the file has more than one YAML document"},
		"no version":        {"name: alice\n", other},
		"not UTF-8":         {"version: 1\nname: \xff\xfe", "f: not YAML: invalid leading UTF-8 octet"},
		"not YAML":          {"version: 1\nname: a: b\n", "f: not YAML: line 2: mapping values are not allowed in this context"},
		"newer version":     {"version: 2\nnew: 1\n", `f:1:10: this program reads version 1, not "2"; try a newer peerlab`},
		"empty version":     {"version:\n", `f:1:9: the version is empty; write "version: 1"`},
		"misspelt key":      {"version: 1\n\nlog-levl: info\n", `f:3:1: there is no field "log-levl"; did you mean "log-level"?`},
		"key twice":         {"version: 1\nname: a\nname: a\n", "f:3:1: name is already in line 2"},
		"misspelt value":    {"version: 1\nlog-level: inof\n", `f:2:12: log-level: "inof" is not one of debug, info, warn; did you mean "info"?`},
		"duration":          {"version: 1\nwait: soon\n", `f:2:7: wait: "soon" is not a duration such as 300ms, 1.5s or 2m`},
		"int":               {"version: 1\ncount: 1.5\n", `f:2:8: count: "1.5" is not a whole number`},
		"int out of range":  {"version: 1\ncount: 100\n", `f:2:8: count: more than 99`},
		"bool":              {"version: 1\ninsecure: maybe\n", `f:2:11: insecure: "maybe" is not true or false`},
		"no value":          {"version: 1\nname:\n", `f:2:6: name: the value is empty; write one, or remove the line to use the default`},
		"list":              {"version: 1\nwait: [1s]\n", `f:2:7: wait: write one value, not a list; commas separate several addresses`},
		"mapping":           {"version: 1\nwait: {a: 1s}\n", `f:2:7: wait: write one value, not a mapping`},
		"YAML alias":        {"version: 1\nname: &a alice\nfile: *a\n", "f:3:7: file: write the value itself, not an alias"},
		"curly quotes":      {"version: 1\nname: “bob”\n", `f:2:7: name: “bob” begins with a typographic quote; write ", or no quote`},
		"control character": {"version: 1\nname: \"a\\eb\"\n", `f:2:7: name: "a\x1bb" contains a control character`},
		"long text":         {"version: 1\nname: " + strings.Repeat("x", 5000) + "\n", `f:2:7: name: the text has 5000 bytes; the limit is 4096`},
		"misspelt component": {
			"version: 1\nlog-components: {chta: debug}\n",
			`f:2:17: log-components: "chta" is not one of chat, peer; did you mean "chat"?; write NAME=LEVEL, such as chat=debug`,
		},
		"component twice": {"version: 1\nlog-components: {peer: info, peer: info}\n", `f:2:17: log-components: write each name once, with one level`},
		"level missing":   {"version: 1\nlog-components: peer\n", `f:2:17: log-components: the level of peer is empty; write NAME=LEVEL, such as chat=debug`},
		"level empty":     {"version: 1\nlog-components:\n  peer:\n", `f:3:3: log-components: the level of peer is empty; write NAME=LEVEL, such as chat=debug`},
		"component missing": {
			"version: 1\nlog-components: =info\n", `f:2:17: log-components: a name is empty; write NAME=LEVEL, such as chat=debug`,
		},
		"several problems": {"version: 1\nnamme: x\ncount: x\n", "f:2:1: there is no field \"namme\"; did you mean \"name\"?\nf:3:8: count: \"x\" is not a whole number"},
	}
	table := testTable(t)
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			settings, err := table.Parse("f", []byte(tt.text))
			if err == nil {
				t.Fatalf("the file was accepted: %v", settings)
			}
			if d := cmp.Diff(tt.want, err.Error()); d != "" {
				t.Error(d)
			}
			if settings != nil {
				t.Errorf("got %v together with an error", settings)
			}
		})
	}
}

func TestBadSources(t *testing.T) {
	t.Parallel()
	table := testTable(t)
	_, err := table.FromEnvironment([]string{"PEERLAB_LOG_LEVEL=loud", "PEERLAB_LOG_LEVELL=info", "PEERLAB_INSECURE=perhaps"})
	want := `PEERLAB_LOG_LEVEL: "loud" is not one of debug, info, warn
PEERLAB_INSECURE: "perhaps" is not true or false
PEERLAB_LOG_LEVELL: unknown setting; did you mean "PEERLAB_LOG_LEVEL"?`
	if d := cmp.Diff(want, err.Error()); d != "" {
		t.Error(d)
	}
	_, err = table.FromFlags("--tune ", map[string]string{"wait": "x", "count": "3x"})
	want = `--tune wait: "x" is not a duration such as 300ms, 1.5s or 2m
--tune count: "3x" is not a whole number`
	if d := cmp.Diff(want, err.Error()); d != "" {
		t.Error(d)
	}
	settings, err := table.Parse("f", []byte("version: 1\nmode: fast\nwait: 5s\n"))
	if err != nil {
		t.Fatal(err)
	}
	_, err = table.Resolve(settings)
	if d := cmp.Diff("f:3:1: wait (5s) must be shorter than limit (1s)", fmt.Sprint(err)); d != "" {
		t.Error(d)
	}
}
