// Package supervised controls remote machines through supervisors: processes in pods, in containers
// or on users' hosts that start and signal peers for the coordinator. A runner only provides a
// [Launcher] that starts the supervisors.
//
//	err := supervised.Run(ctx, job, lab.Lab{Runner: "docker"}, containers, time.Minute)
package supervised

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

// Launcher starts the supervisors of a run, for example in pods or containers.
type Launcher interface {
	// Open starts a supervisor for each of Suite.Peers. It need not wait for them. Until Close, it
	// calls ended when a pod or container has exited, or will never start.
	Open(ctx context.Context, p lab.Plan, ended func(name, why string)) error
	// Describe returns the state and the last output of a peer's pod or container, if its
	// supervisor is missing or lost.
	Describe(name string) []string
	// Close is called after the run, unless Open has failed. The supervisors have been told to end.
	Close(ctx context.Context, failed bool) error
}

// Run runs a suite on the machines whose supervisors the launcher starts. l has the addresses of
// the run. within limits the wait for the supervisors.
func Run(ctx context.Context, j *lab.Job, l lab.Lab, launcher Launcher, within time.Duration) error {
	all := newMachines(j, launcher, within)
	defer all.end()
	all.images = l.Images
	l.Machines, l.Await, l.Lacks, l.Clocks = all, all.await, all.lacks, crew.SeparateClocks
	l.Register = func(s grpc.ServiceRegistrar) { supervisorv1.RegisterSupervisorServiceServer(s, all) }
	// Third-party servers cannot inject network faults themselves, so their machines' kernels do
	// it.
	if j.Suite.Program.IsServer() && j.Suite.Can(suite.CanPartition) {
		l.Faults, l.Reset, l.Linked, all.kernelFaults = all, all.resetConnection, true, true
	}
	if all.kernelFaults && j.Suite.NeedsMeter() {
		l.Meter = all.traffic
	}
	return l.Run(ctx, j)
}

// machines implements lab.Machines, crew.Faults and SupervisorService.
type machines struct {
	supervisorv1.UnimplementedSupervisorServiceServer
	job           *lab.Job
	launcher      Launcher
	attachTimeout time.Duration
	images        map[string]lab.Image
	kernelFaults  bool // whether the kernels of the machines make the faults
	files         *fileSender
	byName        map[string]*machine
	failed        chan launchExit // receives the first exit of a pod or container

	arrived chan struct{} // signals that a supervisor has attached
	mu      sync.Mutex
	begun   bool // guarded by mu; set once all supervisors are there at the same time

	run       context.Context // ends with Close
	end       context.CancelFunc
	streams   sync.WaitGroup
	bootstrap string // set by Open
}

func newMachines(j *lab.Job, launcher Launcher, within time.Duration) *machines {
	all := &machines{
		job: j, launcher: launcher, attachTimeout: within, files: newFiles(j.Suite), byName: map[string]*machine{},
		failed: make(chan launchExit, 1), arrived: make(chan struct{}, 1),
	}
	for _, name := range j.Suite.Peers {
		all.byName[name] = &machine{all: all, name: name}
	}
	all.run, all.end = context.WithCancel(context.Background())
	return all
}

// launchExit says why the pod or container of a peer has exited.
type launchExit struct{ name, why string }

func (all *machines) Machine(name string) crew.Machine { return all.byName[name] }

func (all *machines) Open(ctx context.Context, p lab.Plan) error {
	all.bootstrap = p.Bootstrap
	return all.launcher.Open(ctx, p, all.onExit)
}

// onExit is called when the pod or container of a peer has exited.
func (all *machines) onExit(name, why string) {
	select {
	case all.failed <- launchExit{name, why}:
	default:
	}
	all.byName[name].disconnect()
}

func (all *machines) Close(ctx context.Context, failed bool) error {
	all.end()
	all.streams.Wait()
	return all.launcher.Close(ctx, failed)
}

// await waits for all supervisors, and prepares their machines.
func (all *machines) await(ctx context.Context) error {
	late := time.NewTimer(all.attachTimeout)
	defer late.Stop()
	for len(all.tryBegin()) > 0 {
		select {
		case <-all.arrived:
		case e := <-all.failed:
			return &record.Verdict{Summary: e.name + " exited before it attached: " + e.why, Details: all.describe(e.name)}
		case <-late.C:
			if missing := all.tryBegin(); len(missing) > 0 {
				msg := fmt.Sprintf("timed out after %s waiting for peers to attach: %s", phrase.Duration(all.attachTimeout), strings.Join(missing, ", "))
				return &record.Verdict{Summary: msg, Details: all.describe(missing...)}
			}
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	if err := all.prepare(ctx); err != nil {
		return err
	}
	return all.makeLinks(ctx)
}

// tryBegin starts the run if all supervisors have attached. Otherwise, it returns the peers that
// have none.
func (all *machines) tryBegin() (missing []string) {
	all.mu.Lock()
	defer all.mu.Unlock()
	attached := func(name string) bool { return all.byName[name].pipe != nil }
	missing = slices.DeleteFunc(slices.Clone(all.job.Suite.Peers), attached)
	all.begun = len(missing) == 0
	return missing
}

// describe returns the state of the pods or containers of the first few names.
func (all *machines) describe(names ...string) (lines []string) {
	const most = 5
	for _, name := range names[:min(len(names), most)] {
		for _, line := range all.launcher.Describe(name) {
			lines = append(lines, name+" | "+phrase.Clean(line))
		}
	}
	return lines
}

// each calls do for all machines at the same time, and returns the first error.
func (all *machines) each(do func(*machine) error) error {
	var first error
	var once sync.Once
	_ = crew.Each(all.job.Suite.Peers, func(name string) error {
		if err := do(all.byName[name]); err != nil {
			once.Do(func() { first = fmt.Errorf("%s: %w", name, err) })
		}
		return nil
	})
	return first
}

// Set replaces the faults in the kernels of all machines.
func (all *machines) Set(ctx context.Context, rules []network.Fault) error {
	if all.run.Err() != nil {
		return fmt.Errorf("the run is over: %w", net.ErrClosed)
	}
	ctx, stop := context.WithTimeout(ctx, callTimeout)
	defer stop()
	request := &supervisorv1.SetFaultsRequest{Rules: phrase.Each(rules, network.Fault.String)}
	return all.each(func(m *machine) error {
		_, err := m.client.SetFaults(ctx, request)
		return callError(err)
	})
}

// resetConnection lets the kernel of a peer's machine reset one TCP connection that the fault r
// selects. key decides which. It returns the name of the other end.
func (all *machines) resetConnection(ctx context.Context, name string, r network.Fault, key uint64) (string, error) {
	if err := all.lacks(network.Reset); err != nil {
		return "", err
	}
	ctx, stop := context.WithTimeout(ctx, callTimeout)
	defer stop()
	answer, err := all.byName[name].client.ResetConnection(ctx, &supervisorv1.ResetConnectionRequest{Rule: r.String(), Key: key})
	return answer.GetOther(), callError(err)
}
