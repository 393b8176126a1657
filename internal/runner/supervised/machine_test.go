//go:build unix

package supervised

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/peer/agent"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/system/supervisor"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testkit/testfile"
	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// nowhere has no places, and describes each as gone.
type nowhere struct{}

func (nowhere) Open(context.Context, lab.Plan, func(name, why string)) error { return nil }
func (nowhere) Describe(string) []string                                     { return []string{"gone"} }
func (nowhere) Close(context.Context, bool) error                            { return nil }

// newLab returns the machines for a suite of alice, in a directory that has note.txt and conf.d/key.
func newLab(t *testing.T, header string) *machines {
	t.Helper()
	dir := t.TempDir()
	testfile.Write(t, filepath.Join(dir, "note.txt"), bytes.Repeat([]byte("x"), 3<<20))
	if err := errors.Join(os.Mkdir(dir+"/conf.d", 0o700), os.WriteFile(dir+"/conf.d/key", []byte("old"), 0o400)); err != nil {
		t.Fatal(err)
	}
	s, err := suite.Parse(filepath.Join(dir, "x.lab"), []byte(header+"\npeers alice\nlab kill alice"), suite.Options{Table: &command.Table{}})
	if err != nil {
		t.Fatal(err)
	}
	job := &lab.Job{Setup: &lab.Setup{}, Suite: s, Logs: t.TempDir(), Book: record.New(record.Run{})}
	all := newMachines(job, nowhere{}, time.Minute)
	t.Cleanup(func() { _ = all.Close(context.Background(), false) })
	return all
}

// supervise gives alice a supervisor in this process, which runs until ctx ends.
func supervise(ctx context.Context, t *testing.T, all *machines, restricted bool, program ...string) *machine {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	supervisorv1.RegisterSupervisorServiceServer(server, all)
	conn, err := grpc.NewClient(l.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	state := t.TempDir()
	hello := &supervisorv1.Hello{Name: "alice", Host: "127.0.0.1", Folder: filepath.Join(state, "data"), Restricted: restricted}
	var running sync.WaitGroup
	running.Go(func() { _ = server.Serve(l) })
	running.Go(func() {
		_ = supervisor.Run(ctx, conn, supervisor.Config{Hello: hello, State: state, Program: program, Log: io.Discard, Attached: func() {}})
	})
	t.Cleanup(func() {
		server.Stop()
		_ = conn.Close()
		running.Wait()
	})
	if err := all.await(t.Context()); err != nil {
		t.Fatal(err)
	}
	return all.byName["alice"]
}

func start(t *testing.T, m *machine, c crew.Command) crew.Process {
	t.Helper()
	p, err := m.Exec(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// shell runs a client, and returns its output and its status.
func shell(t *testing.T, m *machine, script string, args ...string) string {
	t.Helper()
	var out strings.Builder
	p := start(t, m, crew.Command{File: "sh", Args: append([]string{"-c", script}, args...), Role: crew.Client, Stdout: &out})
	<-p.Done()
	return strings.TrimSpace(out.String() + p.Status())
}

func TestFilesOutliveProcesses(t *testing.T) {
	t.Parallel()
	all := newLab(t, "program sh ./note.txt")
	m := supervise(t.Context(), t, all, false)
	note := all.job.Suite.Program.Start[1]
	if got := shell(t, m, `test "$0" != "${1#x}" && cp "$0" copy && wc -c < copy`, note, "x"+note); got != "3145728" {
		t.Errorf("the size of a file next to the suite: got %q", got)
	}
	if got := shell(t, m, "ls; exit 3"); got != "copy\nexit status 3" {
		t.Errorf("the next process: got %q", got)
	}
	if err := m.Wipe(); err != nil {
		t.Fatal(err)
	}
	if got := shell(t, m, `ls; test -f "$0"`, note); got != "" {
		t.Errorf("after Wipe: got %q, want no files but those of the suite", got)
	}
}

func TestDirsAndCopies(t *testing.T) {
	t.Parallel()
	all := newLab(t, "program sh ./conf.d conf.d")
	m := supervise(t.Context(), t, all, false)
	for range 2 {
		script := `for d in "$0" conf.d; do ls -l "$d/key" | cut -c1-10; cat "$d/key"; done; rm -f conf.d/key`
		if got := shell(t, m, script, all.job.Suite.Program.Start[1]); got != "-r--------\nold-r--------\nold" {
			t.Errorf("got %q, want the mode and the content twice", got)
		}
		if err := m.Wipe(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestOlderSupervisorGetsNoCopies(t *testing.T) {
	t.Parallel()
	all := newLab(t, "program sh note.txt")
	m := all.byName["alice"]
	m.hello = &supervisorv1.Hello{Name: "alice"}
	notes := ""
	all.job.Book = record.New(record.Run{}, func(c record.Change) { notes += c.Noted() })
	m.noteMissingCopies()
	err := all.files.send(t.Context(), m) // without a client, it cannot send anything
	if err != nil || !strings.Contains(notes, "older peerlab") {
		t.Errorf("got the notes %s and the error %v", notes, err)
	}
}

func TestInputAndSignals(t *testing.T) {
	t.Parallel()
	m := supervise(t.Context(), t, newLab(t, ""), false)
	answers, stdout := io.Pipe()
	var stdin io.Writer
	p := start(t, m, crew.Command{File: "cat", Connect: func(in io.WriteCloser) io.Writer {
		stdin = in
		return stdout
	}})
	line, got := []byte("hello\n"), make([]byte, 6)
	_, err := stdin.Write(line)
	if _, failed := io.ReadFull(answers, got); errors.Join(err, failed) != nil || !bytes.Equal(got, line) {
		t.Fatalf("got %q (errors %v, %v), want %q", got, err, failed, line)
	}
	if err := errors.Join(p.Signal(crew.Freeze), p.Signal(crew.Thaw), p.Signal(crew.Kill)); err != nil {
		t.Error(err)
	}
	if <-p.Done(); p.Status() != "signal: killed" {
		t.Errorf("got the status %q", p.Status())
	}
}

func TestRestricted(t *testing.T) {
	t.Parallel()
	m := supervise(t.Context(), t, newLab(t, "program sh note.txt"), true, "echo", "mine")
	p := start(t, m, crew.Command{File: "sh", Args: []string{"-c", "echo theirs"}})
	if <-p.Done(); !slices.Equal(p.Tail(9), []string{"mine"}) {
		t.Errorf("got the output %q, want that of the named program", p.Tail(9))
	}
	_, client := m.Exec(t.Context(), crew.Command{File: "true", Role: crew.Client})
	_, variable := m.Exec(t.Context(), crew.Command{File: "true", Env: []string{"LD_PRELOAD=x"}})
	_, file := m.client.PutFile(t.Context(), &supervisorv1.PutFileRequest{Name: "x"})
	_, kernel := m.client.SetPeers(t.Context(), &supervisorv1.SetPeersRequest{Kernel: true})
	for want, err := range map[string]error{"not run true": client, "LD_PRELOAD": variable, "take files": file, "runs in a container": kernel} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func TestLostSupervisor(t *testing.T) {
	t.Parallel()
	ctx, end := context.WithCancel(t.Context())
	defer end()
	all := newLab(t, "")
	m := supervise(ctx, t, all, false)
	said, log := io.Pipe()
	p := start(t, m, crew.Command{File: "sh", Args: []string{"-c", "printf last; exec sleep 1000"}, Stderr: log})
	if _, err := io.ReadFull(said, make([]byte, 4)); err != nil {
		t.Fatal(err)
	}
	end()
	if <-p.Done(); p.Status() != errSupervisorLost.Error() || !slices.Equal(p.Tail(9), []string{"gone", "last"}) {
		t.Errorf("got the status %q and the lines %q", p.Status(), p.Tail(9))
	}
	if saved, err := os.ReadFile(filepath.Join(all.job.Logs, "alice.log")); string(saved) != "last" {
		t.Errorf("got the log %q (error %v)", saved, err)
	}
}

func TestPlaceEndsEarly(t *testing.T) {
	t.Parallel()
	all := newLab(t, "")
	all.onExit("alice", "no memory")
	err := all.await(t.Context())
	if f, ok := errors.AsType[*record.Verdict](err); !ok || f.Summary != "alice exited before it attached: no memory" || f.Details[0] != "alice | gone" {
		t.Errorf("got %#v", err)
	}
}

func TestProgramNextToSuiteWithAbsolutePath(t *testing.T) {
	t.Parallel()
	all := newLab(t, "program ./note.txt\nready /bin/true")
	sent := phrase.Each(newFiles(all.job.Suite).list, func(f suiteFile) string { return f.name })
	if want := []string{"1/note.txt"}; !slices.Equal(sent, want) {
		t.Errorf("got the files %q, want %q", sent, want)
	}
}

func TestSupervisorReturnsBeforeTheRun(t *testing.T) {
	t.Parallel()
	all := newLab(t, "")
	m, hello := all.byName["alice"], &supervisorv1.Hello{Name: "alice"}
	pipe, _ := net.Pipe()
	if err := m.attach(hello, nil, pipe); err != nil {
		t.Fatal(err)
	}
	m.detach()
	supervise(t.Context(), t, all, false)
	if m.detach(); m.attach(hello, nil, pipe) == nil {
		t.Error("a supervisor was replaced after the run had begun")
	}
}

func TestRestrictedServiceKeepsItsDir(t *testing.T) {
	t.Parallel()
	m := supervise(t.Context(), t, newLab(t, ""), true, "printenv", agent.MachineEnv)
	p := start(t, m, crew.Command{File: "x", Env: []string{agent.MachineEnv + `={"Data":"elsewhere","Profile":"wan","Links":{"Own":{"alice":{"Up":1}}}}`}})
	<-p.Done()
	var got agent.Machine
	err := json.Unmarshal([]byte(strings.Join(p.Tail(9), "")), &got)
	links := network.Links{Own: map[string]network.Link{"alice": {Up: 1}}}
	if want := (agent.Machine{Data: m.hello.GetFolder(), Profile: "wan", Links: links}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v (error %v), want %+v", got, err, want)
	}
}

func TestLastLineOfInputArrivesAlone(t *testing.T) {
	t.Parallel()
	m := supervise(t.Context(), t, newLab(t, ""), false)
	var stdin io.Writer
	var out strings.Builder
	connect := func(in io.WriteCloser) io.Writer {
		stdin = in
		return &out
	}
	p := start(t, m, crew.Command{File: "dd", Args: []string{"bs=100", "count=1"}, Connect: connect})
	for _, line := range []string{"one\n", "two\n", "three\n"} {
		_, _ = io.WriteString(stdin, line) // fails after the first read
	}
	if <-p.Done(); !strings.HasPrefix(out.String(), "one\n") || strings.Contains(out.String(), "three") {
		t.Errorf("the first read got %q, want the first line but not the last", out.String())
	}
}

func TestSharedAddressBelongsToNoPeer(t *testing.T) {
	t.Parallel()
	all := newLab(t, "")
	all.byName = map[string]*machine{
		"alice": {hello: &supervisorv1.Hello{OtherHosts: []string{"fe80::1", "fe80::a"}}},
		"bob":   {hello: &supervisorv1.Hello{OtherHosts: []string{"fe80::1"}}},
	}
	if got := all.sharedPeersRequest().GetOtherHosts(); len(got) != 1 || got["fe80::a"] != "alice" {
		t.Errorf("got the further addresses %v, want only fe80::a of alice", got)
	}
}

func TestWipeOfAContainerMustBeWhole(t *testing.T) {
	t.Parallel()
	all := newLab(t, "")
	m := supervise(t.Context(), t, all, false) // it takes no snapshot, like an older peerlab
	all.images, all.kernelFaults = map[string]lab.Image{}, true
	if err := m.Wipe(); err == nil || !strings.Contains(err.Error(), "alice was not wiped") {
		t.Errorf("got error %v, want one about the files that stay", err)
	}
}

func TestLackOfRights(t *testing.T) {
	t.Parallel()
	all := newLab(t, "")
	lacks := map[string]string{"loss": "no module", "partition": "need root: " + os.ErrPermission.Error()}
	all.byName["alice"].prepared = &supervisorv1.SetPeersResponse{Lacks: lacks}
	if err := all.lacks("partition"); !errors.Is(err, os.ErrPermission) || err.Error() != lacks["partition"] {
		t.Errorf("without rights: got %v", err)
	}
	if err := all.lacks("loss"); err == nil || errors.Is(err, os.ErrPermission) {
		t.Errorf("without a module: got %v", err)
	}
}

func TestLinksNeedTheKernel(t *testing.T) {
	t.Parallel()
	all := newLab(t, "link alice up 1MB/s latency 10ms")
	all.kernelFaults = true
	all.byName["alice"].prepared = &supervisorv1.SetPeersResponse{Lacks: map[string]string{"latency": "no netem"}}
	if err, want := all.makeLinks(t.Context()), "configure link latency: no netem"; err == nil || err.Error() != want {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestProjectKeepsItsLinks(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	script := testfile.Write(t, dir+"/lib/run.sh", "true")
	if err := os.Symlink("lib", dir+"/bin"); err != nil {
		t.Fatal(err)
	}
	m := supervise(t.Context(), t, newLab(t, "paths from "+command.Quote(dir)+"\nfiles .\ncommand run = lib/run.sh"), false)
	if target, err := os.Readlink(m.hello.GetFolder() + "/bin"); target != "lib" {
		t.Errorf("got the target %q, %v", target, err)
	}
	if got := m.paths[script]; got != m.hello.GetFolder()+"/lib/run.sh" {
		t.Errorf("the script runs as %s", got)
	}
}
