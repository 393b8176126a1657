package matrix

import (
	"bufio"
	"bytes"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/cli/coordinator"
	"peerlab.example/peerlab/internal/runner/attach"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// A column is a runner with its flags.
type column struct {
	suite.Runner
	flags []string
	// refused has the errors of check, by the file of a cell.
	refused map[string][]refusal
}

// A cell is the suite for a subject and a trial.
type cell struct {
	subject subject
	trial   trial
	file    string
}

// A refusal is an error in a line of a suite.
type refusal struct {
	line int
	text string
}

type matrix struct {
	member  string // peerlab's own program
	cells   []cell
	columns map[string]*column
}

func TestEachAbilityHasATrial(t *testing.T) {
	for _, a := range suite.AllAbilities {
		if !slices.ContainsFunc(trials, func(tr trial) bool { return tr.ability == a }) {
			t.Errorf("no trial for the ability to %s", a)
		}
	}
}

func TestMatrix(t *testing.T) {
	m := newMatrix(t)
	for name, c := range m.columns {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			t.Run("check", func(t *testing.T) { m.checkFollowsAbilities(t, c) })
			t.Run("refusals", func(t *testing.T) { m.runRefuses(t, c) })
			t.Run("advice", func(t *testing.T) { m.adviceWorks(t, c) })
			for _, s := range subjects {
				accepted := m.accepted(c, s)
				if len(accepted) == 0 || slices.Contains(elsewhere, c.Name) {
					continue
				}
				if shared := inOneProcess(s, accepted); name == "fast" && len(shared) > 0 {
					t.Run(s.name+" in one process", func(t *testing.T) { m.passes(t, c, s, shared) })
				}
				if name == "fast" && (testing.Short() || native.Check() != nil) { // native machines need further builds
					continue
				}
				if name == "fast" {
					accepted = slices.DeleteFunc(accepted, func(tr trial) bool { return tr.ability == suite.CanSelect })
				}
				if i := slices.IndexFunc(accepted, trial.alone); i >= 0 {
					t.Run(s.name+" behind a router", func(t *testing.T) { m.passes(t, c, s, accepted[i:i+1]) })
				}
				t.Run(s.name, func(t *testing.T) { m.passes(t, c, s, slices.DeleteFunc(accepted, trial.alone)) })
			}
		})
	}
}

// inOneProcess returns the trials for which --fast needs no machines. It leaves out silent kills, because the
// sockets of the probe are real there; package fast has a test of its own.
func inOneProcess(s subject, accepted []trial) []trial {
	can, _ := suite.Abilities(&s.spec, sim.OneProcess.Abilities()) // none after an error
	return slices.DeleteFunc(slices.Clone(accepted), func(tr trial) bool {
		return !slices.Contains(can, tr.ability) || tr.ability == suite.CanSilence
	})
}

// newMatrix builds the programs, writes all cells, and checks them with each runner.
func newMatrix(t *testing.T) *matrix {
	m := &matrix{member: program.Build(t, "testdata/member", program.Simulates), columns: map[string]*column{}}
	files := map[string][]string{}
	for _, s := range subjects {
		for i, tr := range trials {
			file := fmt.Sprintf("%s.%d-%s.lab", s.name, i, regexp.MustCompile(`\W+`).ReplaceAllString(string(tr.ability), "-"))
			m.cells, files[file] = append(m.cells, cell{s, tr, file}), slices.Concat(s.lines(tr))
		}
	}
	for _, r := range coordinator.Runners() {
		m.columns[r.Name] = &column{Runner: r, flags: []string{"--runner", r.Name}}
	}
	fast := sim.NativeMachines.Abilities()
	m.columns["fast"] = &column{Runner: fast, flags: []string{"--runner", "sim", "--fast"}}
	m.columns["supervised"] = &column{Runner: attach.About(true), flags: []string{"--runner", "attach", "--supervised"}}
	for _, c := range m.columns {
		c.refused = m.refusals(t, files, "check", c.flags...)
	}
	return m
}

var errorLine = regexp.MustCompile(`(?m)^(\S+\.lab):(\d+):\d+: (.*)$`)

// refusals gives suites to check or run, and returns the errors by file.
func (m *matrix) refusals(t *testing.T, files map[string][]string, verb string, flags ...string) map[string][]refusal {
	cmd := exec.CommandContext(t.Context(), m.member, slices.Concat([]string{"coordinator", verb}, flags, slices.Sorted(maps.Keys(files)))...)
	cmd.Dir = write(t, files)
	cmd.Env = append(cmd.Environ(), "DOCKER_CONTEXT=", "DOCKER_HOST=unix://"+cmd.Dir+"/no-engine")
	out, err := cmd.CombinedOutput()
	refused := map[string][]refusal{}
	for _, match := range errorLine.FindAllStringSubmatch(string(out), -1) {
		line, _ := strconv.Atoi(match[2])
		refused[match[1]] = append(refused[match[1]], refusal{line, match[3]})
	}
	if want := 2 * min(len(refused), 1); cmd.ProcessState.ExitCode() != want {
		t.Fatalf("%s %s: got %v, want exit code %d:\n%s", verb, flags, err, want, out)
	}
	return refused
}

// checkFollowsAbilities compares check with the source of the table in the manual. So a mistake in a
// trial cannot pass as a refusal.
func (m *matrix) checkFollowsAbilities(t *testing.T, c *column) {
	for _, cell := range m.cells {
		can, _ := suite.Abilities(&cell.subject.spec, c.Runner)              // none after an error
		if c == m.columns["fast"] && cell.trial.ability == suite.CanSelect { // machines lack it
			can, _ = suite.Abilities(&cell.subject.spec, sim.OneProcess.Abilities())
		}
		refused := c.refused[cell.file]
		// The system takes these abilities away.
		lacking := cell.trial.ability == suite.CanDisk && os.Geteuid() != 0 || strings.Contains(fmt.Sprint(refused), "netem")
		if want := slices.Contains(can, cell.trial.ability); want != (refused == nil) && (!want || !lacking) {
			t.Errorf("%s: the table says %t, and check says %v", cell.file, want, refused)
		}
	}
}

// runRefuses checks that run refuses the same as check, also behind a condition that holds.
func (m *matrix) runRefuses(t *testing.T, c *column) {
	flags, holds := c.flags, "[linux] "
	switch c.Name {
	case "sim":
		holds = "[sim] "
	case "docker":
		flags = slices.Concat(flags, []string{"--image", "registry.example/peerlab:1"})
	case "kubernetes":
		flags = slices.Concat(flags, []string{"--image", "registry.example/peerlab:1", "--listen", "127.0.0.1:0", "--kubeconfig", os.DevNull})
	}
	for _, condition := range []string{"", holds} {
		files := map[string][]string{}
		for _, cell := range m.cells {
			if lines, steps := cell.subject.lines(cell.trial); c.refused[cell.file] != nil {
				for _, step := range steps {
					lines = append(lines, condition+step)
				}
				files[cell.file] = lines
			}
		}
		refused := m.refusals(t, files, "run", flags...)
		for file := range files {
			if got, want := refused[file], c.refused[file]; got == nil || condition == "" && !slices.Equal(got, want) {
				t.Errorf("%s%s: run says %v, and check says %v", condition, file, got, want)
			}
		}
	}
}

var (
	useRunner      = regexp.MustCompile(`use --runner (\w+(?: or \w+)*)`)
	writeCondition = regexp.MustCompile(`write (\[!?\w+\]) before the line`)
)

// adviceWorks follows the advice of each error. An error may lack advice only if no runner accepts the
// cell.
func (m *matrix) adviceWorks(t *testing.T, c *column) {
	mended := map[string][]string{}
	for _, cell := range m.cells {
		lines := slices.Concat(cell.subject.lines(cell.trial))
		conditions := 0
		for _, r := range c.refused[cell.file] {
			if advice := writeCondition.FindStringSubmatch(r.text); advice != nil {
				lines[r.line-1] = advice[1] + " " + lines[r.line-1]
				conditions++
			} else if advice := useRunner.FindStringSubmatch(r.text); advice != nil {
				for name := range strings.SplitSeq(advice[1], " or ") {
					// The other runner may refuse a step, which has its own advice there.
					if there := m.columns[name].refused[cell.file]; useRunner.MatchString(fmt.Sprint(there)) ||
						slices.ContainsFunc(there, func(other refusal) bool { return other.line == r.line }) {
						t.Errorf("%s: %v, but %s says %v", cell.file, r, name, there)
					}
				}
			} else if strings.Contains(r.text, "use --runner sim without --fast") {
				if there := m.columns["sim"].refused[cell.file]; there != nil {
					t.Errorf("%s: %v, but sim says %v", cell.file, r, there)
				}
			} else if able := m.able(cell); able != nil {
				t.Errorf("%s: %v gives no advice, although it works with %s", cell.file, r, able)
			}
		}
		if conditions > 0 && conditions == len(c.refused[cell.file]) {
			mended[cell.file] = lines
		}
	}
	if len(mended) == 0 {
		return
	}
	for file, refused := range m.refusals(t, mended, "check", c.flags...) {
		t.Errorf("%s with the advised conditions: %v", file, refused)
	}
}

// able returns the columns that accept a cell.
func (m *matrix) able(cell cell) (names []string) {
	for name, c := range m.columns {
		if c.refused[cell.file] == nil {
			names = append(names, name)
		}
	}
	return names
}

// accepted returns the trials that check accepts for a subject.
func (m *matrix) accepted(c *column, s subject) (accepted []trial) {
	for _, cell := range m.cells {
		if cell.subject.name == s.name && s.tries(cell.trial.ability) && c.refused[cell.file] == nil {
			accepted = append(accepted, cell.trial)
		}
	}
	return accepted
}

// passes runs trials as one suite.
func (m *matrix) passes(t *testing.T, c *column, s subject, trials []trial) {
	if testing.Short() && c == m.columns["sim"] {
		t.Skip("it builds the WebAssembly simulation for another application")
	}
	if c.Name == "attach" && s.name == "fixed-ports" {
		t.Skip("all supervisors of this test share one network; those in containers do not")
	}
	dir := write(t, map[string][]string{"all.lab": slices.Concat(s.lines(trials...))})
	args := slices.Concat([]string{"coordinator", "run", "--step-timeout", "2m", filepath.Join(dir, "all.lab")}, c.flags)
	m.run(t, args)
	if slices.ContainsFunc(trials, func(tr trial) bool { return tr.ability == suite.CanLog }) {
		if log, err := os.ReadFile(filepath.Join(dir, "alice.txt")); !bytes.Contains(log, []byte("telling bob")) {
			t.Errorf("the log of alice lacks her message: %q, %v", log, err)
		}
	}
}

// run runs the coordinator, and starts the peers or supervisors that it asks for.
func (m *matrix) run(t *testing.T, args []string) {
	cmd := exec.CommandContext(t.Context(), m.member, args...)
	out, err := cmd.StdoutPipe()
	if cmd.Stderr = cmd.Stdout; err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(out); lines.Scan(); {
		t.Log(lines.Text())
		if line := lines.Text(); strings.HasPrefix(strings.TrimSpace(line), m.member) && strings.Contains(line, " --name ") {
			line = strings.Replace(line, " supervise ", " supervise --allow-all ", 1)
			peer := exec.CommandContext(t.Context(), "sh", "-c", "exec "+line)
			if err := peer.Start(); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = peer.Wait() }) // the end of the test kills it
		}
	}
	if err := cmd.Wait(); err != nil {
		t.Error(err)
	}
}
