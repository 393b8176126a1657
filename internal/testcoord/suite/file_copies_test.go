//go:build unix

package suite

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// dirWith returns a directory with files. Each has its name as its content.
func dirWith(t *testing.T, names string) string {
	t.Helper()
	dir := t.TempDir()
	for name := range strings.FieldsSeq(names) {
		testfile.Write(t, filepath.Join(dir, name), name)
	}
	return dir
}

// TestModulesOfScript checks that a copied script brings its code, and no data.
func TestModulesOfScript(t *testing.T) {
	t.Parallel()
	dir := dirWith(t, "deep.py pkg/schema.sql unused.py values.log data/old words.js pre.js package.json node_modules/x/index.js "+
		"out/make.py out/old.json conf.json state.json lib/shared.js Words.pm vars.env")
	for name, text := range map[string]string{
		"main.py":         "import os, words\nopen('values.log'); os.mkdir('data')",
		"words.py":        "from pkg import hello\nimport main",
		"pkg/__init__.py": "import deep",
		"main.js":         "require('./words')",
		"tool.py":         "os.makedirs('out', exist_ok=True)",
		"src/app.js":      "require('../conf.json'); require('../lib/shared'); read('state.json')",
		"main.pl":         "use Words;",
		"main.sh":         `. "$(dirname "$0")/vars.env"; cat values.log`,
	} {
		testfile.Write(t, filepath.Join(dir, name), text)
	}
	const python = "main.py words.py pkg pkg/__init__.py pkg/schema.sql deep.py"
	const node = " package.json node_modules node_modules/x node_modules/x/index.js"
	for line, want := range map[string]string{
		"python3 -W ignore main.py":   python,
		"setsid python3 main.py":      python,
		"any-launcher main.py":        python,
		"python3 main.py":             "",
		"node -r ./pre.js main.js":    "main.js words.js" + node,
		"setsid node src/app.js":      "src/app.js conf.json lib lib/shared.js" + node,
		"setsid perl main.pl":         "main.pl Words.pm",
		"bash -o pipefail main.sh":    "main.sh vars.env",
		"setsid python3 tool.py":      "tool.py out/make.py",
		"setsid python3 tool.py out/": "tool.py out out/make.py out/old.json",
	} {
		s, err := parse(filepath.Join(dir, "x.lab"), "program "+line+"\npeers alice")
		if err != nil {
			t.Fatal(err)
		}
		got := phrase.Each(s.CopiesOf("alice"), func(e Entry) string { return e.Name })
		if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(strings.FieldsSeq(want))) {
			t.Errorf("%s: got the copies %q, want %q", line, got, want)
		}
	}
}

// TestFilesNextToSuite checks what words become, and which copies alice gets.
func TestFilesNextToSuite(t *testing.T) {
	t.Parallel()
	dir := dirWith(t, "ping data/old data/alice/old db/schema/1.sql dump.rdb app.log a.conf alice.conf bob.conf main.py conf.d/x sub/a.conf big.d/file")
	err := cmp.Or(
		os.WriteFile(dir+"/empty.conf", nil, 0o600),
		os.WriteFile(dir+"/main.conf", []byte("log app.log\ninclude ./main.conf;\ninclude \"sub/*.conf\"\ninclude ../*"), 0o600),
		os.Truncate(dir+"/big.d/file", maxDirBytes+1),
		os.Symlink("../a.conf", dir+"/conf.d/link"), os.Symlink(".", dir+"/conf.d/loop"), os.Symlink("none", dir+"/conf.d/broken"),
	)
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct{ header, want, copies, note string }{
		{header: "program s ping data . ./ .. ./new $DIR/a.conf ./$I"},
		{header: "program cut -d | -f1 --output-delimiter |"},
		{header: "program s a.conf --c=sub/a.conf empty.conf a.conf", copies: "a.conf sub/a.conf empty.conf"},
		{header: "program s main.conf", copies: "main.conf sub/a.conf"},
		{header: "program s $SELF.conf", copies: "alice.conf"},
		{header: "program s conf.d conf.d/x data/", copies: "conf.d conf.d/link conf.d/x data data/alice data/alice/old data/old"},
		{header: "program s --dbfilename dump.rdb dump.rdb", note: "x.lab:1: not copying dump.rdb"},
		{header: "program s -d ./data/$SELF --init ./db/schema", want: "program s -d ./data/$SELF --init /db/schema", note: "keeps separately"},
		{header: "program s ./data/ --dir ./data", note: "each peer keeps separately"},
		{header: "program s ./sub\nenv A=x\nenv DB_DIR=./sub", want: "program s ./sub\nenv A=x DB_DIR=./sub", note: "keeps separately"},
		{header: "program s --log app.log dump.rdb", copies: "app.log dump.rdb", note: "start with a copy of app.log"},
		{header: "program s big.d", note: "more than 10000 files or 256 MiB"},
		{header: "program s ./ping --c=./sub ./data ./$SELF.conf", want: "program s /ping --c=/sub /data /$SELF.conf"},
		{header: "program python3 -u main.py main.py", want: "program python3 -u /main.py main.py", copies: "main.py"},
		{header: "program timeout 5 python3 main.py", want: "program timeout 5 python3 /main.py"},
		{header: "program s --name python1 -o main.py", copies: "main.py"},
		{header: "program python3 -mblack main.py", copies: "main.py"},
		{header: "program s sub/../a.conf", want: "program s copy0/a.conf", copies: "copy0/a.conf"},
		{header: "program s\nenv A=a.conf", copies: "a.conf"},
		{header: "env A=a.conf", want: "env A=$DIR/a.conf", copies: "a.conf"},
		{header: "program s a.conf\ninclude sub/env.lab", want: "program s a.conf\nenv A=copy1/a.conf", copies: "a.conf copy1/a.conf"},
	} {
		src := strings.NewReplacer("A=", "A = ", "DIR=", "DIR = ").Replace(tt.header) + "\npeers alice bob"
		read := func(string) ([]byte, error) { return []byte("env A = a.conf"), nil }
		s, err := Parse(filepath.Join(dir, "x.lab"), []byte(src), Options{Table: table(), Read: read})
		if err != nil {
			t.Fatal(err)
		}
		got := strings.ReplaceAll("program "+s.Program.Start.String()+"\nenv "+s.Program.Env.String(), dir, "")
		got = strings.TrimSuffix(strings.TrimPrefix(got, "program \n"), "\nenv ")
		copies := phrase.Each(s.CopiesOf("alice"), func(e Entry) string { return e.Name })
		if want := cmp.Or(tt.want, tt.header); got != want || strings.Join(copies, " ") != tt.copies {
			t.Errorf("got %q with the copies %q, want %q with %q", got, copies, want, tt.copies)
		}
		if notes := strings.Join(s.Notes, ""); !strings.Contains(notes, tt.note) || tt.note == "" && notes != "" {
			t.Errorf("%s: got the notes %q, want %q", tt.header, notes, tt.note)
		}
	}
}
