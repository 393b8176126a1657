package supervised

import (
	"context"
	"fmt"
	"io"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/suite"
	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

// selfExe is the path of the supervisor's own program.
const selfExe = "/proc/self/exe"

// Worker is the coordinator's handle on a Linux container that runs one shard (a part of the seeds)
// of a search for failures. It calls the supervisor, the peerlab process in that container.
type Worker struct {
	machine machine
	files   *fileSender
	sent    int // how many files were sent; numbers their directories
}

// Send copies a file into a new directory on the worker, and returns its path there.
func (w *Worker) Send(ctx context.Context, file string) (string, error) {
	w.sent++
	name := path.Join(strconv.Itoa(w.sent), filepath.Base(file))
	err := w.files.put(ctx, &w.machine, suite.Entry{Name: name, From: file}, false, false)
	return path.Join(w.machine.hello.GetFiles(), name), err
}

// RunItself runs the worker's own peerlab binary with in as its input, and kills it when read
// returns. read receives the output, and must recognize its end. If the process exits earlier, read
// gets an error, never io.EOF.
func (w *Worker) RunItself(ctx context.Context, args []string, in []byte, read func(io.Reader) error) error {
	var following sync.WaitGroup
	defer following.Wait()
	ctx, kill := context.WithCancel(ctx)
	defer kill()
	stream, err := w.machine.client.Exec(ctx)
	if err != nil {
		return callError(err)
	}
	_ = stream.Send(&supervisorv1.ExecRequest{Start: &supervisorv1.Start{ // Recv returns the reason of a failure
		File: selfExe, Args: args, Role: supervisorv1.Role_ROLE_CLIENT, Input: true, Output: true,
	}})
	if _, err := stream.Recv(); err != nil {
		return callError(err)
	}
	_, _ = (&remoteStdin{stream: stream}).Write(in) // fails only if the process or the worker has ended
	out, sink := io.Pipe()
	defer func() { _ = out.Close() }()
	following.Go(func() {
		var log strings.Builder
		status := forwardOutput(stream, sink, &log)
		sink.CloseWithError(endError(status, log.String()))
	})
	return read(out)
}

// endError returns the error for a process that exited too early. A signal comes from outside, such
// as from the OOM killer, so the worker counts as lost, and another one retries its shard.
func endError(status, log string) error {
	if status == errSupervisorLost.Error() || strings.HasPrefix(status, "signal") {
		return errSupervisorLost
	}
	const linesShown = 10
	log = strings.ReplaceAll(log, path.Base(selfExe)+": error: ", "") // peerlab begins its errors with its name
	lines := phrase.FirstLines(strings.Split(strings.TrimSpace(log), "\n"), linesShown)
	return &ExitError{fmt.Sprintf("%s: %s", status, strings.Join(phrase.Each(lines, phrase.Clean), "\n"))}
}

// ExitError is returned if the process of a Worker has ended by itself.
type ExitError struct{ text string }

func (e *ExitError) Error() string { return e.text }
