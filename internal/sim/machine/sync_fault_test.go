package machine

import (
	"strconv"
	"strings"
	"testing"
	"time"
)

var waysToSync = []string{"fsync", "fdatasync", "osync"}

func TestFailingDisk(t *testing.T) {
	for _, how := range waysToSync {
		l := newLab(t, 1)
		p := l.start(alice, "syncs", how)
		l.Run(500 * time.Millisecond)
		p.Machine.Disk.Failing = true
		l.Run(1500 * time.Millisecond)
		p.Machine.Disk.Failing = false
		l.Run(time.Minute)
		l.want(t, "0s alice: saved true, reads 0", "1s alice: saved false, reads 01", "1.1s alice: tick", "2s alice: saved true, reads 012")
		cutPower(p)
		if got := string(p.Machine.Disk.readFile("digits")); got != "0\x002" || p.Machine.FaultySyncs != (FaultySyncs{Failed: 1}) {
			t.Errorf("%s: got %q after %+v", how, got, p.Machine.FaultySyncs)
		}
	}
}

// TestSlowDisk checks that only the syncing goroutine waits, and that its data is not durable meanwhile.
func TestSlowDisk(t *testing.T) {
	for _, how := range waysToSync {
		l := newLab(t, 1)
		p := l.start(alice, "syncs", how)
		l.Run(500 * time.Millisecond)
		p.Machine.Disk.Delay = 300 * time.Millisecond
		l.Run(2200 * time.Millisecond)
		l.want(t, "0s alice: saved true, reads 0", "1.1s alice: tick", "1.3s alice: saved true, reads 01")
		cutPower(p)
		if got := string(p.Machine.Disk.readFile("digits")); got != "01" || p.Machine.FaultySyncs != (FaultySyncs{Delayed: 2}) {
			t.Errorf("%s: got %q after %+v", how, got, p.Machine.FaultySyncs)
		}
	}
}

// newProcess returns a process that never runs, for calls of its methods.
func newProcess(t *testing.T, seed uint64) *Process {
	w := NewWorld(t.Context(), seed)
	t.Cleanup(w.Close)
	return w.Add(Config{Name: "alice", IP: alice}).Start(nil, Command{Args: []string{"test"}})
}

func (p *Process) mustOpen(t *testing.T, path string) *File {
	t.Helper()
	fd, errno := p.Open(Path{Dir: RootFD, Name: path}, Read|Write|Create, 0o600)
	if errno != 0 {
		t.Fatal(errno)
	}
	return p.File(fd)
}

func TestWhatFailedSyncsLose(t *testing.T) {
	for steps, want := range map[string]string{
		"write 0 old; sync; write 0 new; fail; sync":                   "old",
		"write 0 old; sync; write 0 new; fail; fail; lab":              "old",
		"write 0 old; sync; write 0 new; fail; write 0 new; sync":      "new",
		"write 0 old; sync; write 0 new; fail; write 1 E; sync":        "oEd",
		"write 0 old; sync; write 0 new; fail; write 1 E; fail; sync":  "old",
		"write 0 a; sync; write 1 b; fail":                             "a",
		"write 0 a; sync; write 1 b; fail; write 2 c; sync":            "a\x00c",
		"write 0 a; sync; write 1 b; fail; cut 1; cut 2; sync":         "a\x00",
		"write 0 old; sync; cut 0; write 0 odd; fail; write 3 !; sync": "\x00\x00\x00!",
		"write 0 old; sync; write 0 new; fail; crash; write 3 !; sync": "old!",
		"write 0 old; sync; write 0 new; fail; tear":                   "old",
		"write 0 old; sync; write 0 new; fail; write 1 l; tear":        "old",
		"write 0 new; lab": "new",
	} {
		for seed := range uint64(8) {
			p := newProcess(t, seed)
			f, m := p.mustOpen(t, "file"), p.Machine
			for step := range strings.SplitSeq(steps, "; ") {
				w := append(strings.Fields(step), "")
				at, _ := strconv.ParseInt(w[1], 10, 64)
				m.Disk.Failing = step == "fail"
				switch w[0] {
				case "write":
					p.Write(f, []byte(w[2]), &at)
				case "cut":
					p.Resize(f, at)
				case "sync", "fail":
					if errno := p.Sync(f); (errno == EIO) != m.Disk.Failing {
						t.Errorf("%s: %s returns %v", steps, step, errno)
					}
				default:
					map[string]func(){"lab": m.SyncDisk, "crash": m.Disk.Crash, "tear": m.Tear}[step]()
				}
			}
			m.Disk.Crash()
			if got := string(m.Disk.readFile("file")); got != want {
				t.Errorf("%s: got %q, want %q", steps, got, want)
			}
		}
	}
}

// TestEachOpenFileLearnsOfALossOnce follows errseq_t of Linux 4.17.
func TestEachOpenFileLearnsOfALossOnce(t *testing.T) {
	p := newProcess(t, 1)
	writer, other := p.mustOpen(t, "file"), p.mustOpen(t, "file")
	p.Write(writer, []byte("data"), nil)
	p.Machine.Disk.Failing = true
	first := p.Sync(writer)
	p.Machine.Disk.Failing = false
	got := [...]Errno{first, p.Sync(writer), p.Sync(other), p.Sync(other), p.Sync(p.mustOpen(t, "file"))}
	if want := [...]Errno{EIO, 0, EIO, 0, 0}; got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestSparedFilesHaveNoFaults(t *testing.T) {
	p := newProcess(t, 1)
	d := p.Machine.Disk
	d.Spared, d.SyncFaults = "/tmp", SyncFaults{Failing: true, Delay: time.Second}
	f := p.mustOpen(t, "tmp/file")
	p.Write(f, []byte("data"), nil)
	if p.SyncDelay(f) != 0 || p.Sync(f) != 0 || p.Machine.Corrupt(1, isWritten) != nil {
		t.Error("a fault has reached the directory")
	}
	if stdout := p.File(1); p.SyncDelay(stdout) != 0 || p.Sync(stdout) != 0 || p.Machine.FaultySyncs != (FaultySyncs{}) {
		t.Error("a fault has reached standard output")
	}
}
