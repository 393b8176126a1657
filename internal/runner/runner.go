package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/spf13/pflag"

	"peerlab.example/peerlab/internal/bootstrap/dial"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Runner supplies the machines on which the peers of a test suite run, for example processes,
// containers or simulated machines. The flag --runner selects one.
type Runner interface {
	// About returns the runner's name and abilities.
	About() suite.Runner
	// Flags registers the flags that only work with this runner.
	Flags(f *pflag.FlagSet)
	// Check returns an error if flags contradict each other. It may change the security settings.
	Check(s *lab.Setup) error
	// Lacks returns an error if this system or the flags take away an ability that About lists.
	Lacks(a suite.Ability) error
	// Find returns an error if the machines cannot run a program that a suite names.
	Find(of *suite.Suite, path string) error
	// Run runs a suite. If it cannot start anything, it returns an error and does not end the
	// record.
	Run(ctx context.Context, j *lab.Job) error
	// ReproduceFlags returns the runner's flags for reproducing a run. exact is set if the run is
	// deterministic.
	ReproduceFlags() (flags []string, exact bool)
	// Close releases the resources that runs share.
	Close()
}

// Defaults has default methods for runners to embed.
type Defaults struct{}

// Flags adds no flags.
func (Defaults) Flags(*pflag.FlagSet) {}

// Check accepts all flags.
func (Defaults) Check(*lab.Setup) error { return nil }

// Lacks reports no missing ability.
func (Defaults) Lacks(suite.Ability) error { return nil }

// Find returns errors.ErrUnsupported, for runners that cannot run external programs.
func (Defaults) Find(*suite.Suite, string) error { return errors.ErrUnsupported }

// ReproduceFlags returns no flags.
func (Defaults) ReproduceFlags() (flags []string, exact bool) { return nil, false }

// Close does nothing.
func (Defaults) Close() {}

// UsageError reports invalid flags, or a runner that cannot run the suite.
type UsageError struct{ Err error }

func (e *UsageError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *UsageError) Unwrap() error { return e.Err }

// ErrUnreachable begins the error for a service that cannot be reached.
var ErrUnreachable = errors.New("cannot reach")

// Remote holds the flags of runners whose peers are on other machines.
type Remote struct {
	Defaults
	// Timeout is how long to wait for the peers.
	Timeout time.Duration
	// Bootstrap is the address of an existing bootstrap service, or "" to start one.
	Bootstrap string
	// Advertise is the host name or address at which peers can reach this machine.
	Advertise string
}

// Flags registers the flags.
func (r *Remote) Flags(f *pflag.FlagSet) {
	f.DurationVar(&r.Timeout, "attach-timeout", 5*time.Minute, "how long to wait for attached peers and pods")
	f.StringVar(&r.Bootstrap, "bootstrap", "", "bootstrap service for attached peers and pods, such as `host:port` (default: start one)")
	f.StringVar(&r.Advertise, "advertise", "", "`host` to advertise to attached peers and pods, if --listen is 0.0.0.0")
}

// Check returns an error if a flag is invalid.
func (r *Remote) Check(*lab.Setup) error {
	if r.Timeout <= 0 {
		return &UsageError{fmt.Errorf("--attach-timeout %s: must be positive", r.Timeout)}
	}
	if err := dial.Check(r.Bootstrap); err != nil {
		return &UsageError{fmt.Errorf("--bootstrap: %w", err)}
	}
	return nil
}

// Lacks rejects faults of the bootstrap service if that service is external.
func (r *Remote) Lacks(a suite.Ability) error {
	if a == suite.CanBootstrap && r.Bootstrap != "" {
		return fmt.Errorf("this run cannot %s: the service is external (--bootstrap)", a)
	}
	return nil
}

// Reach returns the address at which other machines can reach a server that is bound to addr. A port
// in Advertise is used only for the coordinator.
func (r *Remote) Reach(addr string, coordinator bool) string {
	host, port, _ := net.SplitHostPort(addr)
	advertised, _, err := net.SplitHostPort(r.Advertise)
	switch ip := net.ParseIP(host); {
	case r.Advertise != "" && err != nil: // it has no port
		host = r.Advertise
	case r.Advertise != "" && coordinator:
		return r.Advertise
	case r.Advertise != "":
		host = advertised
	case ip != nil && ip.IsUnspecified():
		host = cmp.Or(OwnAddress(), host)
	}
	return net.JoinHostPort(host, port)
}

// OwnAddress returns an address at which other machines may reach this machine, preferably IPv4. It
// returns "" if the machine has only loopback addresses.
func OwnAddress() string {
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		return ""
	}
	found := ""
	for _, a := range addrs {
		if n, ok := a.(*net.IPNet); ok && n.IP.IsGlobalUnicast() {
			if n.IP.To4() != nil {
				return n.IP.String()
			}
			found = cmp.Or(found, n.IP.String())
		}
	}
	return found
}
