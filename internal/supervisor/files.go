package supervisor

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

// files returns the folder for the programs and files of a suite.
func (c *Config) files() string { return filepath.Join(c.State, "suite") }

// Memory returns the folder in which peerlab's own program remembers members.
func (c *Config) Memory() string { return filepath.Join(c.State, "memory") }

// makeFolder makes the peer's folder. In a container, a server may write to it as another user.
func (m *machine) makeFolder() error {
	folder := m.Hello.GetFolder()
	if err := os.MkdirAll(folder, 0o755); err != nil || !m.Container { //nolint:gosec // the folder above it keeps others out
		return err
	}
	_ = os.Chmod(folder, 0o777) //nolint:gosec // fails if the server has become its owner
	return nil
}

// forAll is the default mode of files. They may be programs, and a server may change its user.
const forAll = 0o755

// PutFile implements MachineService.
func (m *machine) PutFile(_ context.Context, r *supervisorv1.PutFileRequest) (*supervisorv1.PutFileResponse, error) {
	name := filepath.FromSlash(r.GetName())
	switch {
	case m.Hello.GetRestricted():
		return nil, forbidden("take files")
	case !filepath.IsLocal(name):
		return nil, status.Errorf(codes.InvalidArgument, "%q is not a path inside a folder", name)
	}
	path := filepath.Join(m.files(), name)
	if r.GetForPeer() {
		path = filepath.Join(m.Hello.GetFolder(), name)
	}
	err := os.MkdirAll(filepath.Dir(path), forAll)
	if err == nil && r.GetFolder() {
		err = os.MkdirAll(path, forAll)
	} else if err == nil {
		err = appendTo(path, r.GetData())
	}
	if err == nil && r.GetMode() != 0 {
		err = os.Chmod(path, os.FileMode(r.GetMode()).Perm())
	}
	return &supervisorv1.PutFileResponse{}, err
}

func appendTo(path string, data []byte) error {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, forAll)
	if err != nil {
		return err
	}
	_, err = file.Write(data)
	return errors.Join(err, file.Close())
}

// Wipe implements MachineService.
func (m *machine) Wipe(context.Context, *supervisorv1.WipeRequest) (*supervisorv1.WipeResponse, error) {
	errs := []error{os.RemoveAll(m.Memory()), os.RemoveAll(m.Hello.GetFolder())}
	entries, _ := os.ReadDir(m.Data) // there may be no such folder
	for _, e := range entries {
		if path := filepath.Join(m.Data, e.Name()); path != m.State {
			errs = append(errs, os.RemoveAll(path))
		}
	}
	return &supervisorv1.WipeResponse{}, errors.Join(errs...)
}
