package simulation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// specOf returns the spec of a suite with the text src. If the suite includes files, their texts
// follow in more.
func specOf(seed uint64, src string, more ...string) *sim.Spec {
	sources := [][]byte{[]byte(src)}
	for _, m := range more {
		sources = append(sources, []byte(m))
	}
	can := []suite.Ability{suite.CanKill, suite.CanRestart, suite.CanDisk, suite.CanBootstrap}
	return &sim.Spec{Sources: sources, Runners: []suite.Runner{{Name: sim.RunnerName, Can: can}}, Seed: seed, Latency: "lan", Gossip: "fast"}
}

// peersOf returns the names in the line of a suite that begins with "peers".
func peersOf(spec *sim.Spec) []string {
	_, names, _ := strings.Cut("\n"+string(spec.Sources[0]), "\npeers ")
	names, _, _ = strings.Cut(names, "\n")
	n := 0
	if _, err := fmt.Sscanf(names, "p[1..%d]", &n); err != nil {
		return strings.Fields(names)
	}
	out := make([]string, n)
	for i := range out {
		out[i] = fmt.Sprint("p", i+1)
	}
	return out
}

func run(t *testing.T, spec *sim.Spec, followers ...func(record.Change)) (*record.Run, error) {
	t.Helper()
	p, err := shared()
	if err != nil {
		t.Fatal(err)
	}
	book := record.New(record.Run{File: "here/x.lab", Peers: peersOf(spec)}, followers...)
	book.Verbose = len(followers) > 0
	_, _, err = p.Run(t.Context(), spec, book)
	return book.Run(), err
}

const loss = `peers p[1..5]
all init
expect all within 10s members alive = 5
lab loss 30%
lab latency 20ms±19ms
any 2 msg "who hears this?"
lab sleep 5s
lab kill p5
expect p1 within 1m members lost = 1
`

// TestDate checks the clocks of the coordinator and of the peers, also after a restart.
func TestDate(t *testing.T) {
	t.Parallel()
	spec := specOf(1, "peers alice\nalice init\nlab kill alice\nlab restart alice\n")
	spec.Date = time.Date(2027, time.January, 31, 0, 0, 0, 0, time.UTC)
	got, err := run(t, spec)
	if err != nil || !got.OK() || len(got.Events) == 0 {
		t.Fatalf("got error %v, %d events, and the steps %+v", err, len(got.Events), got.Steps)
	}
	times := []time.Time{got.Start}
	for _, e := range got.Events {
		times = append(times, e.GetTime().AsTime())
	}
	for _, at := range times {
		if !at.Truncate(time.Hour).Equal(spec.Date) {
			t.Fatalf("got the time %s, want one soon after %s", at, spec.Date)
		}
	}
}

// TestSameSeedSameRun checks that two runs with the same seed have the same record, including all
// times.
func TestSameSeedSameRun(t *testing.T) {
	t.Parallel()
	first, err := run(t, specOf(42, loss))
	if err != nil || !first.OK() {
		t.Fatalf("the run failed: error %v, steps %+v", err, first.Steps)
	}
	again, err := run(t, specOf(42, loss))
	if err != nil {
		t.Fatal(err)
	}
	if d := sim.Diff(first, again); d != "" {
		t.Errorf("the second run is not the same: %s", d)
	}
	other, err := run(t, specOf(43, loss))
	if err != nil {
		t.Fatal(err)
	}
	if sim.Diff(first, other) == "" {
		t.Error("another seed gave the same run")
	}
}

// TestFollowersDoNotAffectRun checks that followers and the output of steps do not affect the run.
func TestFollowersDoNotAffectRun(t *testing.T) {
	t.Parallel()
	src := strings.Replace(loss, "any 2 msg", "include \"more.lab\"\nany 2 msg", 1)
	const more = "repeat 20 as i\n  any 2 echo said $i\nend\n"
	plain, err := run(t, specOf(42, src, more))
	if err != nil {
		t.Fatal(err)
	}
	events := 0
	seen, err := run(t, specOf(42, src, more), func(c record.Change) {
		if c.Event != nil {
			events++
		}
	})
	if err != nil || events != len(seen.Events) {
		t.Errorf("got error %v, and the follower saw %d of %d events", err, events, len(seen.Events))
	}
	said := 0
	for i, s := range seen.Steps {
		said += len(s.Outputs)
		if s.File != "" && s.File != "here/more.lab" {
			t.Errorf("a step is in %s, want here/more.lab", s.File)
		}
		seen.Steps[i].Outputs = plain.Steps[i].Outputs
	}
	if d := sim.Diff(plain, seen); d != "" || said < 40 {
		t.Errorf("difference %q, want none; %d outputs, want at least 40", d, said)
	}
}

// TestPeerEnds checks that a panic or os.Exit ends only one peer, and that the run shows its output.
func TestPeerEnds(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ command, status, output string }{
		{"panic", "exit status 2", "panic: this cannot be caught"},
		{"exit", "exit status 3", "more of it"},
	} {
		r, err := run(t, specOf(7, "peers alice bob\nalice bad print\nalice bad "+tt.command+"\nbob echo after\nlab sleep 1s\n"))
		if f := r.Failures(); err != nil || !r.Over || len(f) == 0 || !strings.Contains(fmt.Sprint(f), "alice died: "+tt.status) || !strings.Contains(fmt.Sprint(f), tt.output) {
			t.Errorf("%s: got error %v and failures %+v, want alice to end with %q and %q", tt.command, err, f, tt.status, tt.output)
		}
	}
}

// TestEndlessLoop checks that the error names a peer that computes forever, and that the record has its last event.
func TestEndlessLoop(t *testing.T) {
	t.Parallel()
	r, err := run(t, specOf(7, "peers alice bob\nbob init\nbob bad compute\n"))
	if broke, ok := errors.AsType[*sim.AbortError](err); !ok || broke.Seed != 7 || !strings.Contains(broke.Why, "bob is in an endless loop") ||
		!strings.Contains(broke.Stacks, "lab/main.go:") {
		t.Error("want an error that names bob and a place; got:", err)
	}
	if !slices.ContainsFunc(r.Events, func(e record.Event) bool { return e.Event.GetCustom().GetKind() == "looping" }) {
		t.Error("the last event before the loop is lost")
	}
}

// TestPrint checks an application that writes to standard output.
func TestPrint(t *testing.T) {
	t.Parallel()
	r, err := run(t, specOf(7, "peers alice\nalice bad print\nalice echo after\n"))
	if err != nil || !r.OK() || len(r.Steps) != 2 {
		t.Errorf("got error %v and steps %+v, want two steps that pass", err, r.Steps)
	}
}

func TestInterrupted(t *testing.T) {
	t.Parallel()
	p, err := shared()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	enough := errors.New("enough")
	book := record.New(record.Run{Peers: []string{"alice", "bob"}}, func(c record.Change) {
		if c.Step != nil {
			cancel(enough)
		}
	})
	if _, _, err = p.Run(ctx, specOf(1, "peers alice bob\nall init\nlab sleep 100000h\n"), book); !errors.Is(err, enough) {
		t.Error("want the cause of the cancellation, got:", err)
	}
}

// TestHangingCommand checks that a command that never ends is cancelled in virtual time.
func TestHangingCommand(t *testing.T) {
	t.Parallel()
	r, err := run(t, specOf(1, "peers alice\nalice bad hang\n"))
	if f := r.Failures(); err != nil || len(f) == 0 || !strings.Contains(f[0].Err, "30s") || f[0].Duration < 30*time.Second {
		t.Errorf("got error %v and failures %+v, want a step that fails after 30s", err, f)
	}
}

// TestFiles checks which files of applications survive a restart and a crash, and that runs with
// files are reproducible.
func TestFiles(t *testing.T) {
	t.Parallel()
	notes := testfile.Read(t, "../../internal/testkit/notes/testdata/notes.lab")
	for name, src := range map[string]string{
		"restarts": notes,
		"a crash": `peers alice
alice init
alice note write synced --sync
alice note write lost
lab restart alice
alice init
alice note read
expect alice output ~ /lost/
lab kill alice
lab restart alice
alice init
alice note read
expect alice output ~ /synced/
`,
	} {
		r, err := run(t, specOf(1, src))
		if err != nil || !r.OK() {
			t.Errorf("%s: the run failed: error %v, failures %+v", name, err, r.Failures())
		}
		again, err := run(t, specOf(1, src))
		if err != nil {
			t.Fatal(err)
		}
		if d := sim.Diff(r, again); d != "" {
			t.Errorf("%s: the second run is not the same: %s", name, d)
		}
	}
}

func TestMemoryLimitEndsTheRun(t *testing.T) {
	t.Parallel()
	spec := specOf(1, "peers alice\nalice init\n")
	spec.Limits.Memory = 1 << 20
	_, err := run(t, spec)
	if text := fmt.Sprint(err); !strings.Contains(text, "alice uses more than 1 MiB of memory") || !strings.Contains(text, `"limit memory 1GiB"`) {
		t.Errorf("got %v, want a failure that names the peer, and says what to do", err)
	}
}

// TestBrokenDisks checks that a disk stays broken until it is repaired or replaced, and that the
// run records each of these changes.
func TestBrokenDisks(t *testing.T) {
	t.Parallel()
	r, err := run(t, specOf(1, `peers alice bob
all init
lab disk alice readonly
! alice note write one --sync
bob note write one --sync
lab disk alice ok
alice note write one --sync
lab disk alice readonly
lab kill alice
lab restart alice
alice init
! alice note write two --sync
alice note read
expect alice output ~ /one/
lab disk alice full
! alice note write two --sync
lab restart alice as new
alice init
alice note write two --sync
lab kill bob
lab disk bob readonly
lab restart bob
bob init
! bob note write two --sync
lab kill bob
lab disk bob ok
lab restart bob
bob init
bob note write two --sync
`))
	if err != nil || !r.OK() {
		t.Errorf("the run failed: error %v, failures %+v", err, r.Failures())
	}
	var got []string
	for _, e := range r.Events {
		if f := e.GetFault(); f != nil {
			got = append(got, fmt.Sprint(f.GetRule(), " ", f.GetActive()))
		}
	}
	want := []string{
		"disk alice readonly true", "disk alice readonly false", "disk alice readonly true",
		"disk alice readonly true", // after the restart
		"disk alice full true", "disk alice readonly false",
		"disk bob readonly true", // also after a restart
	}
	if !slices.Equal(got, want) {
		t.Errorf("faults: %q, want %q", got, want)
	}
}
