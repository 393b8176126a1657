package fast

import (
	"fmt"
	"path/filepath"
	"runtime"
	"strings"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/peer"
	"peerlab.example/peerlab/internal/sim/seeded"
)

// This file kills peers. Nothing that a peer does after its kill may be visible. Otherwise a buffer
// that Close flushes would hide a lost write. But peers share this process, so a killed one must still
// release its memory, and what it holds in package variables. So a kill has these steps:
//
//  1. Save the peer's files, and cut off its network and output.
//  2. Let the peer shut down unseen.
//  3. End its remaining goroutines.
//  4. Restore the files as they were at the kill.

// A killed peer counts as down after at most killDuration. Its restart waits up to stopTimeout for
// it to stop. The seeded runtime speeds up its timers to fit that time into another killDuration,
// so that a slow Stop cannot prevent a quick restart.
const killDuration, stopTimeout = time.Millisecond, 10 * time.Second

const statusKilled = "signal: killed"

// kill ends the process at once, with a status. The caller is in the coordinator's group.
func (p *process) kill(status string) {
	if p.dead.Swap(true) {
		return
	}
	p.status = status
	p.group.SkipDiskAfter(0) // its Stop has little time
	p.files, p.filesErr = p.saveFiles()
	if status == statusKilled && !p.terminated.Load() && p.files.hasData() {
		p.sim.limits.killedWithFiles.Store(true)
	}
	if p.unplugged.Load() {
		p.sim.network.KillSilently(p.addrs.Host)
	} else {
		p.sim.network.Kill(p.addrs.Host)
	}
	p.runAtExit()
	p.group.SetFrozen(false)
	p.stop(nil)
	close(p.killed)
}

// reap waits for the end of the process, and cleans up after it.
func (p *process) reap() {
	defer close(p.reaped)
	select {
	case <-p.stopped:
	case <-p.killed:
	}
	if !p.dead.Swap(true) {
		p.status = p.ownStatus
		p.runAtExit()
		p.endGoroutines()
		close(p.done)
		return
	}
	<-p.killed
	stopped := p.awaitStop(killDuration)
	close(p.done)
	switch {
	case !seeded.Built:
		p.awaitStop(stopTimeout)
	case !stopped:
		p.group.Hurry(int64(stopTimeout / killDuration))
		p.awaitStop(killDuration)
	case p.files != nil: // a goroutine may still be in a sync, and must not write after the files are restored
		time.Sleep(killDuration)
	}
	p.endGoroutines()
	if p.filesErr == nil {
		// Without the seeded runtime, its goroutines go on, and may write to any open file.
		p.filesErr = p.restoreFiles(p.files, func(path string) bool { return !seeded.Built || isLocked(path) })
	}
	p.files = nil
}

func (p *process) awaitStop(timeout time.Duration) (stopped bool) {
	select {
	case <-p.stopped:
		return true
	case <-time.After(timeout):
		return false
	}
}

func (p *process) endGoroutines() {
	if seeded.Built {
		synctest.Wait() // most are about to return, which frees their memory
	}
	p.ended.Store(true)
	p.group.End()
}

// explainHang logs where a peer waits that is killed because it ignores crew.Terminate.
func (p *process) explainHang() {
	if lines := p.sim.stacks.waitLines(); len(lines) > 0 {
		_, _ = fmt.Fprintf(p.peerMachine, "%s does not exit:\n%s\n", p.name, strings.Join(lines, "\n"))
	}
}

// Exit implements seeded.System.
func (p *process) Exit(code int) {
	if !p.started.Load() { // the caller is a goroutine of the coordinator
		return
	}
	status := ""
	if code != 0 {
		status = fmt.Sprint("exit status ", code)
	}
	if !p.sim.cutOff.Load() {
		p.sim.coordinatorGroup.Do(func() { p.kill(status) })
	}
	runtime.Goexit() // deferred calls release locks
}

// Dead implements seeded.System.
func (p *process) Dead() bool { return p.dead.Load() || p.sim.cutOff.Load() }

// Discards implements seeded.System. While a killed peer stops, it may change the files that will be restored.
func (p *process) Discards(path string) bool {
	if !p.Dead() {
		return false
	}
	return p.ended.Load() || !strings.HasPrefix(path, p.addrs.Dir+string(filepath.Separator))
}

// AtExit implements seeded.System.
func (p *process) AtExit(release func() error) {
	p.mu.Lock()
	p.atExit = append(p.atExit, release)
	p.mu.Unlock()
	if p.Dead() {
		_ = release()
	}
}

// runAtExit closes the real sockets of the process, and kills its subprocesses.
func (p *process) runAtExit() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, release := range p.atExit {
		go func() { _ = release() }() // Close waits for the socket's readers; it fails if the peer has called it
	}
	p.atExit = nil
}

// Write is the standard output and standard error of peerlab's own code.
func (p *process) Write(b []byte) (n int, err error) {
	if p.Dead() {
		return len(b), nil
	}
	p.sim.coordinatorGroup.Do(func() { n, err = p.out.Write(b) }) // log events have the coordinator's time
	return n, err
}

// Save implements peer.Memory.
func (p *process) Save(r peer.Remembered) error {
	if !p.Dead() {
		p.remembered.Store(&r)
	}
	return nil
}
