package supervised

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/runner"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Anywhere lists what suites can do on any machine that has a supervisor, the peerlab process that
// starts and signals a peer for the coordinator.
var Anywhere = []suite.Ability{
	suite.CanService, suite.CanNode, suite.CanServer, suite.CanOwnPorts,
	suite.CanKill, suite.CanRestart, suite.CanAdd, suite.CanFreeze,
	suite.CanBootstrap, suite.CanExecute, suite.CanCommand, suite.CanEnv, suite.CanFiles,
}

// Can lists the abilities of pods and containers, whose network a supervisor may change.
var Can = slices.Concat(Anywhere, suite.NetworkFaults, []suite.Ability{suite.CanUpgrade, suite.CanImage, suite.CanCount, suite.CanGauge})

// WhyNotSilent explains why pods and containers lack suite.CanSilence, which Can does not include,
// unless the program is a third-party server.
const WhyNotSilent = "because it controls container networking only for servers"

// Containers has what the runners of pods and of containers share.
type Containers struct {
	*runner.Remote
	Image string
}

// Flags registers the flags.
func (c *Containers) Flags(f *pflag.FlagSet) {
	c.Remote.Flags(f)
	f.StringVar(&c.Image, "image", "", "container image of the peers, unless the suite names one")
}

// Find returns an error if a program is missing that does not come from the image.
func (*Containers) Find(of *suite.Suite, path string) error {
	if !isSent(of, path) { // it is not uploaded, so it comes from the image
		return nil
	}
	return runner.Find(of, path)
}

// EnsureCredentials gives a run its own CA, and a token unless the user has set one. With
// --insecure, it does nothing. hosts are the names and addresses at which peers reach the
// coordinator's machine.
func EnsureCredentials(s *lab.Setup, hosts ...string) (err error) {
	secrets := &s.Secrets
	switch {
	case secrets.CertFile != "" || secrets.CAFile != "" || secrets.CAKeyFile != "":
		return &runner.UsageError{Err: errors.New("--tls-… does not work with pods and containers, " +
			"because each run generates its own certificates for them; remove the flag, or turn TLS off with --insecure")}
	case secrets.Insecure:
		return nil
	case secrets.TokenFile == "":
		secrets.Token = rand.Text()
	}
	secrets.Hosts = hosts
	if secrets.CA, secrets.CAKey, err = daemon.NewCA(); err != nil {
		return fmt.Errorf("generate certificates for the run: %w", err)
	}
	return nil
}

// attachTimeout is how long a supervisor tries to reach the coordinator, since the network of its
// container may not work at once.
const attachTimeout = time.Minute

// Launch returns what each container needs to start its supervisor. files are the secrets of the
// run, which must be put into dir. args are the flags that make "peerlab peer" a supervisor. The
// caller must add each container's name, addresses and --data.
func Launch(j *lab.Job, p lab.Plan, dir string) (files map[string][]byte, args []string) {
	files, secrets := secretFiles(j.Setup, dir)
	return files, append(p.SharedArgs(secrets, attachTimeout), "--supervise")
}

// secretFiles returns the secrets of a run as files, and their paths in a directory.
func secretFiles(s *lab.Setup, dir string) (files map[string][]byte, paths daemon.SecurityConfig) {
	files = map[string][]byte{}
	add := func(file string, content []byte) string {
		if len(content) == 0 {
			return ""
		}
		files[file] = content
		return dir + "/" + file
	}
	return files, daemon.SecurityConfig{
		TokenFile: add("token", []byte(s.Security.Token())),
		CAFile:    add("ca.crt", s.Secrets.CA),
		CAKeyFile: add("ca.key", s.Secrets.CAKey),
		Insecure:  len(s.Secrets.CA) == 0,
	}
}
