// Package servers simulates the examples with large published servers. Building them takes minutes.
package servers

import (
	"os/exec"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/testkit/need"
)

// trial is a command of the coordinator, with a text of its output and its exit code.
type trial struct {
	name, args, want string
	code             int
}

func TestExamples(t *testing.T) {
	runTrials(t, "../../examples", []trial{
		{"etcd", "explore --runner sim --jobs 1 --seeds 1..3 --out " + t.TempDir() + " etcd/chaos.lab", "\nPASS ", 0},
		{"old reads of etcd", "run --runner sim --seed 1 --until-failure --repeat 50 --set read=peek etcd/chaos.lab", "not linearizable", 1},
		{"gossipsub", "run --runner sim --seed 1 --until-failure --repeat 50 gossipsub/split.lab", "messages until output ~ /after/\n ", 1},
		{"small meshes of gossipsub", "run --runner sim --seed 1 --set d=2 gossipsub/split.lab", "\nPASS ", 0},
	})
}

// TestCrashes needs kills between two file operations.
func TestCrashes(t *testing.T) {
	if testing.Short() {
		t.Skip("it searches for a known bug")
	}
	var trials []trial
	for name, params := range map[string]string{
		"truncate": "way=truncate", "recreate": "way=recreate", "pair": "way=pair",
		"start": "when=start", "stop": "when=stop --set kinds=interrupt",
	} {
		for engine, flags := range map[string]string{"wasm": " --runner sim", "native": " --fast"} {
			search := "explore crashes.lab --jobs 1 --until-failure --out " + t.TempDir() + " --set " + params + flags
			trials = append(trials, trial{engine + ", " + name, search + " --seeds 1..200", " (before ", 1},
				trial{engine + ", " + name + ", fixed", search + " --seeds 1..20 --set version=fixed", "\nPASS ", 0})
		}
	}
	runTrials(t, "../../examples/crashes", trials)
}

// TestCrashesOnFaultyDisks checks that each of two bugs shows with its own kind of fault, and not without it.
func TestCrashesOnFaultyDisks(t *testing.T) {
	if testing.Short() {
		t.Skip("it searches for a known bug")
	}
	var trials []trial
	for _, bug := range []struct{ way, kind, shows string }{
		{"retry", "failing", "disk alice failing, from "}, {"trust", "corrupt", " of /data/journal at offset "},
	} {
		for engine, flags := range map[string]string{"wasm": " --runner sim", "native": " --fast"} {
			name := engine + ", " + bug.way
			search := "explore disks.lab --jobs 1 --until-failure --out " + t.TempDir() + " --set way=" + bug.way + flags
			trials = append(trials, trial{name, search + " --seeds 1..100 --set kinds=" + bug.kind, bug.shows, 1},
				trial{name + ", fixed", search + " --seeds 1..10 --set version=fixed --set kinds=" + bug.kind, "\nPASS ", 0},
				trial{name + ", slow", search + " --seeds 1..5 --set kinds=slow", "\nPASS ", 0})
		}
	}
	runTrials(t, "../../examples/crashes", trials)
}

func TestRefusalOfCorruptedData(t *testing.T) {
	runTrials(t, "testdata", []trial{{"native", "run --fast --seed 1 refusal.lab", "alice stays down from ", 0}})
}

func TestSQLite(t *testing.T) {
	need.Programs(t, "gcc")
	search := "explore sqlite.lab --fast --jobs 1 --seeds 1..20 --until-failure --shrink 0 --out " + t.TempDir()
	runTrials(t, "../../examples/sqlite", []trial{
		{"NORMAL", search, `alice acknowledged "add `, 1},
		{"FULL", search + " --set synchronous=FULL", "\nPASS ", 0},
	}, "CGO_ENABLED=1")
}

func TestFindings(t *testing.T) {
	runTrials(t, "../../findings/new", []trial{
		{"a pause in identify", "run --runner sim --seed 1 gossipsub/identify.lab", `got "0"`, 1},
		{"a short pause in identify", "run --runner sim --seed 1 --set pause=3s gossipsub/identify.lab", "\nPASS ", 0},
		{"a quick return to gossipsub", "run --runner sim --seed 1 gossipsub/return.lab", `p1  output ""`, 1},
		{"a late return to gossipsub", "run --runner sim --seed 1 --set down=2m gossipsub/return.lab", "\nPASS ", 0},
		{"islands of a DHT", "run --runner sim --seed 1 kad/islands.lab", `p4  got "1"`, 1},
		{"a lone peer of a DHT", "run --runner sim --seed 1 --set side=p3 kad/islands.lab", "\nPASS ", 0},
		{"the ports of Yggdrasil", "run --runner sim --seed 1 --until-failure --repeat 20 yggdrasil/ports.lab", "no answer from p", 1},
		{"the target of find_node", "run --runner sim --seed 1 dht/target.lab", `got "false"`, 1},
		{"the target of get_peers", "run --runner sim --seed 1 --set query=get_peers dht/target.lab", "\nPASS ", 0},
		{"the snapshot of serf", "run --runner sim --seed 1 serf/snapshot.lab", `p3  {"alive":["p3"],`, 1},
		{"a flushed snapshot of serf", "run --runner sim --seed 1 --set gap=1s serf/snapshot.lab", "\nPASS ", 0},
		{"a quick return to serf", "run --runner sim --seed 1 serf/tags.lab", `"p2":"new"},"told":{"p1":"new","p2":"old"}`, 1},
		{"a late return to serf", "run --runner sim --seed 1 --set down=5s serf/tags.lab", "\nPASS ", 0},
		{"an empty log of badger", "run --fast --seed 1 --until-failure --repeat 20 badger/badger.lab", "Create a new file", 1},
		{"a second Open of badger", "run --fast --seed 1 --repeat 3 --set retry=true badger/badger.lab", "\nPASS ", 0},
		{"a hole in the log of badger", "run --fast --seed 1 badger/failing.lab", `output "[milk]"`, 1},
		{"one failed sync of badger", "run --fast --seed 1 --set failures=1 badger/failing.lab", "\nPASS ", 0},
		{"a lost meta page of bbolt", "run --fast --seed 1 bbolt/failing.lab", "invalid freelist page", 1},
		{"lost data pages of bbolt", "run --fast --seed 1 --set after=500ms bbolt/failing.lab", "\nPASS ", 0},
		{"a hole in the log of etcd", "run --fast --seed 1 --until-failure --repeat 5 etcd/failing.lab", "wanted  within 5s  output ~ /warm/", 1},
		{"a sound disk of etcd", "run --fast --seed 1 --set disk=ok etcd/failing.lab", "\nPASS ", 0},
		{"a quick stop of VictoriaLogs", "run --fast --seed 1 victorialogs/stop.lab", "wanted  within 30s  output ~ /eggs/", 1},
		{"a late stop of VictoriaLogs", "run --fast --seed 1 --set pause=2s victorialogs/stop.lab", "\nPASS ", 0},
		{"concurrent messages to mochi", "run --fast --seed 1 --until-failure --repeat 10 mochi/retained.lab", "seen    alice  output ", 1},
		{"consecutive messages to mochi", "run --fast --seed 1 --set gap=1s mochi/retained.lab", "\nPASS ", 0},
	})
}

func runTrials(t *testing.T, dir string, trials []trial, env ...string) {
	peerlab := program.Peerlab(t, program.Simulates)
	for _, tt := range trials {
		t.Run(tt.name, func(t *testing.T) {
			if err := native.Check(); err != nil && strings.Contains(tt.args, "--fast") {
				t.Skip(err)
			}
			cmd := exec.CommandContext(t.Context(), peerlab, strings.Fields("coordinator "+tt.args)...)
			cmd.Dir = dir
			cmd.Env = append(cmd.Environ(), env...)
			out, err := cmd.CombinedOutput()
			if cmd.ProcessState.ExitCode() != tt.code || !strings.Contains(string(out), tt.want) {
				t.Errorf("%v; want exit code %d and %q\n%s", err, tt.code, tt.want, out)
			}
		})
	}
}
