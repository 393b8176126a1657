package idioms

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// TestSlotsAndProcesses checks that a seed has the same run with both forms of guests on native machines.
func TestSlotsAndProcesses(t *testing.T) {
	rows, probe := buildProbe(t)
	t.Run("idioms", func(t *testing.T) {
		var suites []string
		for _, r := range rows {
			suites = append(suites, r.write(t, suite.NeedsMachines))
		}
		compareForms(t, probe, suites...)
	})
	examples := []string{"register/register.lab"}
	if !testing.Short() {
		examples = append(examples, "register/upgrade.lab", "crashes/crashes.lab", "crashes/disks.lab", "rumour/rumour.lab",
			"etcd/chaos.lab", "service/service.lab", "nat/2-punch-a-hole.lab", "nat/ice.lab", "gossipsub/split.lab")
	}
	for _, file := range examples {
		t.Run(file, func(t *testing.T) { compareForms(t, probe, "--repeat=2", "../../examples/"+file) })
	}
}

func compareForms(t *testing.T, probe string, args ...string) {
	t.Helper()
	if diff := cmp.Diff(runIn(t, "processes", probe, args), runIn(t, "slots", probe, args)); diff != "" {
		t.Errorf("the runs differ (-processes +slots):\n%.4000s", diff)
	}
}

// address matches what may differ between the forms.
var address = regexp.MustCompile(`0x[0-9a-f]{5,}`)

// runIn returns the lines of the records and logs of "coordinator run", by file. With the form "slots", a guest
// that would fall back to a process ends the run with an error.
func runIn(t *testing.T, form, probe string, args []string) map[string][]string {
	t.Helper()
	dir := t.TempDir()
	flags := []string{"coordinator", "run", "--fast", "--seed=1", "-v", "--report", dir, "--logs", filepath.Join(dir, "logs")}
	cmd := exec.CommandContext(t.Context(), probe, slices.Concat(flags, args)...)
	cmd.Env = append(cmd.Environ(), "SIMULATION_GUESTS="+form)
	out, _ := cmd.CombinedOutput() // some suites fail on purpose
	if strings.Contains(string(out), "SIMULATION_GUESTS") {
		t.Fatalf("a guest did not get a slot:\n%s", out)
	}
	files := map[string][]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(file string, _ fs.DirEntry, err error) error {
		if slices.Contains([]string{".json", ".jsonl", ".log"}, filepath.Ext(file)) {
			files[file] = strings.Split(address.ReplaceAllString(testfile.Read(t, filepath.Join(dir, file)), "0x"), "\n")
		}
		return err
	})
	if err != nil || len(files) == 0 {
		t.Fatalf("got no report: %v\n%s", err, out)
	}
	return files
}

// TestGuestOutgrowsItsSlot checks that the run is repeated with processes, and passes.
func TestGuestOutgrowsItsSlot(t *testing.T) {
	_, probe := buildProbe(t)
	much := row{name: "much", steps: "a p write data first; a p map-much"}
	got := column{flags: []string{"--fast", "-v", "--report", t.TempDir()}}.run(t, probe, much.write(t, suite.NeedsMachines))
	compare(t, got, `(?s)a p write data first.*a p map-much.*PASS`)
}

// TestEndlessLoopInASlot checks that the message has the stack, which only a process can show.
func TestEndlessLoopInASlot(t *testing.T) {
	if testing.Short() {
		t.Skip("computes for 15 s")
	}
	_, probe := buildProbe(t)
	endless := row{name: "endless", steps: "a p write data first; a p spin"}
	got := column{flags: []string{"--fast", "-v"}}.run(t, probe, endless.write(t, suite.NeedsMachines))
	compare(t, got, `(?s)a p write data first.*a is in an endless loop.*Spin at .*system\.go`)
	if n := strings.Count(got, "a p write data first"); n != 1 {
		t.Errorf("the step before the loop appears %d times:\n%s", n, got)
	}
}
