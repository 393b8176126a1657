package attach

import (
	"context"
	"fmt"
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/lab"
)

// supervisors implements supervised.Launcher for supervisors that users start by hand. A supervisor
// is a "peerlab supervise" process on a peer's machine, which starts and kills the peer for the
// coordinator. This launcher only prints the commands that start them.
type supervisors struct {
	job    *lab.Job
	runner *Runner
}

// Open prints the commands for the first few peers.
func (s *supervisors) Open(_ context.Context, p lab.Plan, _ func(name, why string)) error {
	const shown = 10
	s.runner.firstPlan = p
	peers := s.job.Suite.Peers
	text := addresses(p) + fmt.Sprintf("waiting for %s (timeout %s)\n",
		phrase.Counted(len(peers), "supervisor"), phrase.Duration(s.runner.Timeout))
	for _, name := range peers[:min(len(peers), shown)] {
		text += "  " + s.command(name) + "\n"
	}
	if len(s.job.Suite.Programs()) > 0 {
		text += "add -- PROGRAM to each command, or --allow-all to let the suite run its programs and commands there\n"
	}
	_, err := fmt.Fprint(s.job.Out, text)
	return err
}

func (s *supervisors) command(name string) string {
	p := s.runner.firstPlan
	return commandLine(slices.Concat([]string{"supervise", "--name", name, "--coordinator", p.Coordinator}, p.SecurityArgs))
}

func (s *supervisors) Describe(name string) []string {
	return []string{"the command for its supervisor: " + s.command(name)}
}

func (*supervisors) Close(context.Context, bool) error { return nil }
