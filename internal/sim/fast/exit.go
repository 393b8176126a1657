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

// killDuration is the virtual time after which a killed peer counts as down at the latest.
const killDuration = time.Millisecond

// stopTimeout is how long a restart waits for the hidden shutdown of a killed peer. The
// deterministic runtime (seeded.Built) speeds up the peer's timers, so that stopTimeout fits into a
// second killDuration. Then an application whose Stop method is slow cannot prevent a quick
// restart.
const stopTimeout = 10 * time.Second

const statusKilled = "signal: killed"

// kill does step 1, and starts step 2. reap does the rest. status is what Status will return. The
// caller must run in the coordinator's group of goroutines.
func (p *process) kill(status string) {
	if p.dead.Swap(true) {
		return
	}
	p.status = status
	p.group.SkipDiskAfter(0) // syncs take no time from now on, so that the shutdown is quick
	p.files, p.filesErr = p.saveFiles()
	if status == statusKilled && !p.terminated.Load() && p.files.hasData() {
		p.sim.limits.killedWithFiles.Store(true) // tell the user that unsynced data is not lost here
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

// reap runs in its own goroutine for each process. It waits until the peer exits or is killed, and
// then cleans up. After a kill, it does steps 2 to 4.
func (p *process) reap() {
	defer close(p.reaped)
	select {
	case <-p.stopped:
	case <-p.killed:
	}
	if !p.dead.Swap(true) { // the peer has exited by itself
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
		// A file that is in use is replaced by a new one. Without the deterministic runtime, the
		// old goroutines go on, and may write to any open file.
		inUse := func(path string) bool { return !seeded.Built || isLocked(path) }
		p.filesErr = p.restoreFiles(p.files, inUse)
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

// endGoroutines stops the remaining goroutines of the process forever. Only the deterministic
// runtime can do that.
func (p *process) endGoroutines() {
	if seeded.Built {
		synctest.Wait() // most are about to return, which frees their memory
	}
	p.ended.Store(true)
	p.group.End()
}

// explainHang writes to the peer's log where goroutines are blocked. It is called before a peer is
// killed that has not exited after crew.Terminate.
func (p *process) explainHang() {
	if lines := p.sim.stacks.waitLines(); len(lines) > 0 {
		_, _ = fmt.Fprintf(p.peerMachine, "%s does not exit:\n%s\n", p.name, strings.Join(lines, "\n"))
	}
}

// Exit implements seeded.System. It is called when the peer calls os.Exit, and kills only that
// peer.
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

// Dead implements seeded.System. It reports whether the effects of the process must be hidden,
// because it is down or the result of the run is already final.
func (p *process) Dead() bool { return p.dead.Load() || p.sim.cutOff.Load() }

// Discards implements seeded.System. It reports whether a change to a file must be dropped. While a
// killed peer shuts down, it may still change the files in its own directory, since step 4 restores
// those.
func (p *process) Discards(path string) bool {
	if !p.Dead() {
		return false
	}
	return p.ended.Load() || !strings.HasPrefix(path, p.addrs.Dir+string(filepath.Separator))
}

// AtExit implements seeded.System. It registers a function that releases a real socket or
// subprocess when the process exits.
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
		// Closing a socket waits for its readers, so it needs a goroutine. It fails harmlessly if
		// the peer has closed the socket already.
		go func() { _ = release() }()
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

// Save implements peer.Memory. It keeps the state that the peer loads after a restart.
func (p *process) Save(r peer.Remembered) error {
	if !p.Dead() {
		p.remembered.Store(&r)
	}
	return nil
}
