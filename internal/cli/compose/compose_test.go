package compose

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testcoord/words"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

var update = flag.Bool("update", false, "rewrite the expected files")

// mark is in the secrets of testdata.
const mark = "MARKED"

// recorded returns a project of testdata/record.sh, in a new directory.
func recorded(t *testing.T, name string) *project {
	t.Helper()
	dir := t.TempDir()
	read := func(suffix string) []byte {
		return []byte(strings.ReplaceAll(testfile.Read(t, "testdata", name+suffix), "PROJECT", filepath.ToSlash(dir)))
	}
	p, err := decode(read(".json"))
	if err != nil {
		t.Fatal(err)
	}
	p.dir = dir
	if err := errors.Join(p.written.decode(read(".written.json"), read(".yaml")), os.CopyFS(dir, os.DirFS("testdata"))); err != nil {
		t.Fatal(err)
	}
	return p
}

func writeShop(p *project, out io.Writer) error {
	return convert(p, "shop").write(out, filepath.Join(p.dir, "shop"))
}

func parseShop(p *project, text string) (*suite.Suite, error) {
	table, _ := command.New() // an empty table is valid
	options := suite.Options{Table: table, Read: os.ReadFile, Runners: []suite.Runner{{Name: "sim"}}}
	return suite.Parse(filepath.Join(p.dir, "shop.lab"), []byte(text), options)
}

func TestConvert(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"whole", "gaps"} {
		p := recorded(t, name)
		var out strings.Builder
		writeErr := writeShop(p, &out)
		system, own := testfile.Read(t, p.dir, "shop.system.lab"), testfile.Read(t, p.dir, "shop.lab")
		testfile.Golden(t, filepath.Join("testdata", name+".txt"), system+"\n"+own, *update)

		_, parseErr := parseShop(p, own)
		rejected, _ := errors.AsType[suite.Errors](parseErr)
		if gaps := strings.Count(system, "\n  unsupported "); len(rejected) != gaps || (writeErr != nil) != (gaps > 0) {
			t.Errorf("%s has %d unsupported lines, but got %v and %v", name, gaps, writeErr, parseErr)
		}
		if shown := fmt.Sprint(system, own, &out, writeErr, parseErr); strings.Contains(shown, mark) {
			t.Errorf("%s shows a secret:\n%s", name, shown)
		}
	}
}

// TestValuesSurvive also covers a Compose that cannot print a file as it is written, and the workload
// in the suite's comments.
func TestValuesSurvive(t *testing.T) {
	t.Parallel()
	old := recorded(t, "whole")
	old.written = writtenProject{}
	for _, p := range []*project{recorded(t, "whole"), old} {
		if err := writeShop(p, io.Discard); err != nil || strings.Contains(testfile.Read(t, p.dir, "shop.system.lab"), mark) {
			t.Fatalf("got a secret in the system, or an error: %v", err)
		}
		uncomment := strings.NewReplacer("# for", "for", "#   ", "", "# end", "end", "# workload", "workload")
		s, err := parseShop(p, uncomment.Replace(testfile.Read(t, p.dir, "shop.lab")))
		if err != nil {
			t.Fatal(err)
		}
		check := func(line program.Line, want ...string) {
			got, _ := words.Expand(strings.Join(line, ","), func(name string) (command.Variable, error) {
				return command.Variable{Text: s.Program.Secrets[name]}, nil
			})
			if d := cmp.Diff(strings.Join(want, ","), got); d != "" {
				t.Errorf("-want +got:\n%s", d)
			}
		}
		db, seed := s.Program.Of("db"), s.Program.Of("service-seed-1")
		check(db.ImageArgs, "serve", "--user", "admin", "--password", "admin", "--mode", "safe")
		check(db.Env, "BARE=MARKED-2", "FROM_FILE=MARKED-3", "MODE=safe", "PLAIN=yes", "URL=db://MARKED-1@db")
		check(db.Ready[0].Line[1:], "-c", "ping MARKED-1")
		check(seed.Start, "./seed", "$HOME", `a "b" \c`, "", "|", "#", "=", "x\ny", "x\ry", "&", "conf/app.conf")
		check(s.Program.Of("api1").Ready[0].Line, "probe", "within", "1s")
		testfile.WantMode(t, filepath.Join(p.dir, "shop.private", secretsFile), 0o600)
	}
}

func TestOnlyGeneratedFilesAreReplaced(t *testing.T) {
	t.Parallel()
	for file, wantErr := range map[string]bool{"shop.lab": false, "shop.system.lab": true, "shop.private/.gitignore": true} {
		p := recorded(t, "whole")
		if err := writeShop(p, io.Discard); err != nil {
			t.Fatal(err)
		}
		path := testfile.Write(t, filepath.Join(p.dir, file), "mine")
		again := recorded(t, "whole")
		err := convert(again, "shop").write(io.Discard, filepath.Join(p.dir, "shop"))
		if got := testfile.Read(t, path); got != "mine" || (err != nil) != wantErr {
			t.Errorf("%s: got %q and the error %v", file, got, err)
		}
	}
}

func TestBadInput(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	for _, tt := range []struct{ file, name, want string }{
		{"testdata/whole.yaml", "../shop", "invalid suite name"},
		{"testdata/missing.yaml", "shop", "missing.yaml"},
		{"testdata/whole.yaml", "shop", `needs "docker compose"`},
	} {
		if err := Write(t.Context(), io.Discard, []string{tt.file}, tt.name); !strings.Contains(fmt.Sprint(err), tt.want) {
			t.Errorf("%s as %s: got %v, want %s", tt.file, tt.name, err, tt.want)
		}
	}
}
