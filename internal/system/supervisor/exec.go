package supervisor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/internal/peer/agent"
	"peerlab.example/peerlab/internal/system/proctree"
	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

// A supervisor starts processes on its machine for the coordinator of a test. This file implements
// the calls that start and signal them. A process is either the peer itself, or a client, which is
// a command of the test. A supervisor that somebody has started by hand without --allow-all is
// "restricted": it runs only peerlab itself, or the program that its owner has named.

var (
	modes = map[supervisorv1.Role]proctree.Mode{
		supervisorv1.Role_ROLE_FOREGROUND: proctree.Foreground,
		supervisorv1.Role_ROLE_DAEMON:     proctree.Daemon,
		supervisorv1.Role_ROLE_CLIENT:     proctree.Client,
	}
	signals = map[supervisorv1.Signal]proctree.Signal{
		supervisorv1.Signal_SIGNAL_TERMINATE: proctree.Terminate,
		supervisorv1.Signal_SIGNAL_KILL:      proctree.Kill,
		supervisorv1.Signal_SIGNAL_FREEZE:    proctree.Freeze,
		supervisorv1.Signal_SIGNAL_THAW:      proctree.Thaw,
	}
)

// forbidden returns the error of a restricted supervisor.
func forbidden(format string, args ...any) error {
	what := fmt.Sprintf(format, args...)
	return status.Errorf(codes.PermissionDenied, "its supervisor may not %s; start it with --allow-all", what)
}

// Exec implements MachineService. It starts the process that the first request describes, and sends
// its ID, its output, and finally its exit status. Later requests carry its input.
func (m *machine) Exec(stream supervisorv1.MachineService_ExecServer) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	if err := m.snapshotUploads(); err != nil { // so that Wipe can undo what the program changes
		return err
	}
	s := first.GetStart()
	cmd, err := m.command(s)
	if err != nil {
		return err
	}
	out := &execResponses{stream: stream}
	m.plugOutput(cmd, s, out.send)
	if s.GetInput() {
		unplug, err := plugInput(cmd, stream)
		if err != nil {
			return err
		}
		defer unplug()
	}
	id, tree, err := m.start(cmd, s)
	if err != nil {
		return err
	}
	out.begin(id)
	select {
	case <-tree.Done():
	case <-stream.Context().Done():
		tree.Close()
	}
	return out.send(&supervisorv1.ExecResponse{What: &supervisorv1.ExecResponse_Status{Status: tree.Status()}})
}

// execResponses sends the responses of Exec. The first must carry the ID of the process, so output
// that comes earlier is held back until begin is called.
type execResponses struct {
	mu     sync.Mutex // guards all fields
	stream supervisorv1.MachineService_ExecServer
	begun  bool
	early  []*supervisorv1.ExecResponse
}

func (r *execResponses) begin(id uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	first := &supervisorv1.ExecResponse{What: &supervisorv1.ExecResponse_Id{Id: id}}
	for _, response := range slices.Insert(r.early, 0, first) {
		_ = r.stream.Send(response) // if this fails, the call ends
	}
	r.begun, r.early = true, nil
}

func (r *execResponses) send(response *supervisorv1.ExecResponse) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.begun {
		r.early = append(r.early, proto.CloneOf(response)) // its data belongs to the writer
		return nil
	}
	return r.stream.Send(response)
}

// command returns the command for a process, unless it is forbidden. An empty file name in s means
// peerlab's own program. For a peer, the program that the owner has named (m.Program) replaces the
// one that the coordinator asks for.
func (m *machine) command(s *supervisorv1.Start) (*exec.Cmd, error) {
	line, restricted := append([]string{s.GetFile()}, s.GetArgs()...), m.Hello.GetRestricted()
	env, err := m.environment(s.GetEnv())
	if err != nil {
		return nil, err
	}
	peer := s.GetRole() != supervisorv1.Role_ROLE_CLIENT
	wantsPeerlab := s.GetFile() == ""
	ownerNamedFile := len(m.Program) == 1 // without arguments
	ownerNamedLine := len(m.Program) > 1
	switch {
	case peer && ownerNamedFile && wantsPeerlab: // another build of peerlab's own program
		line = append([]string{m.Program[0]}, m.Own(s.GetArgs())...)
	case peer && ownerNamedFile:
		line[0] = m.Program[0]
	case peer && ownerNamedLine:
		line = m.Program
	case peer && wantsPeerlab:
		cmd, err := m.Itself(m.Own(s.GetArgs())...)
		if err == nil {
			cmd.Env = env // with the settings in the machine's variables
		}
		return cmd, err
	case restricted && peer:
		return nil, status.Errorf(codes.PermissionDenied,
			"its supervisor may not run %s; end its command line with: -- PROGRAM", line[0])
	case restricted:
		return nil, forbidden("run %s", line[0])
	}
	dir := m.Hello.GetFolder()
	if image := m.settings(); image != nil {
		dir = image.workDir
	}
	file, err := proctree.Locate(line[0])
	if err != nil {
		return nil, err
	}
	cmd := proctree.Command(file, line[1:]...)
	cmd.Dir, cmd.Env = dir, proctree.Unbuffered(env)
	return cmd, m.makePeerDir()
}

// environment returns the variables of a process. A restricted supervisor takes only the gossip
// profile and the links from the coordinator, and fills in its own addresses, directory and
// secrets.
func (m *machine) environment(asked []string) ([]string, error) {
	m.mu.Lock()
	env := append(os.Environ(), m.noProxyEnv...)
	m.mu.Unlock()
	if image := m.settings(); image != nil {
		env = append(env, "HOME="+image.Home)
	}
	if !m.Hello.GetRestricted() {
		return append(env, asked...), nil
	}
	for _, variable := range asked {
		var requested agent.Machine
		name, value, _ := strings.Cut(variable, "=")
		if name != agent.MachineEnv || json.Unmarshal([]byte(value), &requested) != nil {
			return nil, forbidden("set the variable %s", name)
		}
		h, s := m.Hello, m.Hello.GetSecrets()
		own, err := json.Marshal(agent.Machine{
			Listen: h.GetListen(), Gossip: h.GetGossip(), Data: h.GetFolder(), Profile: requested.Profile,
			TokenFile: s.GetToken(), TLSCert: s.GetCert(), TLSKey: s.GetKey(), TLSCA: s.GetCa(), TLSCAKey: s.GetCaKey(),
			Insecure: s.GetInsecure(), Links: requested.Links,
		})
		if err != nil {
			return nil, err
		}
		env = append(env, name+"="+string(own))
	}
	return env, nil
}

// plugOutput connects the outputs of a command to the coordinator. Standard output goes into the
// log with standard error, unless the coordinator has asked for it separately.
func (m *machine) plugOutput(cmd *exec.Cmd, s *supervisorv1.Start, send func(*supervisorv1.ExecResponse) error) {
	cmd.Stderr = &sender{func(b []byte) error {
		if s.GetRole() != supervisorv1.Role_ROLE_CLIENT {
			_, _ = m.Log.Write(b) // the peer goes on without this copy
		}
		return send(&supervisorv1.ExecResponse{What: &supervisorv1.ExecResponse_Log{Log: b}})
	}}
	cmd.Stdout = cmd.Stderr
	if s.GetOutput() {
		cmd.Stdout = &sender{func(b []byte) error {
			return send(&supervisorv1.ExecResponse{What: &supervisorv1.ExecResponse_Output{Output: b}})
		}}
	}
}

// plugInput makes the requests of a stream the standard input of a command, until unplug is called.
func plugInput(cmd *exec.Cmd, stream supervisorv1.MachineService_ExecServer) (unplug func(), err error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	cmd.Stdin = r
	in := proctree.NewStdin(w)
	go func() { // until the call ends
		defer func() { _ = in.Close() }()
		for {
			request, err := stream.Recv()
			if err == nil {
				_, err = in.Write(request.GetInput())
			}
			if err != nil {
				in.Flush()
				return
			}
		}
	}()
	return func() { _, _ = r.Close(), in.Close() }, nil
}

// start starts a process, which ends with the run at the latest.
func (m *machine) start(cmd *exec.Cmd, s *supervisorv1.Start) (uint64, *proctree.Tree, error) {
	opt := proctree.Options{Mode: modes[s.GetRole()]}
	if opt.Mode == proctree.Client {
		opt.Spare = &m.spare
	}
	// Only peerlab's own program has no Dir. All others are started by a keeper, a helper process
	// that tracks their descendants. peerlab needs none, because it stays in its process group, and
	// starts faster without one.
	if needsKeeper := cmd.Dir != ""; needsKeeper {
		opt.Itself = m.Itself
	}
	if image := m.settings(); image != nil {
		opt.User, opt.Stop = &image.User, image.stop
		if opt.Mode == proctree.Daemon { // a container ends with its first process
			opt.Mode = proctree.Foreground
		}
	}
	file := cmd.Path
	tree, err := proctree.Start(cmd, opt)
	if err != nil {
		err = proctree.Explain(file, err)
		if denied, ok := errors.AsType[*proctree.DeniedError](err); ok && opt.User != nil {
			denied.User = opt.User.ID
		}
		return 0, nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lastID++
	id := m.lastID
	m.trees[id] = tree
	m.processes.Go(func() {
		select {
		case <-tree.Gone(): // unlike Done, this includes the descendants
		case <-m.closing:
			tree.Close()
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.trees, id)
	})
	return id, tree, nil
}

// Signal implements MachineService.
func (m *machine) Signal(_ context.Context, r *supervisorv1.SignalRequest) (*supervisorv1.SignalResponse, error) {
	signal, ok := signals[r.GetSignal()]
	if !ok {
		return nil, status.Errorf(codes.InvalidArgument, "unknown signal %d", r.GetSignal())
	}
	m.mu.Lock()
	tree, err := m.trees[r.GetId()], os.ErrProcessDone
	m.mu.Unlock()
	if tree != nil {
		err = tree.Signal(signal)
	}
	if errors.Is(err, os.ErrProcessDone) {
		err = status.Error(codes.NotFound, err.Error())
	}
	return &supervisorv1.SignalResponse{}, err
}
