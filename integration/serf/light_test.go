package serf

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// BenchmarkVersion measures a process that only prints its version. It reports the median wall
// clock time and processor time in milliseconds.
func BenchmarkVersion(b *testing.B) {
	programs := map[string]string{"peerlab": program.Peerlab(b), "serf": buildSerf(b)}
	clock, processor := map[string][]float64{}, map[string][]float64{}
	for b.Loop() {
		for name, path := range programs {
			cmd := exec.Command(path, "version")
			begin := time.Now()
			if err := cmd.Run(); err != nil {
				b.Fatal(err)
			}
			clock[name] = append(clock[name], time.Since(begin).Seconds()*1000)
			used := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
			processor[name] = append(processor[name], used.Seconds()*1000)
		}
	}
	b.ReportMetric(0, "ns/op") // hide the default metric, which would add up both programs
	for name := range programs {
		b.ReportMetric(median(clock[name]), name+"-ms")
		b.ReportMetric(median(processor[name]), name+"-cpu-ms")
	}
}

const (
	idleCount  = 20               // processes per group
	idleSettle = 30 * time.Second // until the news of the last joins has spread
	idleTime   = 20 * time.Second // duration of the measurement
)

// BenchmarkIdle measures the resources of idle processes that know 19 others: peers with the chat,
// and serf agents. Both groups run at the same time with the profile lan. It reports the median
// resident and private memory in MB, and the median processor time in milliseconds per second.
func BenchmarkIdle(b *testing.B) {
	peerlab, serf := program.Peerlab(b), buildSerf(b)
	for b.Loop() {
		compareIdle(b, peerlab, serf)
	}
	b.ReportMetric(0, "ns/op") // hide the default metric, which is mostly waiting
}

func compareIdle(b *testing.B, peerlab, serf string) {
	peers, agents := &processes{b: b}, &processes{b: b}
	defer peers.kill()
	defer agents.kill()
	peers.startPeers(peerlab, "lan", idleCount)
	agents.startAgents(serf, "lan", idleCount)
	<-time.After(idleSettle)
	groups := map[string][]*exec.Cmd{"peer": peers.cmds[1:], "serf": agents.cmds} // the first process is the bootstrap service
	before := map[*exec.Cmd]float64{}
	for _, cmds := range groups {
		for _, cmd := range cmds {
			before[cmd], _, _ = usage(b, cmd)
		}
	}
	<-time.After(idleTime)
	for name, cmds := range groups {
		var processor, memory, own []float64
		for _, cmd := range cmds {
			ms, mb, private := usage(b, cmd)
			own = append(own, private)
			processor, memory = append(processor, (ms-before[cmd])/idleTime.Seconds()), append(memory, mb)
		}
		b.ReportMetric(median(processor), name+"-ms/s")
		b.ReportMetric(median(memory), name+"-MB")
		b.ReportMetric(median(own), name+"-private-MB")
	}
}

// usage returns the processor time of a process in milliseconds, and its resident and private memory in MB.
func usage(b *testing.B, cmd *exec.Cmd) (ms, mb, private float64) {
	b.Helper()
	proc := fmt.Sprintf("/proc/%d/", cmd.Process.Pid)
	stat, err := os.ReadFile(proc + "stat")
	if err != nil {
		b.Skip("needs /proc")
	}
	status := testfile.Read(b, proc+"status")
	_, numbers, _ := strings.Cut(string(stat), ") ") // skip the name of the program
	fields := strings.Fields(numbers)
	var user, system, kb float64 // in hundredths of a second, and in KiB
	_, resident, _ := strings.Cut(status, "VmRSS:")
	if _, err := fmt.Sscan(fields[11]+" "+fields[12]+" "+resident, &user, &system, &kb); err != nil {
		b.Fatal(err)
	}
	_, anonymous, _ := strings.Cut(status, "RssAnon:")
	if _, err := fmt.Sscan(anonymous, &private); err != nil {
		b.Fatal(err)
	}
	return (user + system) * 10, kb / 1024, private / 1024
}

func median(values []float64) float64 {
	slices.Sort(values)
	return values[len(values)/2]
}
