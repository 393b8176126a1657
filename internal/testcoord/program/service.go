package program

import (
	"context"
	"encoding/json"
	"errors"
	"path/filepath"

	"peerlab.example/peerlab/internal/testcoord/agent"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// service is a program with package peer inside.
type service struct{ *base }

func (service) Attaches() bool { return true }

// Start tells package peer where it runs, so that a service needs no flags for that.
func (s service) Start(ctx context.Context, name string, m crew.Machine) (crew.Process, error) {
	at, secrets := m.Addresses(), s.run.Secrets
	var errs []error
	for _, file := range []*string{&secrets.TokenFile, &secrets.CertFile, &secrets.KeyFile, &secrets.CAFile, &secrets.CAKeyFile} {
		if *file != "" { // the service runs in another folder
			var err error
			*file, err = filepath.Abs(*file)
			errs = append(errs, err)
		}
	}
	text, err := json.Marshal(agent.Machine{
		Listen: at.Listen, Gossip: at.Gossip, Data: at.Folder, Profile: s.spec.Profile, Insecure: secrets.Insecure,
		TokenFile: secrets.TokenFile, TLSCert: secrets.CertFile, TLSKey: secrets.KeyFile, TLSCA: secrets.CAFile, TLSCAKey: secrets.CAKeyFile,
	})
	if err := errors.Join(append(errs, err)...); err != nil {
		return nil, err
	}
	return s.start(ctx, name, m, crew.Command{Env: []string{agent.MachineEnv + "=" + string(text)}})
}
