//go:build linux && amd64

package traced

import (
	"fmt"
	"os/exec"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/testkit/need"
)

// cpuTime returns the nanoseconds of this process and of its children that have ended.
func cpuTime() (sum int64) {
	for _, who := range []int{unix.RUSAGE_SELF, unix.RUSAGE_CHILDREN} {
		var u unix.Rusage
		must(0, unix.Getrusage(who, &u))
		sum += u.Utime.Nano() + u.Stime.Nano()
	}
	return sum
}

func reportCPU(b *testing.B, before int64) {
	b.ReportMetric(float64(cpuTime()-before)/float64(b.N), "cpu-ns/op")
}

func quietLab(b *testing.B) *lab {
	native.ClaimCore()
	l := newLab(b, 1, "")
	l.engine.Log = nil
	return l
}

func BenchmarkSystemCall(b *testing.B) {
	l := quietLab(b)
	defer reportCPU(b, cpuTime())
	l.start("/bin/dd", "if=/dev/zero", "of=/dev/null", "bs=1", fmt.Sprint("count=", b.N/2+1))
	l.after(b, time.Hour)
}

// BenchmarkRedisRequest compares a simulated request, with the time of its server, to a real start of the client.
func BenchmarkRedisRequest(b *testing.B) {
	need.Programs(b, "redis-server", "redis-cli")
	server, client := must(exec.LookPath("redis-server")), must(exec.LookPath("redis-cli"))
	b.Run("simulated", func(b *testing.B) {
		l := quietLab(b)
		l.start(server, "--save", "")
		l.after(b, time.Second)
		defer reportCPU(b, cpuTime())
		for b.Loop() {
			l.start(client, "ping")
			if got := l.after(b, 5*time.Millisecond); got != "PONG\n" {
				b.Fatal(got)
			}
		}
		l.Close() // the server counts only once it has ended
	})
	b.Run("real-start", func(b *testing.B) {
		defer reportCPU(b, cpuTime())
		for b.Loop() {
			must(exec.CommandContext(b.Context(), client, "--version").Output())
		}
	})
}
