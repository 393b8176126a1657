package main

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// TestNoFreePort runs a suite in a network namespace with too few ports.
func TestNoFreePort(t *testing.T) {
	t.Parallel()
	suite := testfile.Temp(t, "two.lab", "peers alice bob\nall init\n")
	for _, test := range []struct {
		ports string // the first and the last port
		code  int
		want  []string
	}{
		{"40000 40000", 3, []string{"peerlab: error: coordinator: listen tcp "}},                                  // enough for one of the coordinator's two servers
		{"40000 40002", 1, []string{" exited before it attached: exit status 3", "     | peerlab: error: peer "}}, // enough for both servers and one peer
	} {
		out, code := inNamespace(t, `ip link set lo up && echo "$1" > /proc/sys/net/ipv4/ip_local_port_range && exec peerlab coordinator run "$2"`, test.ports, suite)
		for _, want := range append(test.want, "every port that the system may choose is in use") {
			if !strings.Contains(out, want) {
				t.Errorf("ports %s: no %q in:\n%s", test.ports, want, out)
			}
		}
		if code != test.code {
			t.Errorf("ports %s: exit code %d, want %d", test.ports, code, test.code)
		}
	}
}

// inNamespace runs a shell script in new user and network namespaces, and returns its output and
// exit code. It skips the test if the system does not allow that.
func inNamespace(t *testing.T, script string, args ...string) (string, int) {
	t.Helper()
	need.Programs(t, "ip")
	cmd := exec.CommandContext(t.Context(), "sh", append([]string{"-c", script, "sh"}, args...)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET,
		UidMappings: []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getgid(), Size: 1}},
	}
	out, err := cmd.CombinedOutput()
	var exit *exec.ExitError
	switch {
	case err == nil:
		return string(out), 0
	case errors.As(err, &exit):
		return string(out), exit.ExitCode()
	}
	t.Skip("cannot create namespaces: ", err)
	return "", 0
}
