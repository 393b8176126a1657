package crew

import (
	"context"
	"errors"
	"io"
	"net"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/daemon"
)

// Machine is where one peer runs. It outlives restarts. Runners supply machines. What a machine
// cannot do returns errors.ErrUnsupported.
type Machine interface {
	Addresses() Addresses
	// Exec starts the peer's program, or a client beside it.
	Exec(ctx context.Context, c Command) (Process, error)
	// Dial opens a TCP connection as a program on this machine would. The names of peers are host
	// names.
	Dial(ctx context.Context, addr string) (net.Conn, error)
	// SetDisk sets the state of the disk: full, readonly or ok.
	SetDisk(state string) error
	// SetClock makes the clock of the running program wrong.
	SetClock(ahead time.Duration) error
	// Wipe repairs the disk, and leaves only the files of the first start. The peer's program must have ended.
	Wipe() error
	// Unplug makes the machine silent until PlugIn: other peers get no answer, and do not see its
	// connections end. Afterwards, it has forgotten them. The coordinator still reaches it.
	Unplug() error
	PlugIn() error
	// Move gives the machine an address that no other one has. Its name, its faults, its links, its router and
	// its counts of traffic follow it. The peer's program must have ended.
	Move(to Address) error
}

// Address identifies an address of the run. The runner maps it to a real host and port.
type Address struct {
	// Peer is the first peer to use the address. Round is 0 for the address at which that peer
	// begins, and grows each time that it moves to a fresh one.
	Peer  string
	Round int
}

// Rounds limits Address.Round. After so many fresh addresses, they repeat.
const Rounds = 60

// Addresses tell a program where it is.
type Addresses struct {
	// Host is the IP address at which the others reach the machine. Port is free there.
	Host string
	Port int
	// Listen and Gossip are the addresses for a member's gRPC and gossip. They are empty if free
	// ports on loopback will do.
	Listen, Gossip string
	// Dir is on the disk that SetDisk breaks. Memory is a directory that never breaks. Logs is
	// where "log on" may write.
	Dir, Memory, Logs string
	// Local is set if the machine is simulated, or is the computer of the coordinator.
	Local bool
	// Secrets has the paths of the run's secrets on this machine. If it is nil, the coordinator's
	// paths work there too.
	Secrets *daemon.SecurityConfig
}

// Command describes a process to start on a machine.
type Command struct {
	// File is a program as the suite names it, or "" for the program of the coordinator.
	File string
	// Env has further variables of the environment, as NAME=VALUE.
	Args, Env []string
	Role      Role
	// Stdout and Stderr receive the output of a client. Stderr also receives a copy from a peer's
	// program. Both may be nil.
	Stdout, Stderr io.Writer
	// Log may be nil. It receives a copy of the log of a peer's program, unless the runner records
	// the log itself or cannot see it.
	Log io.Writer
	// Connect may be nil. It receives the standard input of a peer's program, and returns the writer
	// for its standard output, or nil to keep that in the log.
	Connect func(stdin io.WriteCloser) (stdout io.Writer)
}

// Role says what a process is to its machine.
type Role int

// The roles of a process.
const (
	// Foreground is a peer's program whose children end with it.
	Foreground Role = iota
	// Daemon is a peer's program that may go into the background. It runs until its last process has
	// ended, or until its first one has failed.
	Daemon
	// Client runs beside the peer's program. Its output is not part of the peer's log.
	Client
)

// Process is a started program. It is safe for concurrent use.
type Process interface {
	// Done is closed when the process has ended. Status then returns how it failed, or "".
	Done() <-chan struct{}
	Status() string
	// Signal reaches the process and all processes that it has started. If they have ended, it may return
	// os.ErrProcessDone, even before Done is closed.
	Signal(s Signal) error
	// Tail returns the last n lines of the output.
	Tail(n int) []string
}

// Signal is what can happen to a process.
type Signal int

// The signals.
const (
	Terminate Signal = iota // asks it to end
	Kill                    // ends it without warning
	Freeze                  // pauses it, and leaves its connections open
	Thaw
	// These two need Options.PowerCuts.
	CutPower // like Kill, and its disk loses what was not synced
	Tear     // like CutPower, but its disk keeps a random part of the unsynced data
)

// Program is the program that the peers of a run execute. See package program.
type Program interface {
	// Start starts a peer on its machine.
	Start(ctx context.Context, name string, m Machine) (Process, error)
	// Attaches reports whether peers connect to the coordinator.
	Attaches() bool
	// Ready waits until a peer takes the commands of Commands. After ctx has ended, its error says
	// what the peer was lacking, and may be a *record.Verdict.
	Ready(ctx context.Context, name string, m Machine) error
	// StaysReady waits until a peer that is ready has passed a series of probes without a failure.
	// That series must begin within a time.
	StaysReady(ctx context.Context, name string, m Machine, within time.Duration) error
	// Commands returns the commands that the coordinator runs for a peer. A peer that attaches runs all
	// others itself. For such a peer, the table may be nil.
	Commands(name string, m Machine) *command.Table
}

// ErrNotRun is wrapped by the error of a command that could not even be tried, for example because
// its client is missing. Such a command fails its step, also after "!" and "?".
var ErrNotRun = errors.New("the command was not run")

// Bare is a machine that can do nothing. Machines that can do little embed it.
type Bare struct{}

// Addresses returns no addresses.
func (Bare) Addresses() Addresses { return Addresses{} }

// Exec is not supported.
func (Bare) Exec(context.Context, Command) (Process, error) { return nil, errors.ErrUnsupported }

// Dial is not supported.
func (Bare) Dial(context.Context, string) (net.Conn, error) { return nil, errors.ErrUnsupported }

// SetDisk is not supported.
func (Bare) SetDisk(string) error { return errors.ErrUnsupported }

// SetClock is not supported.
func (Bare) SetClock(time.Duration) error { return errors.ErrUnsupported }

// Wipe is not supported.
func (Bare) Wipe() error { return errors.ErrUnsupported }

// Unplug is not supported.
func (Bare) Unplug() error { return errors.ErrUnsupported }

// PlugIn is not supported.
func (Bare) PlugIn() error { return errors.ErrUnsupported }

// Move is not supported.
func (Bare) Move(Address) error { return errors.ErrUnsupported }
