package program

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// DefaultProfile is the gossip profile of peerlab's own program, unless the suite sets one.
const DefaultProfile = "fast"

// own is a program made with peerlab.Main. This file is the only place that spells its flags.
type own struct{ *base }

func (own) Attaches() bool { return true }

func (o own) Start(ctx context.Context, name string, m crew.Machine) (crew.Process, error) {
	at := m.Addresses()
	args := slices.Concat(PeerArgs(o.spec, o.run, name), logArgs, flags(
		"--listen", at.Listen, "--gossip", at.Gossip, "--memory", at.Memory, "--data", at.Folder, "--log-folder", at.Logs,
	))
	return o.start(ctx, name, m, crew.Command{Args: args})
}

var logArgs = []string{"--log-level", "info", "--log-format", "console", "--color", "never"}

// PeerArgs returns the arguments with which peerlab's own program takes part in a run.
func PeerArgs(s *Spec, r *Run, name string) []string {
	return slices.Concat([]string{"peer", "--name", name}, runArgs(s, r, r.Secrets))
}

// SharedArgs returns the flags for peers that all get the same ones, as the pods of a job do. They
// have their own files with secrets, and wait some time for the coordinator.
func SharedArgs(s *Spec, r *Run, secrets daemon.SecurityConfig, wait time.Duration) []string {
	return slices.Concat(runArgs(s, r, secrets), []string{"--coordinator-timeout", wait.String()}, logArgs)
}

func runArgs(s *Spec, r *Run, secrets daemon.SecurityConfig) []string {
	args := flags(
		"--bootstrap", r.Bootstrap, "--coordinator", r.Coordinator, "--group", r.Group,
		"--profile", cmp.Or(s.Profile, DefaultProfile), "--seed", strconv.FormatUint(r.Seed, 10),
	)
	args = append(args, SecurityArgs(secrets)...)
	if secrets.Insecure {
		args = append(args, "--insecure")
	}
	return args
}

// SecurityArgs returns the flags with which a peer or a console can connect to protected servers.
func SecurityArgs(s daemon.SecurityConfig) []string {
	return flags("--token-file", s.TokenFile, "--tls-cert", s.CertFile, "--tls-key", s.KeyFile, "--tls-ca", s.CAFile, "--tls-ca-key", s.CAKeyFile)
}

// flags returns the pairs of a flag and its value, without those whose value is empty.
func flags(pairs ...string) (args []string) {
	for pair := range slices.Chunk(pairs, 2) {
		if pair[1] != "" {
			args = append(args, pair...)
		}
	}
	return args
}
