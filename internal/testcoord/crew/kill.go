package crew

import (
	"context"
	"errors"
	"fmt"
	"os"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/record"
)

// Kill kills peers. If the machines can lose power, the kill is a power cut, unless how.Process is
// set.
func (c *Crew) Kill(_ context.Context, names []string, how chaos.KillOptions) error {
	if c.startedByHand() {
		return errors.New("the coordinator cannot kill a peer it did not start")
	}
	return c.eachRunning(names, func(i *instance) error {
		if c.opt.Servers && !c.opt.PowerCuts && !how.Process {
			c.opt.Book.Write(record.Change{KeptUnsynced: true})
		}
		if err := c.kill(i, c.signalFor(how), how.Silent); err != nil {
			return fmt.Errorf("%s: %w", i.peer.Name, err)
		}
		return nil
	})
}

// signalFor returns the signal for a kill. After CutPower, the disk loses all unsynced writes, and
// after Tear, it keeps a random part of them.
func (c *Crew) signalFor(how chaos.KillOptions) Signal {
	switch {
	case how.Torn:
		return Tear
	case c.opt.PowerCuts && !how.Process:
		return CutPower
	}
	return Kill
}

// These are the values of record.Life.Kill.
var (
	killNames       = map[Signal]string{Kill: "process only", CutPower: "power cut", Tear: "torn power cut"}
	silentKillNames = map[Signal]string{
		Kill: record.SilentKill, CutPower: record.SilentKill + " power cut", Tear: record.SilentKill + " torn power cut",
	}
)

// kill kills an instance, and waits for its end. A silent kill first unplugs the machine from the
// network, so that other peers do not see its connections close. The process is killed even if the
// unplugging fails.
func (c *Crew) kill(i *instance, signal Signal, silent bool) (err error) {
	if signal != Kill && c.opt.WritesShare != nil && c.opt.WritesShare(i.peer.Name) {
		c.opt.Book.Write(record.Change{KeptShared: true})
	}
	c.mu.Lock()
	i.expectEnd("kill")
	if i.Kill = killNames[signal]; silent {
		i.Kill, i.peer.unplugged = silentKillNames[signal], true
	}
	c.mu.Unlock()
	if silent {
		err = i.peer.machine.Unplug()
	}
	// It is no error if the process has just exited by itself, for example during its shutdown.
	if err := i.process.Signal(signal); err != nil && !errors.Is(err, os.ErrProcessDone) && !isClosed(i.process.Done()) {
		return err
	}
	<-i.ended
	return err
}

// plugIn reconnects a peer's machine if a silent kill has unplugged it.
func (c *Crew) plugIn(p *peer) error {
	c.mu.Lock()
	unplugged := p.unplugged
	p.unplugged = false
	c.mu.Unlock()
	if !unplugged {
		return nil
	}
	return p.machine.PlugIn()
}
