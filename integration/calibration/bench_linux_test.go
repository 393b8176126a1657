// Package calibration compares the simulation's model of TCP with Linux. It runs testdata/transfer with
// both runners, and prints the table of README.md. It needs root, and wirefilter if the kernel
// has no netem.
//
//	go test -C integration -run '^$' -bench . ./calibration -timeout 30m
//	go test -C integration -run '^$' -bench . ./calibration -cells '^0%/50Mbit/1ms/'
package calibration

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/system/netns"
	"peerlab.example/peerlab/internal/testkit/await"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

var (
	names = flag.String("cells", "", "measure only the cells that match this `regexp`; names look like 1%/50Mbit/20ms/8x100kB")
	limit = flag.Duration("limit", 100*time.Second, "the time limit for all rounds of a cell")
	seeds = flag.Int("seeds", 3, "the number of simulations of each cell with loss")
)

func BenchmarkTransfers(b *testing.B) {
	cells := matching(regexp.MustCompile(*names))
	if len(cells) == 0 {
		b.Fatalf("no cell matches %q", *names)
	}
	peerlab := program.Peerlab(b)
	var kernel, sim map[cell]result
	b.Run("netns", func(b *testing.B) { kernel = inKernel(b, peerlab, cells) })
	b.Run("sim", func(b *testing.B) { sim = simulated(b, peerlab, cells) })
	fmt.Print(table(kernel, sim))
}

func simulated(b *testing.B, peerlab string, cells []cell) map[cell]result {
	all := map[cell]result{}
	for seed := 1; seed <= *seeds && len(cells) > 0; seed++ {
		r := start(b, peerlab, cells, header(b, cells, true)+steps(cells), "--runner=sim", fmt.Sprint("--seed=", seed))
		for c, res := range r.wait(b) {
			all[c] = result{res.Trip, append(all[c].Rounds, res.Rounds...)}
		}
		cells = slices.DeleteFunc(slices.Clone(cells), func(c cell) bool { return c.loss == 0 })
	}
	return all
}

func inKernel(b *testing.B, peerlab string, cells []cell) map[cell]result {
	need.Root(b)
	need.Kernel[*netns.MissingError](b, netns.Try(b.Context()))
	netem := netns.Probe(b.Context()).Delay == nil
	if !netem {
		need.Programs(b, "wirefilter")
	}
	// The suite creates the file "started", and waits for the file "prepared".
	dir := b.TempDir()
	pause := fmt.Sprintf("command pause = sh -c \"cd %s && touch started && test -e prepared\"\n", dir) +
		"retry s0 within 5m pause\n"
	r := start(b, peerlab, cells, header(b, cells, netem)+pause+steps(cells), "--runner=netns")
	await.Success(b, 5*time.Minute, func() error {
		_, err := os.Stat(filepath.Join(dir, "started"))
		return err
	})
	hub := hubOf(b, r.cmd.Process.Pid)
	for i, c := range cells {
		forgetConnections(b, fmt.Sprintf("%s-s%d", hub, i))
		forgetConnections(b, fmt.Sprintf("%s-r%d", hub, i))
		if !netem {
			delay(b, hub, fmt.Sprint("p", 2*i+3), c.latency) // the ports: bootstrap, s0, r0, s1, …
		}
	}
	testfile.Write(b, filepath.Join(dir, "prepared"), "")
	return r.wait(b)
}

// header returns the header of a suite in which each cell has a sender and a receiver of its own.
func header(b *testing.B, cells []cell, withLatency bool) string {
	transfer, err := filepath.Abs("testdata/transfer")
	if err != nil {
		b.Fatal(err)
	}
	var peers, links strings.Builder
	for i, c := range cells {
		fmt.Fprintf(&peers, " s%d r%[1]d", i)
		fmt.Fprintf(&links, "link s%d up %dMbit/s\n", i, c.mbit)
		if withLatency {
			fmt.Fprintf(&links, "link r%d latency %v\n", i, c.latency)
		}
	}
	return fmt.Sprintf(`program %s
ready within 5m GET http://localhost:8080/ready
command send to size count rounds = GET http://localhost:8080/send?to=$to&size=$size&count=$count&rounds=$rounds&limit=%v
peers%s
%s`, transfer, *limit, &peers, &links)
}

// steps sets the losses, and runs the cells. Most cells wait, so those of one rate run side by side.
func steps(cells []cell) string {
	var faults, alone strings.Builder
	together := map[int]string{}
	for i, c := range cells {
		if c.loss > 0 {
			fmt.Fprintf(&faults, "lab loss %d%% s%d <-> r%[2]d\n", c.loss, i)
		}
		send := fmt.Sprintf("s%d within 1h send r%[1]d %d %d %d", i, c.size, c.count, c.rounds())
		if c.runsAlone() {
			fmt.Fprintln(&alone, send)
		} else {
			together[c.mbit] += send + " &\n"
		}
	}
	all := faults.String() + alone.String()
	for _, mbit := range slices.Sorted(maps.Keys(together)) {
		all += together[mbit] + "wait\n"
	}
	return all
}

// run is a running suite.
type run struct {
	cmd    *exec.Cmd
	output await.Output
	report string
	cells  []cell
}

func start(b *testing.B, peerlab string, cells []cell, suite string, flags ...string) *run {
	r := &run{report: b.TempDir(), cells: cells}
	file := filepath.Join(b.TempDir(), "transfers.lab")
	testfile.Write(b, file, suite)
	args := append([]string{"coordinator", "run", "-v", "--report", r.report, file}, flags...)
	r.cmd = exec.CommandContext(b.Context(), peerlab, args...)
	r.cmd.Cancel = func() error { return r.cmd.Process.Signal(os.Interrupt) } // so that it removes its namespaces
	r.cmd.Stdout, r.cmd.Stderr = &r.output, &r.output
	if err := r.cmd.Start(); err != nil {
		b.Fatal(err)
	}
	return r
}

// wait returns the results. It warns if a round trip shows that a cell had a wrong latency.
func (r *run) wait(b *testing.B) map[cell]result {
	if err := r.cmd.Wait(); err != nil {
		b.Fatalf("%v\n%s", err, &r.output)
	}
	var report record.Run
	if err := json.Unmarshal([]byte(testfile.Read(b, filepath.Join(r.report, "run.json"))), &report); err != nil {
		b.Fatal(err)
	}
	answers := map[string]string{}
	for _, step := range report.Steps {
		for _, out := range step.Outputs {
			answers[out.Peer] = strings.Join(out.Lines, "")
		}
	}
	results := map[cell]result{}
	for i, c := range r.cells {
		var res result
		if err := json.Unmarshal([]byte(answers[fmt.Sprint("s", i)]), &res); err != nil {
			b.Fatalf("%s: %v", c, err)
		}
		if (res.Trip - 2*c.latency).Abs() > time.Millisecond+c.latency/10 {
			fmt.Printf("%s: a round trip took %v; if the machine was busy, repeat this cell\n", c, res.Trip)
		}
		results[c] = res
	}
	return results
}
