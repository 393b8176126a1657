// Package kubernetes runs suites in a Kubernetes cluster, with a pod for each peer. It uses the
// user's kubectl, so it works with every cluster and login that kubectl supports.
package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"text/template"

	"github.com/spf13/pflag"

	"peerlab.example/peerlab/internal/lib/textfile"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/runner"
	"peerlab.example/peerlab/internal/runner/supervised"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Runner starts the peers as pods of a Job.
type Runner struct {
	*supervised.Containers // embeds runner.Remote, which has Advertise and Bootstrap
	cluster                cluster
	programImage           string
	manifestFile           string
	bootstrapListen        string
	manifest               *template.Template // set by Check
}

// About describes the runner.
func (*Runner) About() suite.Runner {
	return suite.Runner{
		Name: "kubernetes", Can: supervised.Can,
		Why: map[suite.Ability]string{
			"":               "because its peers run in pods", // the default reason
			suite.CanSilence: supervised.WhyNotSilent,
			// This follows "cannot see the ENTRYPOINT and CMD of an image".
			suite.CanReadImage: `so add a "program" line with both, such as: program docker-entrypoint.sh postgres`,
		},
	}
}

// Flags registers the flags of the runner.
func (r *Runner) Flags(f *pflag.FlagSet) {
	r.Containers.Flags(f)
	f.StringVar(&r.programImage, "program-image", "",
		"container image in which the program runs, such as redis:7 (default the same as --image)")
	f.StringVar(&r.manifestFile, "manifest", "", "Job template `FILE` (default from \"peerlab coordinator manifest\")")
	f.StringVar(&r.cluster.Namespace, "namespace", "", "namespace of the job (default from the context)")
	f.StringVar(&r.cluster.Kubeconfig, "kubeconfig", "", "kubeconfig `FILE` (default as for kubectl)")
	f.StringVar(&r.cluster.Context, "context", "", "context in the kubeconfig (default the current one)")
	f.StringVar(&r.bootstrapListen, "bootstrap-listen", "",
		"`host:port` that the bootstrap service listens on (default a free port on the --listen host)")
}

// Check returns an error if the flags contradict each other. Without --insecure, it also creates
// certificates for the run, and a token if the user has not set one.
func (r *Runner) Check(s *lab.Setup) error { return r.check(s, "--runner kubernetes") }

// check implements Check. flag is the flag that made this run use pods (--runner kubernetes or
// --pods); error messages quote it.
func (r *Runner) check(s *lab.Setup, flag string) error {
	usage := func(text string) error { return &runner.UsageError{Err: errors.New(text)} }
	switch {
	case r.Image == "" && r.manifestFile == "":
		return usage(flag + " needs --image: a container image whose entry point is peerlab")
	case r.Bootstrap != "" && !s.Secrets.Insecure:
		return usage("--bootstrap with --runner kubernetes needs --insecure, " +
			"because that service does not have the certificates of this run")
	case r.Bootstrap != "" && r.bootstrapListen != "":
		return usage("--bootstrap and --bootstrap-listen cannot be combined")
	case s.Parallel > 1 && (fixedPort(r.bootstrapListen) || fixedPort(r.Advertise)):
		return usage("--parallel runs cannot share a fixed port: use port 0 in --bootstrap-listen, and no port in --advertise")
	case r.Advertise == "" && !s.ListenSet:
		return usage(flag + " needs --listen with an address that pods can reach, such as 0.0.0.0:7700, or --advertise")
	}
	if err := r.Remote.Check(s); err != nil {
		return err
	}
	const forCoordinator = true
	coordinatorAddr := r.Reach(s.Listen, forCoordinator)
	hosts := []string{network.HostOf(s.Listen), network.HostOf(r.bootstrapListen), network.HostOf(coordinatorAddr)}
	if err := supervised.EnsureCredentials(s, append(hosts, runner.OwnAddress())...); err != nil {
		return err
	}
	if _, err := exec.LookPath("kubectl"); err != nil {
		return &runner.UsageError{Err: fmt.Errorf("pods need kubectl 1.29 or newer: %w; "+
			"get it from https://kubernetes.io/docs/tasks/tools/", err)}
	}
	if err := r.readManifest(); err != nil {
		return &runner.UsageError{Err: fmt.Errorf("--manifest: %w", err)}
	}
	return nil
}

func (r *Runner) readManifest() (err error) {
	text := []byte(DefaultManifest)
	if r.manifestFile != "" {
		if text, err = textfile.Read(r.manifestFile); err != nil {
			return err
		}
	}
	r.manifest, err = parseManifest(cmp.Or(r.manifestFile, "manifest"), string(text))
	return err
}

// fixedPort reports whether addr has a port other than 0.
func fixedPort(addr string) bool {
	_, port, err := net.SplitHostPort(addr)
	return err == nil && port != "0"
}

// Run runs a suite.
func (r *Runner) Run(ctx context.Context, j *lab.Job) error {
	bootstrap := lab.Place{Listen: r.bootstrapListen, Flag: "--bootstrap-listen"}
	if r.bootstrapListen == "" {
		bootstrap = lab.Place{Listen: net.JoinHostPort(network.HostOf(j.Listen), "0")}
	}
	// With Near, only the pods use the addresses from Reach. This process connects locally.
	l := lab.Lab{Runner: "kubernetes", Bootstrap: bootstrap, Service: r.Bootstrap, Reach: r.Reach, Near: true}
	l.Images = map[string]lab.Image{}
	for _, s := range j.Suite.Program.All() {
		if s.HasImage() {
			l.Images[s.Image] = lab.Image{UserFile: userFile} // the image's USER is known only inside the pod
		}
	}
	supervised.NoteUnusedFlag(j, "--program-image", r.programImage)
	err := supervised.Run(ctx, j, l, &pods{runner: r, run: j}, r.Timeout)
	if r.programImage != "" && supervised.MayNeedImageLine(j.Suite) && supervised.ProgramFailed(ctx, j) {
		_, _ = fmt.Fprintln(j.Out, supervised.ImageHint("--program-image", "USER and WORKDIR", r.programImage))
	}
	return err
}
