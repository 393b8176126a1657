// Package serf compares peers with serf agents: how fast they find each other, and what resources
// they need.
package serf

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/serf/client"
	"google.golang.org/grpc"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/testkit/testfile"
	membershipv1 "peerlab.example/peerlab/proto/peerlab/membership/v1"
)

const (
	count    = 50              // processes that must find each other
	patience = 3 * time.Minute // time limit for finding each other
)

// BenchmarkStart measures the time from the start of the first process until all of 50 processes on
// loopback know each other. It reports the median, the mean and the maximum in seconds for:
//
//   - coordinator: peers that "coordinator run" starts and that run "init"
//   - line: the same run, but measured until its last step has passed
//   - members: peers of a coordinator that start no application
//   - peers: peers that are all started at once, beside a bootstrap service
//   - serf: agents; when the first one answers, all others are started at once
//
// All of them use memberlist's timings for the profile. The variants take turns, and a different
// one is first each time.
func BenchmarkStart(b *testing.B) {
	peerlab, serf := program.Peerlab(b), buildSerf(b)
	for _, profile := range []string{"lan", "local"} {
		b.Run("profile="+profile, func(b *testing.B) {
			took := map[string][]time.Duration{}
			add := func(way string, d time.Duration) { took[way] = append(took[way], d.Round(time.Millisecond)) }
			ways := []func(){
				func() {
					all, line := startByCoordinator(b, peerlab, profile, "all init")
					add("coordinator", all)
					add("line", line)
				},
				func() {
					all, _ := startByCoordinator(b, peerlab, profile, "all member create", "all bootstrap join", "all member start", "all member join")
					add("members", all)
				},
				func() { add("peers", timed(b, func(ps *processes) { ps.startPeers(peerlab, profile, count) })) },
				func() { add("serf", timed(b, func(ps *processes) { ps.startAgents(serf, profile, count) })) },
			}
			for round := 0; b.Loop(); round++ {
				for i := range ways {
					ways[(round+i)%len(ways)]()
				}
			}
			b.ReportMetric(0, "ns/op") // hide the default metric, which would add up all variants
			for way, d := range took {
				reportTimes(b, way, d)
			}
		})
	}
}

func reportTimes(b *testing.B, way string, took []time.Duration) {
	b.Logf("%s: %v", way, took)
	slices.Sort(took)
	var sum time.Duration
	for _, d := range took {
		sum += d
	}
	b.ReportMetric(took[len(took)/2].Seconds(), way+"-s")
	b.ReportMetric(sum.Seconds()/float64(len(took)), way+"-mean-s")
	b.ReportMetric(took[len(took)-1].Seconds(), way+"-max-s")
}

// startByCoordinator runs a suite whose peers join with the given steps. It returns the time until
// each peer has reported all members, and the time until the suite's last step has passed.
func startByCoordinator(b *testing.B, peerlab, profile string, join ...string) (all, line time.Duration) {
	expect := fmt.Sprintf("expect all within %s members alive >= %d", patience, count)
	lines := slices.Concat([]string{"profile " + profile, fmt.Sprintf("peers p[1..%d]", count)}, join, []string{expect, ""})
	dir := b.TempDir()
	suite := testfile.Write(b, filepath.Join(dir, "start.lab"), strings.Join(lines, "\n"))
	begin := time.Now()
	if out, err := exec.Command(peerlab, "coordinator", "run", "--report", dir, suite).CombinedOutput(); err != nil {
		b.Fatalf("%v\n%s", err, out)
	}
	run, err := report.Read(dir)
	if err != nil {
		b.Fatal(err)
	}
	known := map[string]int{}
	for _, e := range run.Events {
		if e.GetJoined() != nil { // includes the event for the peer itself
			if known[e.GetNode()]++; known[e.GetNode()] == count {
				all = max(all, e.At)
			}
		}
	}
	last := run.Steps[len(run.Steps)-1]
	if len(known) != count || all == 0 || last.Text != expect {
		b.Fatalf("the report has %d peers, and ends with the step %q", len(known), last.Text)
	}
	started := run.Start.Sub(begin)
	return started + all, started + last.Start + last.Duration
}

// timed measures how long start takes, and then ends the processes.
func timed(b *testing.B, start func(*processes)) time.Duration {
	begin := time.Now()
	ps := &processes{b: b}
	defer ps.kill()
	start(ps)
	return time.Since(begin)
}

// startPeers starts a bootstrap service and n peers, and waits until each peer knows all others.
func (ps *processes) startPeers(peerlab, profile string, n int) {
	ps.b.Helper()
	addrs := freeAddrs(ps.b, n+1)
	bootstrap, addrs := addrs[0], addrs[1:]
	ps.start(peerlab, "bootstrap", "--listen", bootstrap, "--store", "memory:")
	for i, addr := range addrs {
		ps.start(peerlab, "peer", "--bootstrap", bootstrap, "--name", fmt.Sprintf("p%02d", i), "--profile", profile, "--listen", addr, "--no-console")
	}
	for _, addr := range addrs {
		conn, err := daemon.Dial(network.System(), nil, addr)
		if err != nil {
			ps.b.Fatal(err)
		}
		ps.wait(n, func(ctx context.Context) (int, error) {
			conn.ResetConnectBackoff() // retry at once, because the peer may be ready now
			return alive(ctx, conn)
		})
		_ = conn.Close()
	}
}

// alive returns the number of members that a peer sees as alive.
func alive(ctx context.Context, conn *grpc.ClientConn) (int, error) {
	r, err := membershipv1.NewMembershipServiceClient(conn).ListMembers(ctx, &membershipv1.ListMembersRequest{})
	n := 0
	for _, m := range r.GetMembers() {
		if m.GetState() == membershipv1.State_STATE_ALIVE {
			n++
		}
	}
	return n, err
}

// startAgents starts n agents, and waits until each knows all others.
func (ps *processes) startAgents(serf, profile string, n int) {
	ps.b.Helper()
	addrs := freeAddrs(ps.b, 2*n)
	binds, rpcs := addrs[:n], addrs[n:]
	for i := range n {
		args := []string{"agent", "-node", fmt.Sprintf("s%02d", i), "-bind", binds[i], "-rpc-addr", rpcs[i], "-profile", profile, "-log-level", "warn"}
		if i > 0 {
			args = append(args, "-join", binds[0])
		}
		ps.start(serf, args...)
		if i == 0 { // an agent with -join ends if it reaches nobody
			ps.waitForAgent(rpcs[0], 1)
		}
	}
	for _, rpc := range rpcs {
		ps.waitForAgent(rpc, n)
	}
}

// waitForAgent waits until a serf agent sees n members as alive.
func (ps *processes) waitForAgent(rpc string, n int) {
	ps.b.Helper()
	var agent *client.RPCClient
	ps.wait(n, func(context.Context) (int, error) {
		if agent == nil {
			var err error
			if agent, err = client.NewRPCClient(rpc); err != nil {
				agent = nil
				return 0, err
			}
		}
		members, err := agent.MembersFiltered(nil, "alive", "")
		return len(members), err
	})
	_ = agent.Close()
}

// buildSerf builds serf in the version from this module's go.mod.
func buildSerf(b *testing.B) string {
	b.Helper()
	path := filepath.Join(b.TempDir(), "serf")
	if out, err := exec.Command("go", "build", "-o", path, "github.com/hashicorp/serf/cmd/serf").CombinedOutput(); err != nil {
		b.Fatalf("build serf: %v\n%s", err, out)
	}
	return path
}
