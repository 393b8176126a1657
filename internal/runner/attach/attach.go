// Package attach runs suites with peers that people start by hand, on this machine or on others.
// People can also start a supervisor for each peer.
package attach

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"peerlab.example/peerlab/internal/console"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/runner"
	"peerlab.example/peerlab/internal/runner/supervised"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Runner waits until people have started the peers.
type Runner struct {
	*runner.Remote
	withSupervisors bool // the flag --supervised
	// firstPlan has the name of the peer group, and the listen addresses of the coordinator (Bound)
	// and of the bootstrap service (Own) in the first run. Later runs use them again, so that
	// people can start their peers with the same commands.
	firstPlan lab.Plan
}

// About describes the runner.
func (r *Runner) About() suite.Runner { return About(r.withSupervisors) }

// About describes what the runner can do, with or without --supervised. In Why, the key "" has the
// default reason for a missing ability.
func About(withSupervisors bool) suite.Runner {
	if withSupervisors {
		const why = "because peerlab does not manage the machines"
		return suite.Runner{Name: "attach", Can: slices.Clone(supervised.Anywhere), Why: map[suite.Ability]string{"": why}}
	}
	why := map[suite.Ability]string{"": "because the coordinator does not start its peers"}
	for _, a := range supervised.Anywhere {
		why[a] = why[""] + " without --supervised"
	}
	return suite.Runner{Name: "attach", Can: []suite.Ability{suite.CanBootstrap}, Why: why}
}

// Flags registers the flags of the runner.
func (r *Runner) Flags(f *pflag.FlagSet) {
	r.Remote.Flags(f)
	f.BoolVar(&r.withSupervisors, "supervised", false,
		"wait for \"peerlab supervise\" on each machine, so peers can be killed and restarted")
}

// Find accepts every program without looking for it, because the person who starts a peer on a
// machine may run another program there.
func (*Runner) Find(*suite.Suite, string) error { return nil }

// Check returns an error if the flags contradict each other.
func (r *Runner) Check(s *lab.Setup) error {
	if s.Parallel > 1 {
		return &runner.UsageError{Err: errors.New("--parallel does not work with --runner attach, " +
			"because peers attach to one run at a time; use --repeat")}
	}
	if err := r.Remote.Check(s); err != nil || r.Advertise == "" {
		return err
	}
	if strings.Contains(r.Advertise, ":") && net.ParseIP(r.Advertise) == nil {
		return &runner.UsageError{Err: fmt.Errorf("--advertise %s: give a host name or an IP address without a port; "+
			"peers use the port of --listen", r.Advertise)}
	}
	host, port, err := net.SplitHostPort(s.Listen)
	listensEverywhere := host == "" || net.ParseIP(host).IsUnspecified()
	if err == nil && !listensEverywhere && host != r.Advertise {
		return &runner.UsageError{Err: fmt.Errorf("--advertise %s: peers would not reach the coordinator there, "+
			"because --listen is %s: add --listen 0.0.0.0:%s",
			r.Advertise, s.Listen, port)}
	}
	return nil
}

// Run runs a suite.
func (r *Runner) Run(ctx context.Context, j *lab.Job) error {
	l := lab.Lab{
		Runner: "attach", Group: r.firstPlan.Group, Service: r.Bootstrap, Reach: r.Reach, Clocks: crew.SeparateClocks,
		Coordinator: lab.Place{Listen: r.firstPlan.Bound},
		Bootstrap:   lab.Place{Listen: cmp.Or(r.firstPlan.Own, net.JoinHostPort(network.HostOf(j.Listen), "0"))},
	}
	if r.withSupervisors {
		return supervised.Run(ctx, j, l, &supervisors{job: j, runner: r}, r.Timeout)
	}
	l.Machines = machines{job: j, runner: r}
	l.Invite = commandLine // tells people how to start each peer
	l.StartTimeout = r.Timeout
	return l.Run(ctx, j)
}

// commandLine returns the command that runs this program with some arguments.
func commandLine(args []string) string {
	return console.Executable() + " " + phrase.ShellWords(args...)
}

// machines implements lab.Machines for peers that users start by hand. The coordinator cannot
// control these machines.
type machines struct {
	job    *lab.Job
	runner *Runner
}

func (machines) Machine(string) crew.Machine { return crew.Bare{} }

func (m machines) Open(_ context.Context, plan lab.Plan) error {
	m.runner.firstPlan = plan
	text := addresses(plan)
	if !net.ParseIP(network.HostOf(plan.Coordinator)).IsLoopback() {
		text += "each peer needs an address that the others can reach: add --listen ADDRESS:0 --gossip ADDRESS:0\n"
	}
	_, err := io.WriteString(m.job.Out, text)
	return err
}

func addresses(p lab.Plan) string {
	return fmt.Sprintf("coordinator on %s, bootstrap service %s\n", p.Coordinator, p.Bootstrap)
}

func (machines) Close(context.Context, bool) error { return nil }
