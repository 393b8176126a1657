// Package process supplies machines that are directories and processes of this system.
package process

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"

	"peerlab.example/peerlab/internal/runner"
	"peerlab.example/peerlab/internal/system/disk"
	"peerlab.example/peerlab/internal/system/proctree"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Can lists the abilities of machines that are directories and processes.
var Can = []suite.Ability{
	suite.CanService, suite.CanNode, suite.CanServer, suite.CanKill, suite.CanRestart, suite.CanFreeze, suite.CanDisk,
	suite.CanBootstrap, suite.CanExecute, suite.CanLog, suite.CanCommand, suite.CanEnv, suite.CanFiles, suite.CanAdd,
	suite.CanUpgrade, suite.CanMove, suite.CanGauge,
}

// Runner runs all peers on the loopback address.
type Runner struct{ runner.Defaults }

// About describes the runner.
func (Runner) About() suite.Runner {
	return suite.Runner{Name: "process", Can: slices.Clone(Can), MaxPeers: maxPeers, Why: map[suite.Ability]string{
		suite.CanOwnPorts: "because each peer needs its own network namespace, unless it listens on $PORT",
		suite.CanCount:    "because its servers share one network",
		suite.CanSilence:  "because its peers share one network",
	}}
}

// Lacks returns an error if this system cannot inject disk faults, freeze processes, or measure
// their memory and sockets.
func (Runner) Lacks(a suite.Ability) error {
	switch {
	case a == suite.CanDisk:
		return disk.Check()
	case a == suite.CanGauge:
		return proctree.CheckUsage()
	case a == suite.CanFreeze && runtime.GOOS == "windows":
		return errors.New("a process cannot be frozen on Windows")
	}
	return nil
}

// Run runs a suite.
func (Runner) Run(ctx context.Context, j *lab.Job) error {
	network, err := newLoopback(j.Suite.Peers, slices.Contains(j.Suite.Needs, suite.CanMove))
	if err != nil {
		return fmt.Errorf("find ports for the peers: %w", err)
	}
	machines := NewMachines(j, network)
	grow := func(name string) error {
		if err := network.Move(name, crew.Address{Peer: name}); err != nil {
			return err
		}
		return machines.makePeerDir(name, len(j.Suite.Programs()) > 0)
	}
	return lab.Lab{Runner: "process", Machines: machines, Grow: grow, Clocks: crew.SharedClock}.Run(ctx, j)
}
