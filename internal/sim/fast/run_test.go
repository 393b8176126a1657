package fast

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/chat"
	"peerlab.example/peerlab/internal/peer/workbench"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

func apps() []func() app.App { return []func() app.App{func() app.App { return chat.New() }} }

// specOf returns the spec of a suite file.
func specOf(t testing.TB, file string, params map[string]string) *sim.Spec {
	t.Helper()
	return specOfText(t, file, testfile.Read(t, file), params)
}

// specOfText returns the spec of a suite with this file name and text.
func specOfText(t testing.TB, file, src string, params map[string]string) *sim.Spec {
	t.Helper()
	table, err := workbench.Table(apps())
	if err != nil {
		t.Fatal(err)
	}
	runners := []suite.Runner{{Name: sim.RunnerName, Can: []suite.Ability{suite.CanKill, suite.CanRestart, suite.CanFreeze, suite.CanClock, suite.CanBootstrap, suite.CanExecute, suite.CanEnv, suite.CanSilence, suite.CanMove}}}
	parsed, err := suite.Parse(file, []byte(src), suite.Options{Table: table, Read: os.ReadFile, Params: params, Runners: runners, Runner: sim.RunnerName})
	if err != nil {
		t.Fatal(err)
	}
	return &sim.Spec{Sources: parsed.Sources, Date: parsed.Date, Params: params, Runners: runners, Seed: 1, Latency: "lan", Gossip: "fast"}
}

// simulated runs a simulation in virtual time.
func simulated(t *testing.T, spec *sim.Spec) *record.Run {
	t.Helper()
	book := record.New(record.Run{})
	runInBubble(t, func() {
		if _, err := runSpec(spec, apps(), book.Write); err != nil {
			t.Error(err)
		}
	})
	return book.Run()
}

// passes checks that a simulation passes.
func passes(t *testing.T, spec *sim.Spec) *record.Run {
	t.Helper()
	run := simulated(t, spec)
	if !run.OK() || !run.Over {
		t.Errorf("the simulation failed: %+v", run.Failures())
	}
	return run
}

// TestShippedSuites runs every suite in examples/.
func TestShippedSuites(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("../../../examples/*.lab")
	fallacies, err2 := filepath.Glob("../../../examples/fallacies/*.lab")
	if files = append(files, fallacies...); err != nil || err2 != nil || len(files) < 15 {
		t.Fatalf("found the suites %v (errors: %v, %v), want at least 15", files, err, err2)
	}
	// integration/suites runs these at their full size.
	smaller := map[string]map[string]string{"churn.lab": {"n": "14"}, "short-lives.lab": {"waves": "3"}}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			t.Parallel()
			passes(t, specOf(t, file, smaller[filepath.Base(file)]))
		})
	}
}

// TestAllFaults runs a suite that uses every kind of fault.
func TestAllFaults(t *testing.T) {
	t.Parallel()
	passes(t, specOf(t, "../testdata/sink.lab", nil))
	passes(t, specOf(t, "../testdata/one-way.lab", nil))
}

// TestLatePackets runs a suite whose packets arrive after a partition, after a restart of the chat,
// or seconds late. It tries the seeds 1 to 10.
func TestLatePackets(t *testing.T) {
	t.Parallel()
	for seed := range uint64(10) {
		spec := specOf(t, "../testdata/found/late-packets.lab", nil)
		spec.Seed = seed + 1
		passes(t, spec)
	}
}

func TestEventsAreLimited(t *testing.T) {
	t.Parallel()
	spec := specOfText(t, "x.lab", "peers alice\nrepeat 20\n  alice echo hello\nend\n", nil)
	spec.KeepEvents = 5
	run := simulated(t, spec)
	if kept := len(run.Until(run.Duration).Events); run.Missed == 0 || kept > 5 {
		t.Errorf("%d events are kept and %d are missed, want at most 5 kept and the others missed", kept, run.Missed)
	}
}

func TestThereIsNoShell(t *testing.T) {
	t.Parallel()
	run := simulated(t, specOfText(t, "x.lab", "peers alice\nalice shell ls\n", nil))
	if f := run.Failures(); len(f) == 0 || !strings.Contains(f[0].Err, "there is no shell here: a simulation cannot run programs") {
		t.Errorf("got failures %+v, want an error about the missing shell", f)
	}
}

func TestDistanceIsFelt(t *testing.T) {
	t.Parallel()
	took := map[string]time.Duration{}
	for _, latency := range suite.Latencies() {
		spec := specOfText(t, "x.lab", "peers p[1..6]\nall init\nexpect all within 30s members alive = 6\np1 msg hello\nexpect p2,p3,p4,p5,p6 within 30s event message from=p1\n", nil)
		spec.Latency = latency
		if run := passes(t, spec); len(run.Steps) > 0 {
			took[latency] = run.Steps[0].Duration
		}
	}
	if took["wan"] < 5*took["lan"] || took["wan"] < 100*time.Millisecond {
		t.Errorf("joining took %v, want wan to be at least 5 times as slow as lan, and at least 100ms", took)
	}
	spec := specOfText(t, "x.lab", "peers alice\nalice init\n", nil)
	spec.Latency = "moon"
	if _, err := runSpec(spec, apps(), func(record.Change) {}); err == nil || !strings.Contains(err.Error(), "lan, wan, lossy") {
		t.Errorf("got error %v, want the names of all latency profiles", err)
	}
}

// TestClockOfAPeer checks that the events of a peer have the time of its own clock. If the clock is
// fast, the peer's write wins over a later write of another peer.
func TestClockOfAPeer(t *testing.T) {
	t.Parallel()
	run := passes(t, specOfText(t, "x.lab", `peers alice bob
all init
expect all within 10s members alive = 2
lab clock alice +1m
lab partition alice | bob
alice broadcast add key ahead
lab sleep 1s
bob broadcast add key later
lab heal
lab clock alice -1m
alice echo behind
lab sleep 10s
bob broadcast list
expect bob output ~ /ahead/
`, nil))
	var ahead, behind bool
	for _, e := range run.Events {
		if e.GetNode() == "alice" {
			off := e.GetTime().AsTime().Sub(run.Start.Add(e.At)).Round(time.Second)
			ahead, behind = ahead || off == time.Minute, behind || off == -time.Minute
		}
	}
	if !ahead || !behind {
		t.Errorf("events of alice are a minute ahead: %v, a minute behind: %v; want both", ahead, behind)
	}
}

// In a large suite, "any" chooses within a sample. It must still reach most peers, and find the last one that is up.
func TestAnyAmongManyPeers(t *testing.T) {
	t.Parallel()
	const src = "profile none\npeers p[1..100]\nrepeat 200\nany !p1 echo early\nend\n" +
		"lab freeze p[2..100]\nrepeat 10\nany echo late\nend\nlab thaw p[2..100]\n"
	chosen := map[string]map[string]bool{"echo early": {}, "echo late": {}}
	for _, e := range passes(t, specOfText(t, "x.lab", src, nil)).Events {
		if peers := chosen[e.GetCommand().GetLine()]; peers != nil {
			peers[e.GetNode()] = true
		}
	}
	if early := chosen["echo early"]; len(early) < 75 || early["p1"] { // 200 draws among 99 hit 86 on average
		t.Errorf("got %d peers, want about 86 without p1: %v", len(early), early)
	}
	if late := chosen["echo late"]; len(late) != 1 || !late["p1"] {
		t.Errorf("got %v, want only p1, which is not frozen", late)
	}
}

// runSpec runs a spec in the caller's bubble.
func runSpec(spec *sim.Spec, apps []func() app.App, follow func(record.Change)) (logs map[string]string, err error) {
	s := newSimulation(spec, apps)
	s.follow = follow
	return s.run(context.Background())
}
