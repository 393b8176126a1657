package netns

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/containernetworking/plugins/pkg/ns"
)

// isolate starts a tool in its own process group, so that Ctrl-C does not interrupt it. Otherwise
// partly built namespaces could not be removed.
//
// Without root, a plain "ip -batch -" also starts in a new, empty network namespace. "ip netns
// add" returns to the namespace in which it began, and only root may enter that of the machine.
func isolate(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if os.Geteuid() != 0 && privileged() && slices.Equal(cmd.Args[1:], []string{"-batch", "-"}) {
		cmd.SysProcAttr.Cloneflags = syscall.CLONE_NEWNET
	}
}

// permitted returns an error if this process lacks the rights for a lab, or if a tool is missing.
func permitted() error {
	if !privileged() {
		return &MissingError{
			What: "root or a user namespace", Err: fmt.Errorf("this process runs as user %d", os.Geteuid()),
			Helps: "use sudo, or the \"peerlab\" command, which enters a user namespace",
		}
	}
	for _, tool := range []string{"ip", "unshare", "mount"} {
		if _, err := find(tool); err != nil {
			return err
		}
	}
	return nil
}

// namesDir is the directory in which the command ip stores the names of namespaces.
const namesDir = "/var/run/netns"

// inside runs f in a network namespace, on its own thread. Sockets that f opens stay in that
// namespace. f must not start goroutines that open sockets.
//
// Without root, the thread cannot return to the machine's network, so it ends. A child process with
// PR_SET_PDEATHSIG must therefore come from a thread that stays locked while the child runs.
func inside(name string, f func() error) error {
	return ns.WithNetNSPath(filepath.Join(namesDir, name), func(ns.NetNS) error { return f() })
}
