package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/bootstrap/store/bolt"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/peer"
	"peerlab.example/peerlab/internal/testkit/released"
)

// inReleasedFiles says what the files of each release contain.
var inReleasedFiles = map[string]struct {
	revision   uint64 // of the group lab
	remembered peer.Remembered
	pages      map[string]string // a text in the page of each saved run, by its directory
}{
	"7df4f3b9": {
		revision:   4,
		remembered: peer.Remembered{ID: "d8f5e5b7-4ee9-88d9-a098-d1a99f010e8c"},
		pages:      map[string]string{".": "everyone finds everyone"},
	},
	"4cb83130": {
		revision:   1,
		remembered: peer.Remembered{ID: "5a720105-6b94-8b0e-8364-6eecb7a640f1", Members: bobAt("127.0.0.1:20946")},
		pages:      map[string]string{".": "all init", "maelstrom": "none lost"},
	},
	"a827a43c": {
		revision:   1,
		remembered: peer.Remembered{ID: "3da93e7e-3aca-8faf-a14c-7ef00dcd7bc4", Members: bobAt("127.0.0.1:20946")},
		pages: map[string]string{
			".": "all init", "maelstrom": "none lost", "routers": "private address",
			"trace": `{"text":"partition n0 | n1","kind":"partition","sides":[["n0"],["n1"]],"from":7769150,`,
		},
	},
	"507cfcdb": {
		revision:   1,
		remembered: peer.Remembered{Members: bobAt("127.0.0.1:25946")},
		pages: map[string]string{
			".": "msg hello", "maelstrom": "none lost", "routers": "private address", "trace": "keeps nothing on disk",
			"rules": "several leaders", "searched/failure-1": "not within 100ms", "searched/search-1": "4 of 6 seeds",
		},
	},
	"7e9205a5": {
		revision:   1,
		remembered: peer.Remembered{Members: bobAt("127.0.0.1:25946")},
		pages: map[string]string{
			".": "move bob", "maelstrom": "none lost", "routers": "private address", "trace": "keeps nothing on disk",
			"rules": "several leaders", "searched/failure-1": "not within 100ms", "searched/search-1": "4 of 6 seeds",
			"faults": "churn did not keep", "measures": "broken.dead", "grid/study-runs/point-4": "spread.reached",
		},
	},
	"f8c03135": {
		revision:   1,
		remembered: peer.Remembered{Members: bobAt("127.0.0.1:25946")},
		pages: map[string]string{
			".": "move bob", "maelstrom": "none lost", "routers": "private address", "trace": "keeps nothing on disk",
			"rules": "several leaders", "searched/failure-1": "not within 100ms", "searched/search-1": "2 of 6 seeds",
			"faults": "churn did not keep", "measures": "broken.dead", "grid/study-runs/point-4": "spread.reached",
		},
	},
	"b45cdd02": {
		revision: 1,
		pages:    map[string]string{".": "freeze any 50%", "native/run": "not linearizable", "panic": "the sum is negative"},
	},
	"30c61674": {
		revision: 1,
		pages: map[string]string{
			".": "member info nobody", "lenient": "never a value to compare",
			"unmodified/run": "ERROR nothing is synced", "unmodified/disk": "damaged 5 bytes",
		},
	},
	"10eec016": {
		revision: 1,
		pages: map[string]string{
			".": "member info nobody", "clients/run": "values were repeated",
			"clients/power": "power loss at", "clients/txn": "write cycle",
		},
	},
	"71a88f53": {
		revision: 1,
		pages: map[string]string{
			".": "member info nobody", "compose/run": "values were repeated", "compose/faults": "dns hang",
			"compose/tests": "failed test: order 2", "compose/unready": "not ready at the end",
		},
	},
}

func bobAt(addr string) []peer.RememberedMember {
	return []peer.RememberedMember{{Name: "bob", Addr: addr}}
}

// TestReleasedFiles opens the rosters, settings and runs that releases have written.
func TestReleasedFiles(t *testing.T) {
	t.Parallel()
	for _, commit := range released.Commits {
		t.Run(commit, func(t *testing.T) {
			t.Parallel()
			want, ok := inReleasedFiles[commit]
			if !ok {
				t.Fatal("add this release to inReleasedFiles")
			}
			dir := t.TempDir()
			if err := os.CopyFS(dir, released.Files(commit)); err != nil {
				t.Fatal(err)
			}
			checkReleasedRoster(t, dir, want.revision)
			checkReleasedSettings(t, dir)
			memory, err := newFileMemory(dir, peer.Config{Group: "demo", Name: "alice"})
			if err != nil {
				t.Fatal(err)
			}
			if got, err := memory.Load(); err != nil || !cmp.Equal(got, want.remembered) {
				t.Errorf("remembered members: got %+v, %v; want %+v", got, err, want.remembered)
			}
			for subdir, text := range want.pages {
				succeeds(t, "coordinator", "report", filepath.Join(dir, subdir))
				if page, err := os.ReadFile(filepath.Join(dir, subdir, "report.html")); err != nil || !bytes.Contains(page, []byte(text)) {
					t.Errorf("the page of the run in %q has %d bytes (%v), and not %q", subdir, len(page), err, text)
				}
			}
		})
	}
}

// TestReleasedContacts opens the contacts that a peer without membership has saved.
func TestReleasedContacts(t *testing.T) {
	t.Parallel()
	want := peer.Remembered{Contacts: []string{"erin@127.0.0.1:25800"}}
	for _, commit := range released.With("members/overlay,dave.json") {
		dir := t.TempDir()
		if err := os.CopyFS(dir, released.Files(commit)); err != nil {
			t.Fatal(err)
		}
		memory, err := newFileMemory(dir, peer.Config{Group: "overlay", Name: "dave"})
		if err != nil {
			t.Fatal(err)
		}
		if got, err := memory.Load(); err != nil || !cmp.Equal(got, want) {
			t.Errorf("%s: got %+v, %v; want %+v", commit, got, err, want)
		}
	}
}

func checkReleasedRoster(t *testing.T, dir string, revision uint64) {
	t.Helper()
	store, err := bolt.Open(filepath.Join(dir, "roster.bolt"), 0)
	if err != nil {
		t.Fatal(err)
	}
	r, err := store.Load(t.Context(), "lab")
	if err != nil || r.GetConfig().GetMaxPeers() != 5 || r.GetRevision() < revision {
		t.Errorf("group lab: got %v, %v; want 5 peers at most and revision %d or later", r, err, revision)
	}
	if err := store.Close(); err != nil {
		t.Error(err)
	}
}

func checkReleasedSettings(t *testing.T, dir string) {
	t.Helper()
	out := succeeds(t, "peer", "--config", filepath.Join(dir, "config.yaml"), "-e",
		"config show name; config show group; member load "+filepath.Join(dir, "member.yaml")+"; member show probe-interval")
	for _, want := range []string{`value +alice\n`, `value +demo\n`, `value +2s\n`} {
		if !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("configurations: %q is missing in\n%s", want, out)
		}
	}
}

// succeeds runs peerlab and returns its output.
func succeeds(t *testing.T, args ...string) string {
	t.Helper()
	var out bytes.Buffer
	if code := Run(t.Context(), args, cmdline.Stdio{In: os.Stdin, Out: &out, Err: &out}, nil); code != 0 {
		t.Errorf("%q: exit code %d\n%s", args, code, &out)
	}
	return out.String()
}
