package pages

import (
	"bufio"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// TestGrpcurl checks that grpcurl, which the manual recommends, can list, describe and call the
// services of every role.
func TestGrpcurl(t *testing.T) {
	if testing.Short() {
		t.Skip("it builds grpcurl")
	}
	t.Parallel()
	peerlab, grpcurl := program.Peerlab(t), buildGrpcurl(t)
	suite := testfile.Temp(t, "sleeps.lab", "timeout 1h\nlab sleep 50m\n")
	boot := serve(t, peerlab, "bootstrap", "--listen", "127.0.0.1:0", "--store", "memory:", "--max-request-bytes", "1024")
	peer := serve(t, peerlab, "peer", "--bootstrap", boot, "--name", "alice", "--no-console")
	coordinator := serve(t, peerlab, "run", "--listen", "127.0.0.1:0", "--verbose", suite)
	const (
		bootstrap = "peerlab.bootstrap.v1.BootstrapService"
		version   = "peerlab.node.v1.NodeService/Version"
		join      = `{"peer":{"id":"6f1d2c0e-58a5-4b5f-9a07-2d7c8f0c3a11","name":"x","host":"127.0.0.1","port":7946,` +
			`"protocol":"memberlist","joinedAt":"2026-01-01T00:00:00Z"},"group":"other"}`
	)
	for _, tt := range []struct{ addr, args, data, want string }{
		{boot, "list", "", `(?s)grpc.health.v1.Health.*BootstrapService.*EventService`},
		{boot, "describe " + bootstrap + ".Join", "", "JoinRequest"},
		{boot, bootstrap + "/Join", join, `"held": true`},
		{boot, bootstrap + "/Join", `{"peer":{"id":"no uuid","port":70000}}`, "InvalidArgument"},
		{boot, bootstrap + "/List", `{"group":"` + strings.Repeat("g", 1100) + `"}`, "more than 1024 bytes"},
		{boot, version, "", `"role": "bootstrap"`},
		{boot, "grpc.health.v1.Health/Check", `{"service":"` + bootstrap + `"}`, `"SERVING"`},
		{peer, "list", "", `(?s)AppService.*ConsoleService.*MembershipService`},
		{peer, "peerlab.console.v1.ConsoleService/Exec", `{"line":"echo hello"}`, `"hello`},
		{peer, "peerlab.event.v1.EventService/WatchEvents", `{"no_follow":true,"kinds":["command"]}`, "echo hello"},
		{peer, "peerlab.fault.v1.FaultService/SetFault", `{"text":"partition alice | bob"}`, "KIND_PARTITION"},
		{peer, version, "", `"role": "peer"`},
		{coordinator, "describe peerlab.testcoord.v1.CoordinatorService", "", "is a service"},
		{coordinator, version, "", `"role": "coordinator"`},
	} {
		args := append([]string{"-plaintext", "-d", tt.data, tt.addr}, strings.Fields(tt.args)...)
		out, err := exec.CommandContext(t.Context(), grpcurl, args...).CombinedOutput()
		if !regexp.MustCompile(tt.want).Match(out) {
			t.Errorf("grpcurl %q: %v; want %s in\n%s", args, err, tt.want, out)
		}
	}
}

// buildGrpcurl returns the path of the pinned grpcurl. Go builds it once and caches it.
func buildGrpcurl(t *testing.T) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "tool", "-C", "../..", "-modfile=tools/go.mod", "-n", "grpcurl")
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("build grpcurl: %v", err)
	}
	return strings.TrimSpace(string(out))
}

// serve starts peerlab, which ends with the test, and returns the first address that it prints.
func serve(t *testing.T, peerlab string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), peerlab, args...)
	cmd.Env = append(os.Environ(), "XDG_STATE_HOME="+t.TempDir())
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the context has killed it
	address := regexp.MustCompile(`\bon (\S+:\d+)`)
	for lines := bufio.NewScanner(stdout); lines.Scan(); {
		if m := address.FindStringSubmatch(lines.Text()); m != nil {
			return m[1]
		}
	}
	t.Fatalf("peerlab %q printed no address", args)
	return ""
}
