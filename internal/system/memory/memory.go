// Package memory tells how much memory is free, and notices when it is about to run out. Only Linux
// provides the figures.
//
//	if free, known := memory.Free(); known && memory.AwaitShortage(ctx, free, memory.Free) {
//		cancel(memory.ErrShort)
//	}
package memory

import (
	"context"
	"errors"
	"io/fs"
	"math"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/sleep"
)

// ErrShort is the cause of a context that was cancelled for lack of memory. Too little is left for
// a graceful shutdown.
var ErrShort = errors.New("out of memory")

// AwaitShortage reports whether memory runs short before ctx ends. room is the number of free bytes
// at the start, and free returns the current number. Memory is short if less than 1% of room is
// free, or will be at the next check. It predicts that from the smaller of the last two decreases,
// because a single large allocation is no trend.
func AwaitShortage(ctx context.Context, room int64, free func() (int64, bool)) bool {
	const every = 50 * time.Millisecond
	const fastest = 10 // bytes per nanosecond at which memory can fill
	wait := every
	for before, earlierFall := room, int64(0); sleep.For(ctx, wait) == nil; {
		now, known := free()
		if !known {
			continue
		}
		fall := max(0, before-now)
		predicted := now - min(fall, earlierFall)
		if fall > 0 && predicted < room/100 {
			return true
		}
		wait = max(every, time.Duration(now/2/fastest)) // before half of the free memory can fill
		before, earlierFall = now, fall
	}
	return false
}

// Free returns how many more bytes this process and its children can use, within the limits of the machine
// and of their cgroups. It includes swap space, and caches that the kernel can drop.
func Free() (bytes int64, known bool) { return freeIn(os.DirFS("/")) }

func freeIn(root fs.FS) (int64, bool) {
	kilobytes := table(root, "proc/meminfo")
	available, known := kilobytes["MemAvailable:"]
	free := freeBytes{ram: available << 10, swap: kilobytes["SwapFree:"] << 10, both: math.MaxInt64}
	groups, _ := fs.ReadFile(root, "proc/self/cgroup") // without the file, there are no cgroups
	for line := range strings.Lines(string(groups)) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3) // ID:CONTROLLERS:GROUP
		if len(fields) < 3 {
			continue
		}
		switch controllers, group := fields[1], fields[2]; {
		case controllers == "":
			free = version2.limit(root, group, free)
		case slices.Contains(strings.Split(controllers, ","), "memory"):
			free = version1.limit(root, group, free)
		}
	}
	return min(free.ram+free.swap, free.both), known
}

// freeBytes has the bytes that are free under three limits. Version 2 of cgroups limits ram and
// swap separately, whereas version 1 limits ram, and the sum of both.
type freeBytes struct{ ram, swap, both int64 }

// cgroups describes the files of one version of cgroups.
type cgroups struct {
	mount, max, usage string   // the mount point, and the files with the limit and the usage
	kernel            string   // the file with the kernel's part of usage, which is mostly caches; may be ""
	caches            []string // the keys in memory.stat of memory that the kernel can reclaim
}

var (
	version1 = cgroups{
		mount: "sys/fs/cgroup/memory", max: "memory.limit_in_bytes", usage: "memory.usage_in_bytes",
		kernel: "memory.kmem.usage_in_bytes", caches: []string{"total_active_file", "total_inactive_file"},
	}
	version2 = cgroups{
		mount: "sys/fs/cgroup", max: "memory.max", usage: "memory.current",
		caches: []string{"active_file", "inactive_file", "slab_reclaimable"},
	}
)

// limit lowers free to what a cgroup and all its ancestors still allow. A container may see only
// the topmost of them.
func (c cgroups) limit(root fs.FS, group string, free freeBytes) freeBytes {
	dir := path.Join(c.mount, group)
	left := func(limit, usage string) int64 {
		most, limited := number(root, path.Join(dir, limit))
		if !limited {
			return math.MaxInt64
		}
		used, _ := number(root, path.Join(dir, usage))
		return most - used
	}
	if ram := left(c.max, c.usage); ram < free.ram {
		free.ram = min(free.ram, ram+c.cached(root, dir))
	}
	free.swap = min(free.swap, max(0, left("memory.swap.max", "memory.swap.current")))
	if both := left("memory.memsw.limit_in_bytes", "memory.memsw.usage_in_bytes"); both < free.ram+free.swap {
		free.both = min(free.both, both+c.cached(root, dir))
	}
	if above := path.Dir(group); above != group {
		return c.limit(root, above, free)
	}
	return free
}

func (c cgroups) cached(root fs.FS, dir string) int64 {
	sum, _ := number(root, path.Join(dir, c.kernel))
	stat := table(root, path.Join(dir, "memory.stat"))
	for _, name := range c.caches {
		sum += stat[name]
	}
	return sum
}

// number reads a file with one number. ok is false if the file is missing, or has a word such as "max".
func number(root fs.FS, file string) (n int64, ok bool) {
	text, _ := fs.ReadFile(root, file)
	n, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	return n, err == nil
}

// table reads a file whose lines begin with a name and a number. A missing file has none.
func table(root fs.FS, file string) map[string]int64 {
	text, _ := fs.ReadFile(root, file)
	numbers := map[string]int64{}
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) >= 2 {
			numbers[fields[0]], _ = strconv.ParseInt(fields[1], 10, 64)
		}
	}
	return numbers
}
