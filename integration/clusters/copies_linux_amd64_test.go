package clusters

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

type copiedSuite struct{ name, programs, file, flags string }

// TestCopiesOfSmallSuites is cheap enough to run for each change.
func TestCopiesOfSmallSuites(t *testing.T) {
	testCopies(t, []copiedSuite{
		{"machine", "sh", "testdata/copies/machine.lab", ""},
		{"node", "node", "testdata/copies/node.lab", ""},
		{"dns", "getent timeout", "testdata/copies/dns.lab", ""},
		{"hangups", "redis-server /usr/bin/python3", "../../examples/shop/charges.lab", ""},
	})
}

func TestCopiesOfClusters(t *testing.T) {
	testCopies(t, []copiedSuite{
		{"memcached", "memcached bash", "testdata/memcached/pass.lab", ""},
		{"mosquitto", "mosquitto mosquitto_pub", "testdata/mosquitto/pass.lab", ""},
		{"pysyncobj", "/usr/bin/python3", "testdata/pysyncobj/pass.lab", ""},
		{"redis-sentinel", "redis-server redis-cli", "testdata/redis-sentinel/pass.lab", ""},
		{"zookeeper", "java /usr/bin/python3", "testdata/copies/zookeeper.lab", ""},
		{"maelstrom", "/usr/bin/python3", "../../examples/programs/broadcast.lab", ""},
		{"postgres", "/usr/lib/postgresql/15/bin/psql", "../../examples/programs/postgres-power.lab", ""},
		{"clients", "/usr/sbin/mariadbd", "../../findings/transactions/mariadb.lab", "--set snapshots=on"},
	})
}

// testCopies runs each suite three times in one worker. The first run has no copy, the second makes
// one, and the third begins from it. Seed 2 also replaces the seed of its start, unless the
// suite has a measure.
func testCopies(t *testing.T, suites []copiedSuite) {
	peerlab := program.Peerlab(t, program.Simulates)
	for _, s := range suites {
		t.Run(s.name, func(t *testing.T) {
			need.Programs(t, strings.Fields(s.programs)...)
			dir := t.TempDir()
			args := append(strings.Fields("run --fast --seed 2 "+s.flags), "--report", dir, "--logs", dir, s.file, s.file, s.file)
			cmd := exec.CommandContext(t.Context(), peerlab, args...)
			cmd.Env = append(cmd.Environ(), "SIMULATION_CALLS="+filepath.Join(dir, "calls"))
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			compareCalls(t, slices.Collect(strings.Lines(testfile.Read(t, dir, "calls"))))
			compareRecords(t, dir)
		})
	}
}

// compareCalls checks that a log has the same calls twice, and then once more without the start.
func compareCalls(t *testing.T, log []string) {
	count := 1 + slices.Index(log[1:], log[0])
	if count == 0 || len(log) <= 2*count || len(log) >= 3*count {
		t.Fatalf("got %d calls in the first run and %d in all, want a shorter third run", count, len(log))
	}
	skipped := 3*count - len(log)
	for i, want := range slices.Concat(log[:count], log[:count], log[skipped:count]) {
		if log[i] != want {
			t.Fatalf("call %d of run %d differs:\n got %swant %s", i%count+1, i/count+1, log[i], want)
		}
	}
	t.Logf("the copy has skipped %d of %d calls", skipped, count)
}

// compareRecords checks that three runs have the same results, metrics, events and output.
func compareRecords(t *testing.T, dir string) {
	title := regexp.MustCompile(`"title": .*`) // has the number of the run
	for _, name := range []string{"run.json", "events.jsonl", "_output.log"} {
		files, _ := filepath.Glob(filepath.Join(dir, "*", name)) // the pattern is valid
		if len(files) != 3 {
			t.Fatalf("got %q, want %s of three runs", files, name)
		}
		read := func(file string) string { return title.ReplaceAllString(testfile.Read(t, file), "") }
		for _, file := range files[1:] {
			if diff := cmp.Diff(read(files[0]), read(file)); diff != "" {
				t.Errorf("%s differs:\n%s", file, diff)
			}
		}
	}
}
