//go:build !wasip1 && !peerlab_native && !peerlab_seeded

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/system/proctree"
	"peerlab.example/peerlab/internal/system/supervisor"
	"peerlab.example/peerlab/internal/testcoord/program"
	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

// This file runs a supervisor: a small agent on a machine or in a container that dials the
// coordinator of a test, and then starts, signals and kills one peer on its behalf. Users start one
// with "peerlab supervise". Pods and containers run "peerlab peer --supervise".

type superviseFlags struct {
	cmdline.Common
	name, coordinator, host string
	port                    uint16
	wait                    time.Duration
	allowAll                bool
}

func newSupervise(std cmdline.Stdio) *cobra.Command {
	var f superviseFlags
	cmd := &cobra.Command{
		Use:   "supervise [-- PROGRAM [ARGUMENTS]]",
		Short: "let a coordinator run a peer on this machine",
		Long: "Manages one peer for a coordinator that was started with --runner attach --supervised.\n" +
			"PROGRAM defaults to this program, and ARGUMENTS default to those in the suite.\n" +
			"The peer runs in a temporary directory, removed after the run.",
		Example: "  peerlab supervise --name alice --coordinator 127.0.0.1:7700\n" +
			"  peerlab supervise --name alice --coordinator 127.0.0.1:7700 -- ./server",
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd.Context(), std, args) },
	}
	flags := cmd.Flags()
	flags.StringVar(&f.name, "name", "", "`name` of the peer in the suite")
	flags.StringVar(&f.coordinator, "coordinator", "", "dial the coordinator at `host:port`")
	flags.DurationVar(&f.wait, "coordinator-timeout", 0, "how long to wait for the coordinator")
	flags.StringVar(&f.host, "host", "",
		"`address` to advertise to other peers (default the local address used to reach the coordinator)")
	flags.Uint16Var(&f.port, "port", 0, "`number` for $PORT (default a free one)")
	flags.BoolVar(&f.allowAll, "allow-all", false, "let the suite run any program or command, and supply variables and files")
	cmdline.GroupFlags(cmd, "machine")
	f.Add(cmd)
	return cmd
}

// run supervises a peer on a machine that the user manages.
func (f *superviseFlags) run(ctx context.Context, std cmdline.Stdio, programArgs []string) error {
	if f.name == "" || f.coordinator == "" {
		return cmdline.UsageError(errors.New("--name and --coordinator are required; the coordinator prints them"))
	}
	hello, err := f.hello(ctx)
	if err == nil && len(programArgs) > 0 {
		programArgs[0], err = proctree.Locate(programArgs[0])
	}
	if err != nil {
		return cmdline.UsageError(err)
	}
	dir, err := os.MkdirTemp("", "peerlab-supervisor-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	hello.Folder = filepath.Join(dir, "data")
	c := supervisor.Config{Hello: hello, State: dir, Program: programArgs}
	// Own chooses the arguments if the peer is peerlab itself. asked are the arguments that the
	// coordinator wants, which are not used unchecked.
	c.Own = func(asked []string) []string {
		return program.GuardedArgs(asked, f.name, f.coordinator, hello.GetListen(), c.Memory(), hello.GetFolder(), f.Secrets)
	}
	return supervise(ctx, std, &f.Common, f.coordinator, f.wait, c)
}

// hello returns the supervisor's first message, which has the name and the addresses of the
// machine. Without --host, the host is the local address of the route to the coordinator. Without
// --port, the port is one that is free now.
func (f *superviseFlags) hello(ctx context.Context) (*supervisorv1.Hello, error) {
	if err := network.CheckAddr(f.coordinator); err != nil {
		return nil, fmt.Errorf("--coordinator: %w", err)
	}
	if f.host == "" {
		route, err := new(net.Dialer).DialContext(ctx, "udp", f.coordinator) // sends nothing
		if err != nil {
			return nil, fmt.Errorf("--coordinator: %w", err)
		}
		f.host = network.HostOf(route.LocalAddr().String())
		_ = route.Close()
	}
	free, err := new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort(f.host, "0"))
	if err != nil {
		return nil, fmt.Errorf("--host: %w", err)
	}
	defer func() { _ = free.Close() }()
	at := free.Addr().(*net.TCPAddr).AddrPort() //nolint:forcetypeassert // it is TCP
	if at.Addr().IsUnspecified() {
		return nil, fmt.Errorf("--host %s: other peers cannot dial a wildcard address", f.host)
	}
	host := at.Addr().Unmap().String()
	anyPort := net.JoinHostPort(host, "0")
	return &supervisorv1.Hello{
		Name: f.name, Restricted: !f.allowAll,
		Host: host, Port: int32(cmp.Or(f.port, at.Port())), Listen: anyPort, Gossip: anyPort,
	}, nil
}

// superviseContainer makes "peerlab peer" the supervisor of a pod or container. If the peer is
// peerlab itself, it gets the same flags, so that flags which users add to a manifest reach it.
func superviseContainer(ctx context.Context, std cmdline.Stdio, f *peerFlags) error {
	const port = 8080
	// As PID 1 of a container, this process only acts as init, and runs the supervisor as its
	// child.
	if code, isInit, err := supervisor.AsInit(); isInit {
		if err == nil && code != 0 {
			err = cmdline.Exit{Code: code}
		}
		return err
	}
	listen, gossip := f.peer.Listen, f.peer.Gossip
	host := cmp.Or(f.peer.Advertise, network.HostOf(listen))
	if err := network.ResolveHosts(ctx, nil, &listen, &gossip, &host); err != nil {
		return cmdline.UsageError(err)
	}
	f.Secrets.Hosts = []string{host}
	dir := cmp.Or(f.data, os.TempDir())
	c := supervisor.Config{
		Hello: &supervisorv1.Hello{
			Name: f.peer.Name, Host: host, Port: port, Listen: listen, Gossip: gossip, Folder: filepath.Join(dir, "peer"),
		},
		State: filepath.Join(dir, ".supervisor"), Container: true, Data: f.data,
	}
	peerArgs := slices.DeleteFunc(slices.Clone(os.Args[1:]), func(arg string) bool { return arg == "--supervise" })
	if f.memory == "" && os.MkdirAll(c.State, 0o755) == nil { //nolint:gosec // a server may change its user
		peerArgs = append(peerArgs, "--memory="+c.Memory())
	}
	c.Own = func([]string) []string { return peerArgs }
	return supervise(ctx, std, &f.Common, f.coordinator, f.coordinatorTimeout, c)
}

// supervise runs a supervisor for the coordinator at addr. If the coordinator is unreachable at
// first, it tries again until wait has passed.
func supervise(ctx context.Context, std cmdline.Stdio, common *cmdline.Common, addr string, wait time.Duration,
	c supervisor.Config,
) error {
	s := common.Secrets
	if !daemon.LoopbackHost(network.HostOf(addr)) && !s.Insecure && (s.CAFile == "" || s.TokenFile == "") {
		return cmdline.UsageError(fmt.Errorf("--coordinator %s: a supervisor must authenticate its coordinator; "+
			"add --tls-ca and --token-file, or allow it with --insecure", addr))
	}
	security, err := common.Load()
	if err != nil {
		return err
	}
	conn, err := daemon.DialCoordinator(network.System(), security, addr)
	if err != nil {
		return cmdline.UsageError(fmt.Errorf("--coordinator: %w", err))
	}
	defer func() { _ = conn.Close() }()
	ctx, stop := cmdline.UntilSignal(ctx, nil, nil, nil, false)
	defer stop()
	attached := false
	c.Hello.Secrets, c.Itself, c.Log = absoluteSecrets(s), cmdline.SelfCommand, std.Err
	c.Attached = func() {
		attached = true
		_, _ = fmt.Fprintf(std.Err, "the supervisor of %s has attached to the coordinator at %s\n", c.Hello.GetName(), addr)
	}
	for until := time.Now().Add(wait); ; {
		err := supervisor.Run(ctx, conn, c)
		switch code := status.Code(err); {
		case cmdline.Interrupted(ctx) != nil:
			return cmdline.Interrupted(ctx)
		case code == codes.Unimplemented:
			return cmdline.UsageError(fmt.Errorf("coordinator %s does not accept supervisors; "+
				"start it with --runner attach --supervised", addr))
		case attached || code != codes.Unavailable || time.Until(until) < attachRetryDelay:
			return attachError(addr, attached, err)
		}
		_ = sleep.For(ctx, attachRetryDelay) // if ctx has ended, the next attempt fails
	}
}

// absoluteSecrets returns the security settings with absolute paths, because the supervised program
// runs in another directory.
func absoluteSecrets(s daemon.SecurityConfig) *supervisorv1.Secrets {
	absolute := func(path string) string {
		if abs, err := filepath.Abs(path); path != "" && err == nil {
			return abs
		}
		return path
	}
	return &supervisorv1.Secrets{
		Token: absolute(s.TokenFile), Cert: absolute(s.CertFile), Key: absolute(s.KeyFile),
		Ca: absolute(s.CAFile), CaKey: absolute(s.CAKeyFile),
		Insecure: s.Insecure,
	}
}
