// Package docker runs suites with a container for each peer, on a network of their own. It uses the
// user's docker command, so it works with every engine and login that this command supports.
//
// The first process of each container is this program as a supervisor. See package supervised.
package docker

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"

	"github.com/spf13/pflag"

	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/runner"
	"peerlab.example/peerlab/internal/runner/supervised"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Name is the name of the runner.
const Name = "docker"

// Runner starts each peer in a container.
type Runner struct {
	*supervised.Containers // embeds runner.Remote, which has Advertise and Bootstrap
	supervisorFlag         string
	loaded                 sync.Map // the engine's ID of each savedImage

	preparing sync.Mutex // held by prepare, which sets the fields below
	engine    *engine
	// claims is the directory with the lock files that mark runs as alive, or "".
	claims     string
	supervisor string                 // the path of the binary that the containers start
	configs    map[string]imageConfig // by image; fetchImages adds to it
	release    func()                 // lets the build cache delete that binary
}

// About describes the runner.
func (*Runner) About() suite.Runner {
	return suite.Runner{
		Name: Name, Can: append(slices.Clone(supervised.Can), suite.CanReadImage, suite.CanConfigureImage),
		MaxPeers: 1000, // a network of Docker is a Linux bridge, which has 1023 ports
		Why: map[suite.Ability]string{
			"":               "because its peers run in containers", // the default reason
			suite.CanSilence: supervised.WhyNotSilent,
		},
	}
}

// Flags registers the flags of the runner.
func (r *Runner) Flags(f *pflag.FlagSet) {
	r.Containers.Flags(f)
	f.StringVar(&r.supervisorFlag, "supervisor", "",
		"`FILE` with a static Linux build of this program (default: this binary, or build one)")
}

// Check returns an error if the flags contradict each other. Without --insecure, it also creates
// certificates, and a token if the user has not set one.
func (r *Runner) Check(s *lab.Setup) error {
	_, port, _ := net.SplitHostPort(r.Advertise) // it may have none
	switch {
	case r.Bootstrap != "" && !s.Secrets.Insecure:
		return usage("--bootstrap with --runner docker needs --insecure, " +
			"because that service does not have the certificates of this run")
	case s.Parallel > 1 && port != "":
		return usage("--parallel runs cannot share a fixed port: omit the port in --advertise")
	}
	if err := r.Remote.Check(s); err != nil {
		return err
	}
	return supervised.EnsureCredentials(s)
}

// prepare does what all runs share, unless an earlier run has done it.
func (r *Runner) prepare(ctx context.Context, s *lab.Setup) (err error) {
	r.preparing.Lock()
	defer r.preparing.Unlock()
	if r.engine != nil {
		return nil
	}
	e := &engine{run: runDocker}
	if err := e.connect(ctx); err != nil {
		return err
	}
	if e.podman && !s.ListenSet && r.Advertise == "" {
		return usage("the engine is podman, which is not supported; to try it, set --listen to an address that containers can reach")
	}
	r.claims, r.configs = claimsDir(), map[string]imageConfig{}
	if err := e.removeAbandoned(ctx, r.claims, s.Say); err != nil {
		return err
	}
	if r.supervisor, r.release, err = findSupervisor(ctx, r.supervisorFlag, e.arch, s.Say); err == nil {
		r.engine = e
	}
	return err
}

// Run runs a suite.
func (r *Runner) Run(ctx context.Context, j *lab.Job) error {
	if r.Image == "" && len(supervised.WithoutImage(j.Suite)) > 0 {
		return usage(`--runner docker needs --image or an "image" line in the suite: a Linux image with its programs, ` +
			"such as redis:7, or any image for Go programs")
	}
	if err := r.prepare(ctx, j.Setup); err != nil {
		return err
	}
	images, err := r.fetchImages(ctx, j.Suite, j.Say)
	if err != nil {
		return err
	}
	supervised.NoteUnusedFlag(j, "--image", r.Image)
	err = r.run(ctx, j, images)
	if hint := r.unusedSettings(j.Suite); hint != "" && supervised.ProgramFailed(ctx, j) {
		_, _ = fmt.Fprintln(j.Out, hint)
	}
	return err
}

// run runs a suite on a network of its own.
func (r *Runner) run(ctx context.Context, j *lab.Job, images map[string]lab.Image) (err error) {
	c := newClaim(r.claims, r.engine.now()) // the run's name, which labels all its resources
	defer func() { err = errors.Join(err, r.engine.remove(context.WithoutCancel(ctx), c)) }()
	gateway, err := r.engine.createNetwork(ctx, c)
	// If the engine's bridge is not visible here (there is no gateway), and this process runs in
	// one of the engine's containers, that container joins the network of the run.
	if err == nil && gateway == "" && r.engine.ownContainerID != "" && addressUnspecified(j.Setup, r.Advertise) {
		gateway, err = r.engine.joinNetwork(ctx, c)
	}
	if err != nil {
		return err
	}
	listen, advertise, err := chooseAddresses(j.Setup, r.Advertise, gateway)
	if err != nil {
		return err
	}
	remote := &runner.Remote{Advertise: advertise} // not r.Remote, because each run has its own network
	const forCoordinator = true
	coordinatorAddr := remote.Reach(listen, forCoordinator) // as the containers dial it
	j, err = withCertificateFor(j, network.HostOf(listen), network.HostOf(coordinatorAddr))
	if err != nil {
		return err
	}
	launcher := &containers{
		engine: r.engine, claim: c, job: j, supervisor: r.supervisor, advice: adviceFor(gateway),
		imageOf: func(peer string) string { return r.imageOf(j.Suite, peer) },
	}
	// With Near, only the containers use the addresses from Reach. This process connects locally.
	return supervised.Run(ctx, j, lab.Lab{
		Runner: Name, Images: images, Service: r.Bootstrap, Reach: remote.Reach, Near: true,
		Coordinator: lab.Place{Listen: listen}, Bootstrap: lab.Place{Listen: net.JoinHostPort(network.HostOf(listen), "0")},
	}, launcher, r.Timeout)
}

// withCertificateFor returns a copy of a job whose certificate is valid for some hosts. They are
// only known when the network of the run exists.
func withCertificateFor(j *lab.Job, hosts ...string) (_ *lab.Job, err error) {
	job, setup := *j, *j.Setup
	job.Setup, setup.Secrets.Hosts = &setup, hosts
	setup.Security, err = daemon.LoadSecurity(setup.Secrets)
	return &job, err
}

// Close lets the cache delete the supervisor.
func (r *Runner) Close() {
	if r.release != nil {
		r.release()
	}
}
