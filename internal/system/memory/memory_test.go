package memory

import (
	"context"
	"runtime"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"
)

func TestFree(t *testing.T) {
	t.Parallel()
	const meminfo = "MemTotal: 900 kB\nMemAvailable:     100 kB\nSwapFree: 0 kB\n"
	for name, c := range map[string]struct {
		files map[string]string
		want  int64
	}{
		"the machine": {nil, 102_400},
		"swap":        {map[string]string{"proc/meminfo": "MemAvailable: 100 kB\nSwapFree: 50 kB\n"}, 153_600},
		"swap that a cgroup may not use": {map[string]string{
			"proc/meminfo": "MemAvailable: 100 kB\nSwapFree: 50 kB\n", "proc/self/cgroup": "0::/\n",
			"sys/fs/cgroup/memory.max": "900\n", "sys/fs/cgroup/memory.swap.max": "30\n", "sys/fs/cgroup/memory.swap.current": "10\n",
		}, 920},
		"the same in version 1": {map[string]string{
			"proc/meminfo": "MemAvailable: 100 kB\nSwapFree: 50 kB\n", "proc/self/cgroup": "4:memory:/\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "900\n", "sys/fs/cgroup/memory/memory.memsw.limit_in_bytes": "920\n",
		}, 920},
		"the limit of a parent": {map[string]string{
			"proc/self/cgroup":                 "0::/pod/box\n",
			"sys/fs/cgroup/pod/box/memory.max": "max\n",
			"sys/fs/cgroup/pod/memory.max":     "50000\n",
			"sys/fs/cgroup/pod/memory.current": "45000\n",
			"sys/fs/cgroup/pod/memory.stat":    "anon 41000\nactive_file 1000\ninactive_file 2000\nslab_reclaimable 500\n",
		}, 8500},
		"a limit above the machine": {map[string]string{"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": "999999\n"}, 102_400},
		"version 1 in a container": {map[string]string{
			"proc/self/cgroup":                                "5:cpu,cpuacct:/docker/1\n4:memory:/docker/1\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes":      "50000\n",
			"sys/fs/cgroup/memory/memory.usage_in_bytes":      "45000\n",
			"sys/fs/cgroup/memory/memory.kmem.usage_in_bytes": "300\n",
			"sys/fs/cgroup/memory/memory.stat":                "total_rss 41000\ntotal_inactive_file 2000\n",
		}, 7300},
	} {
		root := fstest.MapFS{"proc/meminfo": {Data: []byte(meminfo)}}
		for file, text := range c.files {
			root[file] = &fstest.MapFile{Data: []byte(text)}
		}
		if got, known := freeIn(root); got != c.want || !known {
			t.Errorf("%s: got %d, %v, want %d", name, got, known, c.want)
		}
	}
	if _, known := freeIn(fstest.MapFS{}); known {
		t.Error("a system without /proc has a figure")
	}
	if free, known := Free(); runtime.GOOS == "linux" && (!known || free <= 0) {
		t.Errorf("this machine has %d bytes, %v", free, known)
	}
}

func TestAwaitShortage(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		free []int64 // of 1000; the last stays
		want bool
	}{
		"it fits":              {[]int64{700, 400, 250, 150, 100, 60, 40, 30, 20, 15}, false},
		"it creeps to the end": {[]int64{700, 400, 250, 150, 100, 60, 40, 30, 20, 15, 13, 11}, true},
		"it races to the end":  {[]int64{700, 400, 100}, true},
		"one leap fits":        {[]int64{1000, 990, 400}, false},
		"one leap to the end":  {[]int64{1000, 5}, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, stop := context.WithTimeout(t.Context(), time.Minute)
			defer stop()
			n := -1
			free := func() (int64, bool) {
				n = min(n+1, len(c.free)-1)
				return c.free[n], true
			}
			if got := AwaitShortage(ctx, 1000, free); got != c.want {
				t.Errorf("%s: got %v", name, got)
			}
		})
	}
}

// With much free memory, looks are rare. A quick fall must still be noticed in time, and only if it goes on.
func TestAwaitShortageWithRareLooks(t *testing.T) {
	t.Parallel()
	const room, bytesPerNanosecond = 64e9, 8
	for rest, want := range map[int64]bool{0: true, 2e9: false} {
		synctest.Test(t, func(t *testing.T) {
			ctx, stop := context.WithTimeout(t.Context(), time.Minute)
			defer stop()
			began, left := time.Now(), int64(room)
			got := AwaitShortage(ctx, room, func() (int64, bool) {
				left = max(rest, room-bytesPerNanosecond*int64(time.Since(began)))
				return left, true
			})
			if got != want || left == 0 {
				t.Errorf("a fall to %d: got %v with %d bytes left, want %v", rest, got, left, want)
			}
		})
	}
}
