// Package attach runs suites with peers that people start by hand, on this machine or on others.
package attach

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/runner"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Runner waits until people have started the peers.
type Runner struct {
	*runner.Remote
	// bound has the addresses and the group of the first run. Later runs use them again, so that
	// people can use the same commands.
	bound lab.Plan
}

// About describes the runner.
func (*Runner) About() suite.Runner {
	return suite.Runner{
		Name: "attach", Can: []suite.Ability{suite.CanBootstrap},
		Why: map[suite.Ability]string{"": "because the coordinator does not start its peers"},
	}
}

// Check returns an error if the flags contradict each other.
func (r *Runner) Check(s *runner.Setup) error {
	if s.Parallel > 1 {
		return &runner.UsageError{Err: errors.New("--parallel does not work with --runner attach, because peers attach to one run at a time; use --repeat")}
	}
	if err := r.Remote.Check(s); err != nil || r.Advertise == "" {
		return err
	}
	if strings.Contains(r.Advertise, ":") && net.ParseIP(r.Advertise) == nil {
		return &runner.UsageError{Err: fmt.Errorf("--advertise %s: give a host name or an IP address without a port; peers use the port of --listen", r.Advertise)}
	}
	if host, port, err := net.SplitHostPort(s.Listen); err == nil && host != "" && host != r.Advertise && !net.ParseIP(host).IsUnspecified() {
		return &runner.UsageError{Err: fmt.Errorf("--advertise %s: peers would not reach the coordinator there, because --listen is %s: add --listen 0.0.0.0:%s",
			r.Advertise, s.Listen, port)}
	}
	return nil
}

// Run runs a suite.
func (r *Runner) Run(ctx context.Context, j *runner.Job) error {
	invite := func(args []string) string { return command.ShellWords(append([]string{os.Args[0]}, args...)...) }
	return lab.Lab{
		Runner: "attach", Machines: machines{j, r}, Invite: invite, Group: r.bound.Group, Service: r.Bootstrap, Reach: r.Reach, StartTimeout: r.Timeout,
		Coordinator: lab.Place{Listen: r.bound.Bound},
		Bootstrap:   lab.Place{Listen: cmp.Or(r.bound.Own, net.JoinHostPort(network.HostOf(j.Listen), "0"))},
	}.Run(ctx, j)
}

// machines are those of people. The coordinator can do nothing with them.
type machines struct {
	job    *runner.Job
	runner *Runner
}

func (machines) Machine(string) crew.Machine { return crew.Bare{} }

func (m machines) Open(_ context.Context, a lab.Plan) error {
	m.runner.bound = a
	text := fmt.Sprintf("coordinator on %s, bootstrap service %s\n", a.Coordinator, a.Bootstrap)
	if !net.ParseIP(network.HostOf(a.Coordinator)).IsLoopback() {
		text += "each peer needs an address that the others can reach: add --listen ADDRESS:0 --gossip ADDRESS:0\n"
	}
	_, err := io.WriteString(m.job.Out, text)
	return err
}

func (machines) Close(context.Context, bool) error { return nil }
