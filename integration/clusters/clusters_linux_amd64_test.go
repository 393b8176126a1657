package clusters

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/need"
)

// TestClusters runs the two suites of each directory in testdata. Their comments say why one must fail.
func TestClusters(t *testing.T) {
	peerlab := program.Peerlab(t, program.Simulates)
	for _, c := range []struct{ name, programs, failure string }{
		{"garage", "garage curl", `seen +alice +output "<Key>0"`},
		{"memcached", "memcached bash", `seen +alice +output ""`},
		{"mosquitto", "mosquitto mosquitto_pub", `seen +hub +output "0"`},
		{"pysyncobj", "/usr/bin/python3", `seen +alice +output "1"`},
		{"redis-sentinel", "redis-server redis-cli", `values were lost`},
		{"zookeeper", "java /usr/bin/python3", `No snapshot found`},
	} {
		t.Run(c.name, func(t *testing.T) {
			if _, err := exec.LookPath("garage"); err != nil && c.name == "garage" {
				t.Skip("Debian has no garage, and CI installs it only with micromamba")
			}
			need.Programs(t, strings.Fields(c.programs)...)
			dir := filepath.Join("testdata", c.name)
			exits(t, peerlab, dir, "run --fast --seed 1 --verify pass.lab", 0, `(?m)^PASS`)
			exits(t, peerlab, dir, "run --fast --seed 1 --until-failure --repeat 10 fail.lab", 1, c.failure)
		})
	}
}

func TestExamples(t *testing.T) {
	need.Programs(t, "redis-server", "java")
	psql, _ := filepath.Glob("/usr/lib/postgresql/*/bin/psql") // the pattern is valid
	psql = append(psql, "psql")
	need.Programs(t, psql[0])
	peerlab, dir := program.Peerlab(t, program.Simulates), "../../examples/programs"
	search := "explore --fast --jobs 1 --until-failure --out " + t.TempDir()
	postgres := search + " postgres-power.lab --shrink 0 --set psql=" + psql[0]

	exits(t, peerlab, dir, search+" --seeds 1..60 redis-sentinel.lab", 1, `(?s)values (were lost|have not reached).*written: `)
	exits(t, peerlab, dir, search+" --seeds 1..2 zookeeper.lab", 0, `(?m)^PASS`)
	exits(t, peerlab, dir, postgres+" --seeds 1..2", 0, `(?m)^PASS`)
	exits(t, peerlab, dir, postgres+" --seeds 1..10 --set commit=off", 1, `values were lost`)
}

func TestFindingsInMeilisearch(t *testing.T) {
	if _, err := exec.LookPath("meilisearch"); err != nil {
		t.Skip("Debian has no meilisearch, and CI installs it only with micromamba")
	}
	peerlab, dir := program.Peerlab(t, program.Simulates), "../../findings/new/meilisearch"
	exits(t, peerlab, dir, "run --fast --seed 1 version.lab", 1, `(?i)version file|infer the version`)
	exits(t, peerlab, dir, "run --fast --seed 1 --set pause=40s version.lab", 0, `(?m)^PASS`)
	exits(t, peerlab, dir, "run --fast --seed 1 --until-failure --repeat 20 enqueued.lab", 1, `wanted .*/102/`)
	exits(t, peerlab, dir, "run --fast --seed 1 --set disk=sync enqueued.lab", 0, `(?m)^PASS`)
}

func TestFindingInHypercore(t *testing.T) {
	const dir = "../../findings/new/hypercore"
	if _, err := os.Stat(dir + "/node_modules"); err != nil {
		t.Skip(`it needs Node.js 24, and "npm install" in`, dir)
	}
	peerlab := program.Peerlab(t, program.Simulates)
	exits(t, peerlab, dir, "run --fast --seed 1 fork.lab", 1, `"1 3"`)
	exits(t, peerlab, dir, "run --fast --seed 1 --set pause=40s fork.lab", 0, `(?m)^PASS`)
}

func TestFindingInUnleash(t *testing.T) {
	const dir = "../../findings/new/unleash"
	if _, err := os.Stat(dir + "/node_modules"); err != nil {
		t.Skip(`it needs Node.js 22, PostgreSQL, and "npm install" in`, dir)
	}
	peerlab := program.Peerlab(t, program.Simulates)
	exits(t, peerlab, dir, "run --seed 1 crash.lab", 1, `(?s)web died.*KnexTimeoutError`)
	exits(t, peerlab, dir, "run --seed 1 --set pause=40s crash.lab", 0, `(?m)^PASS`)
}

func TestFindingInGraphileWorker(t *testing.T) {
	need.Programs(t, "npm", "psql", "/usr/lib/postgresql/15/bin/initdb")
	peerlab, dir := program.Peerlab(t, program.Simulates), t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../../findings/new/graphile-worker")); err != nil {
		t.Fatal(err)
	}
	install := exec.CommandContext(t.Context(), "npm", "install", "--ignore-scripts", "--no-audit", "--prefix", dir)
	if out, err := install.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	exits(t, peerlab, dir, "run --fast --seed 1 --until-failure --repeat 20 start.lab", 1, `seen +db +got ""`)
	exits(t, peerlab, dir, "run --fast --seed 1 --set pause=5s start.lab", 0, `(?m)^PASS`)
}

func TestFindingsInCelery(t *testing.T) {
	need.Programs(t, "celery", "redis-server")
	peerlab, dir := program.Peerlab(t, program.Simulates), "../../findings/new/celery"
	exits(t, peerlab, dir, "run --fast --seed 1 --until-failure --repeat 20 hangup.lab", 1, `values were lost`)
	exits(t, peerlab, dir, "run --fast --seed 1 --set victim=sender hangup.lab", 0, `(?m)^PASS`)
	exits(t, peerlab, dir, "run --fast --seed 1 --until-failure --repeat 20 stop.lab", 1, `values were lost`)
	exits(t, peerlab, dir, "run --fast --seed 1 --set pause=6s stop.lab", 0, `(?m)^PASS`)
}

// exits runs peerlab in a directory, and checks its exit code and output.
func exits(t *testing.T, peerlab, dir, args string, code int, pattern string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), peerlab, strings.Fields(args)...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code || !regexp.MustCompile(pattern).Match(out) {
		t.Errorf("%s: %v; want exit code %d and %q\n%s", args, err, code, pattern, out)
	}
}
