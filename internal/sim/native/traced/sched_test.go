//go:build linux && amd64

package traced

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testkit/need"
)

func TestAllSourcesAgreeOnProcessors(t *testing.T) {
	t.Parallel()
	need.Programs(t, "taskset", "getconf")
	program := compile(t, "testdata/cores.c")
	for _, tt := range []struct {
		limit, count int
		list, mask   string
	}{{0, 1, "0", "1"}, {6, 6, "0-5", "3f"}, {64, 64, "0-63", "ffffffff,ffffffff"}} {
		l := newLab(t, 1, program)
		l.alice.CPUs = tt.limit
		l.shell(`nproc; getconf _NPROCESSORS_CONF; getconf _NPROCESSORS_ONLN; grep -c ^processor /proc/cpuinfo
			grep -c '^cpu[0-9]' /proc/stat; cat /sys/devices/system/cpu/cpu*/topology/core_id | sort -u | wc -l`)
		l.want(t, time.Second, strings.Repeat(fmt.Sprintln(tt.count), 6))
		l.shell(`grep Cpus_allowed /proc/self/status | cut -f2; cat /sys/devices/system/cpu/online /sys/fs/cgroup/cpuset.cpus.effective`)
		l.want(t, time.Second, tt.mask+"\n"+strings.Repeat(tt.list+"\n", 3))
		l.shell(fmt.Sprintf(`taskset -c %d sh -c '/program; cut -d" " -f39 /proc/self/stat'`, tt.count-1))
		l.want(t, time.Second, fmt.Sprintf("%d %[1]d, %d %[2]d %[2]d %[2]d %[2]d\n%[2]d\n", tt.count, tt.count-1))
	}
}

func TestAffinityOnSeveralProcessors(t *testing.T) {
	t.Parallel()
	need.Programs(t, "taskset")
	program := compile(t, "testdata/calls/sched.c")
	l := newLab(t, 1, program)
	l.alice.CPUs = 4
	l.start("/program")
	l.want(t, time.Second, string(must(exec.CommandContext(t.Context(), program).Output())))
	l.shell(`taskset -c 0,2-9 grep Cpus_allowed /proc/self/status; taskset -c 4 true 2>/dev/null || echo rejected`)
	l.want(t, time.Second, "Cpus_allowed:\td\nCpus_allowed_list:\t0,2-3\nrejected\n")
}

func TestOnlyALimitRejectsAProcessor(t *testing.T) {
	t.Parallel()
	need.Programs(t, "taskset")
	for limit, want := range []string{"1\n1\n", "rejected\nrejected\n"} {
		l := newLab(t, 1, "")
		l.alice.CPUs = limit
		l.shell(`for cpus in 1 2-5; do taskset -c $cpus nproc 2>/dev/null || echo rejected; done`)
		l.want(t, time.Second, want)
	}
}

func TestFilesThatRuntimesProbe(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, "")
	l.shell(`cd $(grep cgroup2 /proc/self/mountinfo | cut -d" " -f5); stat -fc %t .; cat cpu.max memory.max
		cat /sys/devices/system/clocksource/*/current_clocksource /sys/kernel/mm/transparent_hugepage/hpage_pmd_size`)
	l.want(t, time.Second, "63677270\nmax 100000\nmax\ntsc\n2097152\n")
}

func TestStepsThatDependOnTheComputerTakeNoTime(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, compile(t, "testdata/free.c"))
	l.shell("/program 100; /program 1000")
	l.want(t, time.Second, "free\ntime passes\n")
}
