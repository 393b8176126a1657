//go:build linux && amd64

package traced

import (
	"fmt"
	"net/netip"
	"os/exec"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/testkit/need"
)

// TestRenamesAsOnExt4 compares the name that a file has after a power loss with that on Linux.
func TestRenamesAsOnExt4(t *testing.T) {
	t.Parallel()
	need.Slow(t)
	const setup = `put() { dd if=/dev/urandom bs=4k count=1 status=none conv=notrunc "$@"; }
		mkdir d; put of=d/a; sync d/a; `
	program := compile(t, "testdata/tools.c")
	for _, c := range []struct{ name, script, want string }{
		{"fdatasync", "mv d/a d/b; put of=d/b conv=fdatasync", "d/a"},
		{"O_DSYNC", "mv d/a d/b; put of=d/b oflag=dsync", "d/a"},
		{"msync", "mv d/a d/b; $0 overwrite d/b", "d/a"},
		{"hard link", "ln d/a d/b; put of=d/b conv=fdatasync", "d/a"},
		{"fsync", "mv d/a d/b; put of=d/b conv=fsync", "d/b"},
		{"O_SYNC", "mv d/a d/b; put of=d/b oflag=sync", "d/b"},
		{"append", "mv d/a d/b; put of=d/b seek=1 conv=fdatasync", "d/b"},
		{"hole", "truncate -s 8k d/a; sync d/a; mv d/a d/b; put of=d/b seek=1 conv=fdatasync", "d/b"},
		{"reserved block", "fallocate -l 8k d/a; sync d/a; mv d/a d/b; put of=d/b seek=1 conv=fdatasync", "d/b"},
		{"new file", "touch d/b; sync -d d/b", "d/a d/b"},
		{"fdatasync of a directory", "mv d/a d/b; sync -d d", "d/b"},
		{"fdatasync of a clean file", "mv d/a d/b; sync -d d/b", "d/a"},
		{"fsync of a clean file", "mv d/a d/b; sync d/b", "d/b"},
		{"directory of a clean file", "mv d e; sync e/a", "d/a"},
		{"directory of a changed file", "mv d e; chmod 600 e/a; sync e/a", "e/a"},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newLab(t, 1, program)
			l.start("/bin/sh", "-ec", setup+c.script, "/program")
			l.want(t, time.Second, "")
			l.alice.Disk.Crash()
			l.shell("echo ?/*")
			l.want(t, time.Second, c.want+"\n")

			var got string
			for range 5 { // another program's sync(2) may save the rename
				got = namesOnExt4(t, setup+c.script, program)
				if got == c.want+"\n" {
					return
				}
			}
			t.Errorf("on ext4, got %q, want %q", got, c.want)
		})
	}
}

// namesOnExt4 runs a script in a new file system, and lists the files that would survive a power loss:
// those in a copy of the image, taken while it is mounted.
func namesOnExt4(t *testing.T, script, program string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "unshare", "-m", "sh", "-ec", `
		mkdir before after; truncate -s 16M disk; mkfs.ext4 -q -b 4096 disk
		mount -o loop,commit=600 disk before
		(cd before; sh -ec "$0" "$1" || echo the script failed)
		cp disk copy; mount -o loop copy after; cd after; echo ?/*`, script, program)
	cmd.Dir = t.TempDir()
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Skipf("cannot mount ext4: %v\n%s", err, out)
	}
	return string(out)
}

func TestMappedWritesAreWrittenBack(t *testing.T) {
	t.Parallel()
	program := compile(t, "testdata/tools.c")
	for wait, want := range map[time.Duration]string{29 * time.Second: "a", 36 * time.Second: "abcd"} {
		l := newLab(t, 1, program)
		p := l.start("/program", "append")
		l.want(t, wait, "synced at 0\n")
		p.Kill()
		l.alice.Disk.Crash()
		l.shell(`tr -d '\0' </log`)
		l.want(t, time.Second, want)
	}
}

func TestPowerLossEmptiesTmpfs(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, "", machine.Mount{Path: "/var/run/real/sh", From: "/bin/sh"})
	for _, cutPower := range []func(){l.alice.Disk.Crash, l.alice.Tear} {
		l.shell(`mkdir /dev/shm/dir /run/dir && touch /dev/shm/dir/lost /var/run/dir/pid kept && sync`)
		l.want(t, time.Second, "")
		cutPower()
		l.shell(`find /dev/shm /run kept`)
		l.want(t, time.Second, "/dev/shm\n/run\n/run/real\n/run/real/sh\nkept\n")
	}
}

// boot returns what a new process learns about its machine's boot. That takes a second.
func (l *lab) boot(t *testing.T) (id string, uptime float64) {
	t.Helper()
	l.shell("cat /proc/sys/kernel/random/boot_id /proc/uptime")
	must(fmt.Sscan(l.after(t, time.Second), &id, &uptime))
	return id, uptime
}

func TestPowerLossBeginsANewBoot(t *testing.T) {
	t.Parallel()
	l := newLab(t, 1, "")
	for _, cutPower := range []func(){l.alice.Disk.Crash, l.alice.Tear} {
		oldID, oldUptime := l.boot(t)
		l.after(t, time.Minute)
		if id, uptime := l.boot(t); id != oldID || uptime < oldUptime+60 {
			t.Errorf("a minute after %s at %v s, got %s at %v s", oldID, oldUptime, id, uptime)
		}
		l.shell("sleep 3700; cat /proc/sys/kernel/random/boot_id") // a client, which keeps its boot
		cutPower()
		l.after(t, time.Hour)
		if id, uptime := l.boot(t); id == oldID || uptime > 11 {
			t.Errorf("after a power loss, got %s at %v s, want a new boot", id, uptime)
		}
		l.want(t, time.Hour, oldID+"\n")
	}
}

func TestEachMachineAndSeedHasItsOwnBoot(t *testing.T) {
	t.Parallel()
	program := compile(t, "testdata/tools.c")
	ids, minutes := map[string]bool{}, map[int]bool{}
	for seed := range uint64(2) {
		l := newLab(t, seed, program)
		l.start("/program", "counter") // prints the seconds between RDTSC and the monotonic clock
		l.want(t, time.Second, "0\n")
		bob := l.Add(machine.Config{Name: "bob", IP: netip.MustParseAddr("10.0.0.2")})
		bob.Disk.Mount(machine.NewRealFiles(machine.SystemMounts()))
		for _, m := range []*machine.Machine{l.alice, bob} {
			l.alice = m
			id, uptime := l.boot(t)
			ids[id], minutes[int(uptime/60)] = true, true
		}
	}
	if len(ids) != 4 || len(minutes) != 4 {
		t.Errorf("got the IDs %v and the uptimes %v, want four of each", ids, minutes)
	}
}
