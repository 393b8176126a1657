package explore

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/chat"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/workbench"
)

// read parses a suite for the simulator.
func read(t *testing.T, name, src string) *suite.Suite {
	t.Helper()
	table, err := workbench.Table([]func() app.App{func() app.App { return chat.New() }})
	if err != nil {
		t.Fatal(err)
	}
	can := []suite.Ability{suite.CanKill, suite.CanRestart, suite.CanFreeze, suite.CanClock, suite.CanDisk, suite.CanBootstrap}
	s, err := suite.Parse(name, []byte(src), suite.Options{Table: table, Read: os.ReadFile, Runners: []suite.Runner{{Name: "sim", Can: can}}, Runner: "sim"})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

const small = `# A head.
peers alice bob carol
alice,bob init
alice msg hello

carol init
parallel
  alice msg hello
  bob msg hello
end
lab stop carol
expect all members alive = 2
`

func target(t *testing.T, src string) *Target {
	t.Helper()
	return NewTarget(read(t, "small.lab", src), []byte(src))
}

func placeLines(target *Target) (lines []int) {
	for _, p := range target.Places {
		lines = append(lines, p.Line)
	}
	return lines
}

// TestTarget checks where faults can be added, and which peers they can affect.
func TestTarget(t *testing.T) {
	t.Parallel()
	target := target(t, small)
	if d := cmp.Diff([]int{4, 6, 7, 11, 12}, placeLines(target)); d != "" {
		t.Error("lines of the places (-want +got):\n" + d)
	}
	for _, tt := range []struct {
		name  string
		place int
		kind  Kind
		want  bool
	}{
		{"alice", 0, Kill, true},
		{"bob", 4, Kill, true},
		{"carol", 1, Kill, false}, // the suite itself ends her
		{"carol", 1, Freeze, false},
		{"nobody", 0, Kill, false},
	} {
		if got := target.mayHit(tt.name, tt.place, tt.kind); got != tt.want {
			t.Errorf("%s %s at place %d: mayHit returns %t", tt.kind, tt.name, tt.place, got)
		}
	}
}

// TestFilters checks that no fault is added before the commands of a prototype's suite because of its
// test filters, which run at the end.
func TestFilters(t *testing.T) {
	t.Parallel()
	target := target(t, "alice testfilter messagesView 1 hello\nalice init\nalice msg hello\n")
	if d := cmp.Diff([]int{3}, placeLines(target)); d != "" {
		t.Error("lines of the places (-want +got):\n" + d)
	}
}

// TestGroupsAndVariables checks which peers a step affects if it names a group or a variable. A
// variable may stand for any peer.
func TestGroupsAndVariables(t *testing.T) {
	t.Parallel()
	target := target(t, "peers p[1..3]\ngroup some = p1 p2\n[sim] all init\nrepeat 2 as i\n  lab restart p$i\n  p$i init\nend\np1 msg hello\n")
	for _, name := range target.Peers {
		if target.mayHit(name, 1, Kill) {
			t.Errorf("a fault may kill %s, although the suite itself restarts p$i, which may be any peer", name)
		}
		if !slices.Contains(target.Places[0].begun, name) {
			t.Errorf("%s has not run init before the first place", name)
		}
	}
}

// TestWith checks that a suite with added faults is valid, and that the origin of each line is
// known.
func TestWith(t *testing.T) {
	t.Parallel()
	target := target(t, small)
	target.Disks = true
	head := []string{"# found by nobody"}
	for seed := range uint64(300) {
		faults := Draw(seed, target, 3*time.Second)
		if d := cmp.Diff(faults, Draw(seed, target, 3*time.Second)); d != "" {
			t.Fatalf("two calls of Draw with seed %d return different faults: %s", seed, d)
		}
		src, numbers := target.With(faults, head)
		read(t, "with.lab", string(src))
		var kept []string
		for i, line := range strings.Split(strings.TrimSuffix(string(src), "\n"), "\n") {
			if n := numbers[i]; n < 0 && !slices.Contains(faults[-1-n].linesAfter(faults[:-1-n]), line) {
				t.Errorf("seed %d: line %d is attributed to the wrong fault, %v", seed, i+1, faults[-1-n])
			}
			if numbers[i] > 0 {
				kept = append(kept, line)
				if len(kept) != numbers[i] {
					t.Errorf("seed %d: line %d has the number %d in the suite, want %d", seed, i+1, numbers[i], len(kept))
				}
			}
		}
		if d := cmp.Diff(target.lines, kept); d != "" {
			t.Fatalf("seed %d: without the faults, the suite has changed:\n%s", seed, d)
		}
	}
}

// TestByteOrderMark checks that adding lines before a suite does not move its byte order mark into
// the middle of the text.
func TestByteOrderMark(t *testing.T) {
	t.Parallel()
	target := target(t, "\ufeffpeers alice bob\nall init\nalice msg hello\n")
	src, _ := target.With([]Fault{{Kind: Loss, Amount: "5%", Length: time.Second}}, []string{"# found by nobody"})
	if got := read(t, "with.lab", string(src)); len(got.Peers) != 2 {
		t.Errorf("%q has the peers %q, want alice and bob", src, got.Peers)
	}
}

// TestLastSection checks that all faults end before the last of several sections.
func TestLastSection(t *testing.T) {
	t.Parallel()
	target := target(t, "peers alice bob\nall init\nsection one\nalice msg a\nsection two\nexpect all members alive = 2\n")
	if d := cmp.Diff([]int{3, 4}, placeLines(target)); d != "" {
		t.Error("lines of the places (-want +got):\n" + d)
	}
	faults := []Fault{{Place: 0, Kind: Loss, Amount: "5%", Length: 2 * time.Second}, {Place: 1, Kind: Latency, Length: time.Second}}
	want := "peers alice bob\nall init\nlab loss 5% for 2s\nsection one\nlab latency 50ms±25ms for 1s\nalice msg a\nlab sleep 2s\nsection two\nexpect all members alive = 2\n"
	src, numbers := target.With(faults, nil)
	if d := cmp.Diff(want, string(src)); d != "" {
		t.Error("suite with faults (-want +got):\n" + d)
	}
	if d := cmp.Diff([]int{1, 2, -1, 3, -2, 4, 0, 5, 6}, numbers); d != "" {
		t.Error("origins of the lines (-want +got):\n" + d)
	}
}

// TestTimeLimit checks that long faults do not make a suite reach its time limit.
func TestTimeLimit(t *testing.T) {
	t.Parallel()
	target := target(t, "timeout 1m\npeers alice bob\nall init\nalice msg a\n")
	src, _ := target.With([]Fault{{Kind: Freeze, Some: []string{"alice"}, Length: time.Minute}, {Kind: Loss, Amount: "5%", Length: 5 * time.Minute}}, nil)
	if got, want := read(t, "with.lab", string(src)).Timeout, 12*time.Minute; got != want {
		t.Errorf("got the time limit %s, want %s", got, want)
	}
	if src, _ := target.With(nil, nil); read(t, "with.lab", string(src)).Timeout != time.Minute {
		t.Error("the time limit has changed without faults")
	}
}

// TestKillWithBrokenDisk checks that a killed peer restarts with a working disk.
func TestKillWithBrokenDisk(t *testing.T) {
	t.Parallel()
	disk := func(name string) Fault {
		return Fault{Kind: Disk, Some: []string{name}, Amount: "full", Length: time.Second}
	}
	kill := Fault{Kind: Kill, Some: []string{"alice"}, Length: time.Second}
	for _, tt := range []struct {
		others []Fault
		want   string
	}{
		{nil, "lab kill alice, lab sleep 1s, lab restart alice, ? alice init"},
		{[]Fault{disk("bob")}, "lab kill alice, lab sleep 1s, lab restart alice, ? alice init"},
		{[]Fault{disk("alice")}, "lab kill alice, lab sleep 1s, lab disk alice ok, lab restart alice, ? alice init"},
	} {
		if got := strings.Join(kill.linesAfter(tt.others), ", "); got != tt.want {
			t.Errorf("after %v: got %s, want %s", tt.others, got, tt.want)
		}
	}
}

// TestAllKinds checks that every kind of fault is drawn.
func TestAllKinds(t *testing.T) {
	t.Parallel()
	target := target(t, small)
	seen := map[string]bool{}
	for seed := range uint64(200) {
		target.Disks = seed < 100
		for _, f := range Draw(seed, target, time.Second) {
			kind := string(f.Kind)
			if strings.HasPrefix(f.Amount, "->") {
				kind = "one-way partition"
			}
			seen[kind] = true
			if f.Kind == Disk && !target.Disks {
				t.Error("a fault breaks a disk, which this simulation cannot do")
			}
			if f.Length < shortest || f.Length > time.Second {
				t.Errorf("a fault of kind %s has the invalid length %s", f.Kind, f.Length)
			}
			if slices.Contains(f.Some, "carol") && f.Kind == Kill {
				t.Error("a fault kills carol, although the suite itself ends her")
			}
		}
	}
	if len(seen) != 12 {
		t.Errorf("got the kinds %v, want all 12", seen)
	}
}

// TestLongFaults checks that there are short faults too if faults may be long.
func TestLongFaults(t *testing.T) {
	t.Parallel()
	target := target(t, small)
	short, long := 0, 0
	for seed := range uint64(200) {
		for _, f := range Draw(seed, target, time.Hour) {
			if f.Length <= 5*time.Minute {
				short++
			}
			if f.Length > 30*time.Minute {
				long++
			}
		}
	}
	if short < 50 || long < 50 {
		t.Errorf("got %d short and %d long faults, want at least 50 of each", short, long)
	}
}

// TestManyPeers checks that a partition of hundreds of peers with long names fits into one line.
func TestManyPeers(t *testing.T) {
	t.Parallel()
	target := target(t, "peers "+strings.Repeat("x", 40)+"[1..400]\nall init\nall msg hello\n")
	for seed := range uint64(50) {
		src, _ := target.With(Draw(seed, target, time.Second), nil)
		read(t, "with.lab", string(src))
	}
}

// TestNodes checks that faults can hit other programs from their first step on, and that no restarted
// one runs init.
func TestNodes(t *testing.T) {
	t.Parallel()
	const src = "program ./node\npeers n0 n1\nn0 call x\nlab sleep 1s\n"
	s, err := suite.Parse("x.lab", []byte(src), suite.Options{Table: &command.Table{}})
	if err != nil {
		t.Fatal(err)
	}
	target := NewTarget(s, []byte(src))
	if len(target.Places) != 2 {
		t.Fatalf("got places %+v, want both steps", target.Places)
	}
	got, _ := target.With([]Fault{{Place: 1, Kind: Kill, Some: []string{"n1"}, Length: time.Second}}, nil)
	want := "program ./node\npeers n0 n1\nn0 call x\nlab kill n1\nlab sleep 1s\nlab restart n1\nlab sleep 1s\n"
	if string(got) != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
}
