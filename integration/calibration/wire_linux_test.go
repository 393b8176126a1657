package calibration

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testkit/testfile"
)

// hubOf returns the namespace with the bridge of a peerlab process.
func hubOf(b *testing.B, pid int) string {
	hubs, _ := filepath.Glob(fmt.Sprintf("/var/run/netns/peerlab-%d-????????", pid))
	if len(hubs) != 1 {
		b.Fatalf("got the hubs %q, want one", hubs)
	}
	return filepath.Base(hubs[0])
}

// forgetConnections keeps a namespace from using what it has learned on earlier connections.
func forgetConnections(b *testing.B, ns string) {
	mustRun(b, exec.Command("ip", "netns", "exec", ns, "sh", "-c", "echo 1 >/proc/sys/net/ipv4/tcp_no_metrics_save"))
}

// splice has the commands of ip that put two taps between a port and the bridge of the hub:
//
//	br0 ── PORTa ┄┄ wirefilter ┄┄ PORTb ── PORTbridge ── PORT
const splice = `tuntap add dev PORTa mode tap
tuntap add dev PORTb mode tap
link add PORTbridge type bridge mcast_snooping 0
link set PORTa txqueuelen 10000 addrgenmode none
link set PORTb txqueuelen 10000 addrgenmode none
link set PORTbridge addrgenmode none
link set PORTa master br0 up
link set PORTb master PORTbridge up
link set PORT master PORTbridge
link set PORTbridge up
`

// delay delays the packets of a port in both directions, until the benchmark ends. wirefilter keeps
// their order, and has no limit for its queue. Its clock counts whole milliseconds.
func delay(b *testing.B, hub, port string, latency time.Duration) {
	ip := exec.Command("ip", "-netns", hub, "-batch", "-")
	ip.Stdin = strings.NewReader(strings.ReplaceAll(splice, "PORT", port))
	mustRun(b, ip)

	// wirefilter splits its argument at a colon, so the URLs of the taps are in files.
	taps := testfile.Temp(b, "a", "tap://"+port+"a\n") + ":" + testfile.Temp(b, "b", "tap://"+port+"b\n")
	wire := exec.CommandContext(b.Context(), "ip", "netns", "exec", hub,
		"wirefilter", "-v", taps, "-d", fmt.Sprint(latency.Milliseconds()))
	if _, err := wire.StdinPipe(); err != nil { // wirefilter ends with its input
		b.Fatal(err)
	}
	if err := wire.Start(); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = wire.Wait() }) // the context has killed it
}

func mustRun(b *testing.B, cmd *exec.Cmd) {
	if out, err := cmd.CombinedOutput(); err != nil {
		b.Fatalf("%s: %v\n%s", cmd, err, out)
	}
}
