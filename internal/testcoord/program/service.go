package program

import (
	"context"
	"encoding/json"
	"errors"
	"path/filepath"

	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/peer/agent"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// serviceProgram runs a service: a user's own binary that embeds peerlab's package peer.
type serviceProgram struct{ *baseProgram }

// Attaches is true, because a service connects to the coordinator by itself.
func (serviceProgram) Attaches() bool { return true }

// Start starts a service. It passes the addresses and secrets in an environment variable that
// package peer reads, so that the service needs no flags for them.
func (s serviceProgram) Start(ctx context.Context, name string, m crew.Machine) (crew.Process, error) {
	at := m.Addresses()
	secrets, err := s.secrets(at)
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(agent.Machine{
		Listen: at.Listen, Gossip: at.Gossip, Data: at.Dir, Profile: s.spec.Profile, Insecure: secrets.Insecure,
		TokenFile: secrets.TokenFile, TLSCert: secrets.CertFile, TLSKey: secrets.KeyFile, TLSCA: secrets.CAFile, TLSCAKey: secrets.CAKeyFile,
		Links: s.run.Links,
	})
	if err != nil {
		return nil, err
	}
	return s.start(ctx, name, m, crew.Command{Env: []string{agent.MachineEnv + "=" + string(text)}})
}

// secrets returns the paths of the token and TLS files for a service. They are absolute, because
// the service runs in another directory than the coordinator.
func (s serviceProgram) secrets(at crew.Addresses) (daemon.SecurityConfig, error) {
	if at.Secrets != nil {
		return *at.Secrets, nil
	}
	secrets := s.run.Secrets
	var errs []error
	for _, file := range []*string{&secrets.TokenFile, &secrets.CertFile, &secrets.KeyFile, &secrets.CAFile, &secrets.CAKeyFile} {
		if *file != "" {
			var err error
			*file, err = filepath.Abs(*file)
			errs = append(errs, err)
		}
	}
	return secrets, errors.Join(errs...)
}
