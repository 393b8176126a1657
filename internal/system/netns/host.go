package netns

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/network"
)

// hostsFile returns the path of the file that all peers of a lab see as /etc/hosts. hub is the name
// of the lab's central namespace, which has the bridge.
func hostsFile(hub string) string { return "/var/run/" + hub + ".hosts" }

// writeHosts writes the file, or overwrites it in place, so that running programs never find it empty.
func (l *Namespaces) writeHosts() error {
	hosts := []byte("127.0.0.1 localhost\n::1 localhost\n")
	for _, p := range l.order {
		hosts = fmt.Appendf(hosts, "%s %s\n", p.addr(), p.name)
	}
	f, err := os.OpenFile(hostsFile(l.hub), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(hosts)
	return errors.Join(err, f.Truncate(int64(len(hosts))), f.Chmod(0o644), f.Close()) // servers may change to another user
}

// becomeHost is a shell script that sets the host name, mounts a file over /etc/hosts, and runs a
// program. Its arguments are the host name, the path of the command mount, the hosts file, and the
// program. It tries two ways to set the name, because only root may write it to /proc, and some
// systems lack the command hostname.
const becomeHost = `{ echo "$0" >/proc/sys/kernel/hostname; } 2>/dev/null || PATH=$PATH:/usr/bin:/bin hostname "$0" || exit
"$1" --no-mtab --bind "$2" /etc/hosts && shift 2 && exec "$@"`

// Command changes a command so that it runs in the namespace of a peer. There, the peer's name is
// the host name, and /etc/hosts lists all peers. Each tool on the way replaces itself with the next
// in the same process, so settings such as PR_SET_PDEATHSIG still work.
func (l *Namespaces) Command(name string, cmd *exec.Cmd) (*exec.Cmd, error) {
	ns := l.Namespace(name)
	if ns == "" {
		return nil, fmt.Errorf("there is no namespace for %q", name)
	}
	if cmd.Err != nil {
		return nil, cmd.Err
	}
	path := map[string]string{}
	for _, tool := range []string{"ip", "unshare", "mount"} {
		var err error
		if path[tool], err = find(tool); err != nil {
			return nil, err
		}
	}
	cmd.Path, cmd.Args = path["ip"], slices.Concat(
		[]string{path["ip"], "netns", "exec", ns}, // also gives the process its own mounts
		[]string{path["unshare"], "--uts"},
		[]string{"/bin/sh", "-c", becomeHost, name, path["mount"], hostsFile(l.hub)},
		[]string{cmd.Path}, cmd.Args[1:])
	return cmd, nil
}

// Dial opens a TCP connection from the namespace of a peer. The host of addr is an IP address,
// localhost, or the name of a peer.
func (l *Namespaces) Dial(ctx context.Context, name, addr string) (net.Conn, error) {
	if l.Namespace(name) == "" {
		return nil, fmt.Errorf("there is no namespace for %q", name)
	}
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, err
	}
	dial := func(ip string) (net.Conn, error) {
		return openInside(insideNetwork(l.Namespace(name)), func(network.Network) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(ip, port))
		})
	}
	if strings.EqualFold(host, "localhost") {
		conn, err := dial("127.0.0.1")
		if err != nil {
			if conn, err := dial("::1"); err == nil {
				return conn, nil
			}
		}
		return conn, err
	}
	if ip := l.Addr(host); ip.IsValid() {
		return dial(ip.String())
	}
	if _, err := netip.ParseAddr(host); err != nil {
		return nil, fmt.Errorf("unknown host %q: use localhost, the name of a peer, or an IP address", host)
	}
	return dial(host)
}
