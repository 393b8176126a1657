package lab

import (
	"context"
	"io"
	"os/exec"
	"time"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/interp"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// Setup has the settings that all runs of a session share.
type Setup struct {
	// Listen is the address for peers. ListenSet is set if the user chose it.
	Listen    string
	ListenSet bool
	// Parallel is the number of concurrent runs.
	Parallel int
	// Secrets are the security settings. Security is loaded from them after Check.
	Secrets  daemon.SecurityConfig
	Security *daemon.Security
	// Suites has the options for parsing suites.
	Suites suite.Options
	// Verbose keeps the output of passed commands. KeepGoing continues after a failed step.
	// KeepEvents limits the stored events of each peer.
	Verbose, KeepGoing bool
	KeepEvents         int
	// ShowsEvents is set if a report, a web page or a prompt displays the events of a run. The run
	// then always traces messages. Otherwise, it does so only if its suite needs them.
	ShowsEvents bool
	// ReadsEvents is set if the events are saved, counted or compared after a run, even without ShowsEvents.
	ReadsEvents bool
	// Timeout is the timeout for suites that do not set one. StepTimeout limits each command.
	Timeout, StepTimeout time.Duration
	// ByHand is the flag that lets the user inspect the run, such as "--keep", or "" if none is set.
	ByHand string
	// Itself returns a command that runs this program with the given arguments.
	Itself func(args ...string) (*exec.Cmd, error)
	// CPUWait returns how long processes on this machine have waited for a CPU so far. It is nil if
	// that is not known.
	CPUWait func() (time.Duration, error)
	// Echo receives what programs write to standard error, and Messages what they send to each other
	// and to clients. Both may be nil.
	Echo, Messages io.Writer
	// Say tells the user about slow preparations, such as building the simulation's binary.
	Say func(format string, args ...any)
	Log zerolog.Logger
}

// Job is one run of one suite.
type Job struct {
	*Setup
	Suite *suite.Suite
	Seed  uint64
	// Book collects the record of the run.
	Book *record.Book
	// Aborted is set after a simulation that has aborted, and says why.
	Aborted error
	// Logs is an existing directory for the output of the peers, or "" if it is not saved.
	Logs string
	// Out receives messages for the user, such as the addresses of servers.
	Out io.Writer
	// Join receives the coordinator and the address of its bootstrap service before the run begins.
	// It may be nil, and so may the next three.
	Join func(c *interp.Coordinator, bootstrap string)
	// Keep is called after the steps, so that the user can inspect the peers before they stop. If
	// it returns true, an interruption counts as a normal end.
	Keep func(context.Context) bool
	// Before is called before each step. If it returns an error, the step ends with that error.
	Before func(context.Context, record.Step) error
	// Late is called once the peers have started, and returns another suite to run on them.
	Late func() (*suite.Suite, error)
	// Rebuild builds the suite's programs again and updates the copies of its "files" lines, so that
	// restarted peers run new code. It is set during the run, and only by runners that start
	// peerlab's own program with Setup.Itself.
	Rebuild func(context.Context) error
}
