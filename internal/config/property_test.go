package config

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/testkit/property"
)

// drawSettings returns random settings for one source.
func drawSettings(t *rapid.T, table *Table) Settings {
	settings := Settings{}
	for _, f := range table.Fields() {
		if !rapid.Bool().Draw(t, "set "+f.Key) {
			continue
		}
		var text string
		switch f.Kind {
		case app.Bool:
			text = rapid.SampledFrom([]string{"true", "false", "1", "F"}).Draw(t, f.Key)
		case app.Int:
			text = rapid.StringMatching(`[0-9]{1,2}`).Draw(t, f.Key)
		case app.Duration:
			text = rapid.StringMatching(`([0-9]{1,2}h)?([0-9]{1,2}m)?[0-9]{1,3}(\.[0-9]{1,9})?s`).Draw(t, f.Key)
		case app.Enum:
			text = rapid.SampledFrom(f.Values).Draw(t, f.Key)
		case Levels:
			text = FormatLevels(rapid.MapOf(rapid.SampledFrom(f.Names), rapid.SampledFrom(f.Values)).Draw(t, f.Key))
		default:
			text = rapid.OneOf(
				rapid.String(), rapid.SampledFrom([]string{"true", "1", "1.5", "~", "null", "a: b", "- a", "#x", "'", `"`, " x ", "*a", "&a", "!x", "{", "2026-01-01", "<<", "\u2028", "\ufeff", "%", "@"}),
			).Draw(t, f.Key)
		}
		value, err := f.parse(text)
		if err != nil {
			continue
		}
		settings[f.Key] = Value{Text: value, Layer: Flag, From: "--" + f.Key}
	}
	return settings
}

// Loading a saved file restores all values. Saving them again writes the same bytes.
func TestSaveAndLoad(t *testing.T) {
	t.Parallel()
	table := testTable(t)
	table.check = nil
	path := filepath.Join(t.TempDir(), "peer.yaml")
	property.Check(t, func(t *rapid.T) {
		v, err := table.Resolve(drawSettings(t, table))
		if err != nil {
			t.Fatal(err)
		}
		if err := v.Save(path, false); err != nil {
			t.Fatal(err)
		}
		first, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		settings, err := table.Load(path)
		if err != nil {
			t.Fatalf("%v\n%s", err, first)
		}
		loaded, err := table.Resolve(settings)
		if err != nil {
			t.Fatal(err)
		}
		for _, key := range table.Keys() {
			if v.Get(key) != loaded.Get(key) {
				t.Errorf("%s was %q and is %q\n%s", key, v.Get(key), loaded.Get(key), first)
			}
		}
		if err := loaded.Save(path, false); err != nil {
			t.Fatal(err)
		}
		if second, err := os.ReadFile(path); err != nil || !bytes.Equal(first, second) {
			t.Errorf("%v:\n%s", err, cmp.Diff(string(first), string(second)))
		}
	})
}

// FuzzParse checks that a file is either refused with its name, or has values that survive saving.
func FuzzParse(f *testing.F) {
	for _, text := range []string{
		"", "name: alice\nmode: fast\nwait: 90s\ncount: 07\ninsecure: T\nlisten: '[::1]:0'\n", "name:\n", "name: ''\n",
		"log-components: {peer: debug, <<: {chat: info}}\n", "log-components:\n\tpeer: debug\n", "log-components: peer=info,\n",
		"name: &a x\nfile: *a\n", "name: !!binary YQ==\n", "name: >-\n  a\n  b\n", "? [a]\n: b\n", "---\nname: \xff\n",
		"name: \"\\u2028 \\e\"\n", "wait: 1e9\n",
	} {
		f.Add([]byte("version: 1\n" + text))
	}
	table := testTable(f)
	table.check = nil
	f.Fuzz(func(t *testing.T, data []byte) {
		settings, err := table.Parse("peer.yaml", data)
		if err != nil {
			for line := range strings.SplitSeq(err.Error(), "\n") {
				if !strings.HasPrefix(line, "peer.yaml:") || strings.ContainsFunc(line, unicode.IsControl) {
					t.Fatalf("the error lacks the name of the file, or has control characters: %q", err)
				}
			}
			return
		}
		first := Values{table: table, settings: settings}
		saved, err := first.marshal()
		if err != nil {
			t.Fatal(err)
		}
		if settings, err = table.Parse("saved.yaml", saved); err != nil {
			t.Fatalf("%v\n%s", err, saved)
		}
		second := Values{table: table, settings: settings}
		for _, key := range table.Keys() {
			if got, want := second.Get(key), first.Get(key); got != want {
				t.Errorf("%s after saving: got %q, want %q\n%s", key, got, want, saved)
			}
		}
	})
}
