package program

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/peer/agent"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// DefaultProfile is the gossip profile of peerlab's own program, unless the suite sets one.
const DefaultProfile = "fast"

// NoMembership is the profile of peers that run their applications without membership.
const NoMembership = "none"

// ownProgram runs the same binary as the coordinator, one made with peerlab.Main, as each peer.
// This file is the only place that spells its flags.
type ownProgram struct{ *baseProgram }

// Attaches is true, because the program connects to the coordinator by itself.
func (ownProgram) Attaches() bool { return true }

func (o ownProgram) Start(ctx context.Context, name string, m crew.Machine) (crew.Process, error) {
	at := m.Addresses()
	args := slices.Concat(PeerArgs(o.spec, o.run, name), logArgs, flags(
		"--listen", at.Listen, "--gossip", at.Gossip, "--memory", at.Memory, "--data", at.Dir, "--log-folder", at.Logs,
	))
	c := crew.Command{Args: args}
	// A peer on the coordinator's own computer, or in a simulation, lets the coordinator run code.
	if at.Local {
		c.Env = []string{agent.TrustEnv + "=1"}
	}
	return o.start(ctx, name, m, c)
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
	return append(args, ListenerArgs(secrets)...)
}

// GuardedArgs returns the arguments for a peer that runs on somebody else's computer. asked has the
// arguments that the coordinator requested. Only the flags that describe the run are taken from it,
// so that the coordinator cannot add others, such as --allow-shell.
func GuardedArgs(asked []string, name, coordinator, listen, memory, data string, secrets daemon.SecurityConfig) []string {
	args := slices.Concat([]string{"peer"}, logArgs, ListenerArgs(secrets), flags(
		"--name", name, "--coordinator", coordinator, "--listen", listen, "--gossip", listen, "--memory", memory, "--data", data,
	))
	for _, flag := range []string{"--bootstrap", "--group", "--profile", "--seed"} {
		if i := slices.Index(asked, flag); i >= 0 && i+1 < len(asked) {
			args = append(args, flag+"="+asked[i+1])
		}
	}
	return args
}

// ListenerArgs returns the security flags for a program that also listens. Besides the token and
// TLS flags, that includes --insecure if it is set.
func ListenerArgs(s daemon.SecurityConfig) []string {
	if s.Insecure {
		return append(SecurityArgs(s), "--insecure")
	}
	return SecurityArgs(s)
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
