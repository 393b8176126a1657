package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	consolev1 "peerlab.example/peerlab/proto/peerlab/console/v1"
)

// Limits of one call.
const (
	// maxRemoteLine is the longest line in bytes.
	maxRemoteLine = 64 << 10
	// maxRemoteOutput is how many bytes of output a command may send; the rest is dropped.
	maxRemoteOutput = 1 << 20
	// maxResultJSON limits both JSON forms of a result together, to stay below gRPC's limit.
	maxResultJSON = 3 * maxRemoteOutput
	// maxWidth is the widest terminal that results are formatted for.
	maxWidth = 10_000
)

// Service serves the commands of an executor over gRPC, for remote consoles. It leaves out commands
// that use the files or the terminal of the user.
type Service struct {
	consolev1.UnimplementedConsoleServiceServer
	exec  *command.Executor
	live  command.Live          // the sources of completions
	table func() *command.Table // the commands that are offered
}

// NewService returns the service. The executor's table may be set later, but before the first call.
func NewService(exec *command.Executor) *Service {
	live := exec.Live
	live.Files = nil // remote callers must not see local files
	return &Service{exec: exec, live: live, table: sync.OnceValue(func() *command.Table { return remoteCommands(exec.Table) })}
}

// remoteCommands returns the commands that remote callers can use.
func remoteCommands(t *command.Table) *command.Table {
	var specs []app.Spec
	for _, s := range t.Specs() {
		if !s.Local {
			specs = append(specs, *s)
		}
	}
	out, _ := command.New(specs...) // cannot fail, because the specs of t are valid
	return out
}

// Exec runs a line. The call succeeds even if the line fails.
func (s *Service) Exec(req *consolev1.ExecRequest, stream consolev1.ConsoleService_ExecServer) error {
	if len(req.GetLine()) > maxRemoteLine {
		return status.Errorf(codes.InvalidArgument, "the line is longer than %d bytes", maxRemoteLine)
	}
	format := command.Format(cmp.Or(req.GetFormat(), string(command.FormatTable)))
	if err := phrase.OneOf(string(format), command.Formats()); err != nil {
		return status.Errorf(codes.InvalidArgument, "format: %v", err)
	}
	ctx := stream.Context()
	var sending sync.Mutex
	ended := false // guarded by sending; an abandoned command may still write
	send := func(m *consolev1.ExecResponse) error {
		sending.Lock()
		defer sending.Unlock()
		if ended {
			return errors.New("the call has ended")
		}
		return stream.Send(m)
	}
	defer func() {
		sending.Lock()
		defer sending.Unlock()
		ended = true
	}()
	result := command.NewBounded(sendText(func(text string) error {
		return send(&consolev1.ExecResponse{Part: &consolev1.ExecResponse_Output{Output: text}})
	}), maxRemoteOutput)
	// notes takes the command's progress. It is sent apart from the result if that is
	// machine-readable, or if the client asks for it.
	notes := result
	machineReadable := format != command.FormatTable
	if machineReadable || req.GetNotesApart() {
		notes = command.NewBounded(sendText(func(text string) error {
			return send(&consolev1.ExecResponse{Part: &consolev1.ExecResponse_Note{Note: text}})
		}), maxRemoteOutput)
	}
	env := &app.Env{Out: notes, Remote: true} // Remote makes the executor reject local commands
	// A command such as chat may ask that the client send it all further typed lines. Its name goes
	// back in the last message.
	var talk atomic.Value
	if req.GetPrompt() { // the client can switch to such a mode
		env.Talk = func(command string) { talk.Store(command) }
	}
	o := s.exec.ExecuteAs(ctx, req.GetLine(), env, command.Rendering{
		Format: format, Width: int(min(req.GetWidth(), maxWidth)), To: result,
	})
	if ctx.Err() != nil {
		return status.FromContextError(ctx.Err()).Err()
	}
	end := endOf(o)
	end.Talk, _ = talk.Load().(string)
	return send(&consolev1.ExecResponse{Part: &consolev1.ExecResponse_End{End: end}})
}

// endOf returns the last message of Exec, with the command's result or error.
func endOf(o command.Outcome) *consolev1.ExecEnd {
	end := &consolev1.ExecEnd{ResultJson: strings.ToValidUTF8(o.JSON, "\ufffd"), Usage: o.Usage(), Quit: o.Quit}
	// The exact form spells ambiguous values in full, as in bytes(hex:ff01). It is optional.
	if len(o.JSON)+len(o.Unshown.Exact) <= maxResultJSON {
		end.ExactJson = strings.ToValidUTF8(o.Unshown.Exact, "\ufffd")
	}
	switch {
	case o.Err != nil:
		text := o.Err.Error()
		end.Error = cmp.Or(strings.ToValidUTF8(text[:min(len(text), maxRemoteLine)], "\ufffd"), "the command failed")
	case len(end.GetResultJson()) > maxRemoteOutput:
		end.ResultJson = ""
		end.Error = fmt.Sprintf("the result as JSON is longer than %d bytes", maxRemoteOutput)
	}
	return end
}

// Complete returns suggestions for the word at the cursor.
func (s *Service) Complete(_ context.Context, req *consolev1.CompleteRequest) (*consolev1.CompleteResponse, error) {
	if len(req.GetLine()) > maxRemoteLine {
		return nil, status.Errorf(codes.InvalidArgument, "the line is longer than %d bytes", maxRemoteLine)
	}
	offers, start := s.table().Complete(req.GetLine(), int(min(req.GetCursor(), maxRemoteLine)), s.live)
	suggestions := phrase.Each(offers, func(o app.Suggestion) *consolev1.Suggestion {
		return &consolev1.Suggestion{Text: strings.ToValidUTF8(o.Text, "\ufffd"), Description: strings.ToValidUTF8(o.Description, "\ufffd")}
	})
	return &consolev1.CompleteResponse{Start: uint32(start), Suggestions: suggestions}, nil //nolint:gosec // a position in a line
}

// Commands lists the commands for Exec.
func (s *Service) Commands(context.Context, *consolev1.CommandsRequest) (*consolev1.CommandsResponse, error) {
	return &consolev1.CommandsResponse{Commands: phrase.Each(s.table().Specs(), func(c *app.Spec) *consolev1.Command {
		return &consolev1.Command{
			Name: c.Name, Aliases: slices.Concat(c.Aliases, c.OldNames), Summary: c.Summary,
			Synopsis: command.Synopsis(c), Example: c.Example, Rest: rest[command.FreeText(c)], Code: command.TakesCode(c),
			Exact: phrase.Each(c.Params, func(p app.Param) string { return p.Exact }),
		}
	})}, nil
}

// rest tells clients how a command reads the rest of its line, by the kind of its free text. The
// kind is "" if the command has none.
var rest = map[app.Kind]consolev1.Rest{
	"": consolev1.Rest_REST_WORDS, app.Text: consolev1.Rest_REST_TEXT, app.Raw: consolev1.Rest_REST_RAW,
	app.Code: consolev1.Rest_REST_RAW, // older consoles then expand no variables in it
}

// sendText sends the output of a command as valid UTF-8.
type sendText func(text string) error

func (send sendText) Write(p []byte) (int, error) {
	return len(p), send(strings.ToValidUTF8(string(p), "\ufffd"))
}
