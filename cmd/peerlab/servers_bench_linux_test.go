package main

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testkit/testfile"
)

const smallServer = `package main

import ("net/http"; "os")

func main() { panic(http.ListenAndServe(os.Args[1], http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))) }
`

const smallServers = `peers   p[1..%d]
program %s $HOST:$PORT
ready   within 5m GET http://$HOST:$PORT/
lab     sleep 1ms
lab     sleep 2s
`

// BenchmarkServers starts and ends small servers. It reports the CPU time of all processes for each peer, and
// the private memory and the threads of a keeper. BENCH_PEERLAB may name another build.
func BenchmarkServers(b *testing.B) {
	path, server := os.Getenv("BENCH_PEERLAB"), filepath.Join(b.TempDir(), "server")
	if path == "" {
		path = buildBinary(b)
	}
	if out, err := exec.Command("go", "build", "-o", server, testfile.Temp(b, "main.go", smallServer)).CombinedOutput(); err != nil {
		b.Fatalf("%v\n%s", err, out)
	}
	for _, runner := range []string{"process", "netns"} {
		for _, n := range []int{25, 250} {
			b.Run(fmt.Sprint(runner, "/", n), func(b *testing.B) {
				if runner == "netns" && os.Geteuid() != 0 {
					b.Skip("without root, the keepers are children of a second process")
				}
				suite := testfile.Temp(b, "servers.lab", fmt.Sprintf(smallServers, n, server))
				for b.Loop() {
					runServers(b, exec.Command(path, "coordinator", "run", "--runner", runner, suite), float64(n))
				}
			})
		}
	}
}

func runServers(b *testing.B, cmd *exec.Cmd, peers float64) {
	out, _ := cmd.StdoutPipe() // fails only after Start
	cmd.Stderr = os.Stderr
	if err := cmd.Start(); err != nil {
		b.Fatal(err)
	}
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if strings.Contains(lines.Text(), "sleep 1ms") {
			reportKeepers(b, cmd.Process.Pid)
		}
	}
	if err := cmd.Wait(); err != nil {
		b.Fatal(err)
	}
	b.ReportMetric((cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime()).Seconds()*1000/peers, "CPU-ms/peer")
}

// reportKeepers reports the means of the children of a process.
func reportKeepers(b *testing.B, parent int) {
	var keepers, memory, threads float64
	files, _ := filepath.Glob("/proc/[0-9]*/status") // the pattern is valid
	for _, file := range files {
		status, _ := os.ReadFile(file) // empty if the process has ended
		field := func(name string) (n float64) {
			_, rest, _ := strings.Cut(string(status), "\n"+name+":")
			_, _ = fmt.Sscan(rest, &n) // 0 if it is missing
			return n
		}
		if field("PPid") == float64(parent) && field("RssAnon") > 0 {
			keepers, memory, threads = keepers+1, memory+field("RssAnon"), threads+field("Threads")
		}
	}
	b.ReportMetric(memory/1024/keepers, "MB/keeper")
	b.ReportMetric(threads/keepers, "threads/keeper")
}
