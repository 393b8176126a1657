package console

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	consolev1 "peerlab.example/peerlab/proto/peerlab/console/v1"
)

const (
	// connectTimeout limits how long NewRemote waits for the peer's commands.
	connectTimeout = 10 * time.Second
	// completeTimeout limits how long a key press waits for the peer's offers.
	completeTimeout = 300 * time.Millisecond
	// completePause is the minimum time between a failed completion and the next request to the
	// peer. It keeps typing smooth.
	completePause = 2 * time.Second
)

// Remote is the Engine of a remote console: it runs commands at another peer, over gRPC. The
// console's own commands (quit, history, set, execute …) run in this process, so quit works when
// the peer is gone, and execute reads local files.
type Remote struct {
	client      consolev1.ConsoleServiceClient
	local       *command.Executor
	table       *command.Table // the local commands and those of the peer
	lastFailure atomic.Int64   // when the peer last failed to answer a completion, in Unix nanoseconds
}

// NewRemote fetches the commands of a peer, and returns an Engine for them. The caller closes the
// connection of client.
func NewRemote(ctx context.Context, client consolev1.ConsoleServiceClient) (*Remote, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	answer, err := client.Commands(ctx, &consolev1.CommandsRequest{})
	if err != nil {
		return nil, callError(ctx, err)
	}
	specs := sessionCommands()
	own, _ := command.New(sessionCommands()...) // they are valid, because each peer has them too
	for _, c := range answer.GetCommands() {
		if own.Lookup(c.GetName()) == nil {
			specs = append(specs, specOf(c))
		}
	}
	table, _ := command.New(specs...) // leaves out invalid commands, which a peer of another version may have
	local := &command.Executor{Table: own, Live: command.Live{Files: CompleteFiles}}
	return &Remote{client: client, local: local, table: table}, nil
}

// specOf builds an approximate spec from the peer's description of a command. The peer checks the
// arguments. The console needs only to know where free text begins, in which | and > are not
// special, and how to spell a variable for each parameter (see app.Param.Exact).
func specOf(c *consolev1.Command) app.Spec {
	s := app.Spec{
		Name: c.GetName(), Aliases: c.GetAliases(), Summary: c.GetSummary(), Example: c.GetExample(),
		// Run is only a placeholder, because the peer runs the command.
		Run: func(context.Context, *app.Env, app.Args) (any, error) { return nil, errNoSession },
	}
	rest := app.Param{Name: "text", Optional: true}
	// The synopsis is "NAME ARG [OPTIONAL] REST…". Take the required parameters from it.
	for _, name := range strings.Fields(strings.TrimPrefix(c.GetSynopsis(), c.GetName())) {
		rest.Optional = name[0] == '['
		if rest.Optional || strings.HasSuffix(name, "…") {
			break
		}
		s.Params = append(s.Params, app.Param{Name: name, Kind: app.Text})
	}
	switch c.GetRest() {
	case consolev1.Rest_REST_TEXT:
		rest.Kind, rest.Repeated = app.Text, true
		s.Params = append(s.Params, rest)
	case consolev1.Rest_REST_RAW:
		rest.Kind = app.Raw
		if c.GetCode() {
			rest.Kind = app.Code
		}
		s.Params = append(s.Params, rest)
	case consolev1.Rest_REST_WORDS, consolev1.Rest_REST_UNSPECIFIED:
		// Add placeholders for the remaining parameters, only to carry their Exact.
		for i := len(s.Params); i < len(c.GetExact()); i++ {
			isLast := i == len(c.GetExact())-1
			word := app.Param{Name: fmt.Sprint("word", i), Kind: app.Word, Optional: true, Repeated: isLast}
			s.Params = append(s.Params, word)
		}
	}
	for i := range min(len(s.Params), len(c.GetExact())) {
		s.Params[i].Exact = c.GetExact()[i]
	}
	return s
}

// Commands returns the commands of the console and of the peer.
func (r *Remote) Commands() *command.Table { return r.table }

// runsLocally reports whether the command of a line runs in this process. Help runs at the peer,
// which can describe all commands.
func (r *Remote) runsLocally(line string) bool {
	words, err := r.table.Syntax().Split(line)
	if err != nil {
		return false
	}
	spec, _ := r.local.Table.Find(words)
	return spec != nil && r.local.Table.HelpTopic(words) == nil
}

// ExecuteAs runs one command at the peer, and cancels it when ctx ends.
func (r *Remote) ExecuteAs(ctx context.Context, line string, env *app.Env, as command.Rendering) command.Outcome {
	if r.runsLocally(line) {
		return r.local.ExecuteAs(ctx, line, env, as)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := r.client.Exec(ctx, &consolev1.ExecRequest{
		Line: line, Format: string(as.Format), NotesApart: true, Prompt: env.Talk != nil,
		Width: uint32(as.Width), //nolint:gosec // columns of a terminal
	})
	if err != nil {
		return command.Outcome{Err: callError(ctx, err)}
	}
	received := 0 // bytes
	for {
		m, err := stream.Recv()
		if err != nil {
			return command.Outcome{Err: callError(ctx, err)}
		}
		switch part := m.GetPart().(type) {
		case *consolev1.ExecResponse_End:
			// A command such as chat can name a command that gets all further typed lines. Accept
			// only one of the peer, because a hostile peer could name a local one.
			to := part.End.GetTalk()
			startsTalk := to != "" && env.Talk != nil
			if startsTalk && r.table.Lookup(to) != nil && !r.runsLocally(to) {
				env.Talk(to)
			}
			return outcome(part.End)
		case *consolev1.ExecResponse_Output:
			_, err = io.WriteString(as.To, cleanLines(part.Output, noWrap))
		case *consolev1.ExecResponse_Note:
			_, err = io.WriteString(env.Out, cleanLines(part.Note, noWrap))
		}
		received += len(m.GetOutput()) + len(m.GetNote())
		if err == nil && received > maxReceived {
			err = errTooMuchOutput
		}
		if err != nil {
			return command.Outcome{Err: fmt.Errorf("write the output: %w", err)}
		}
	}
}

// maxReceived limits the bytes received for one command. It leaves a wide margin: a correct peer
// sends at most maxRemoteOutput each of results and of notes.
const maxReceived = 4 * maxRemoteOutput

var errTooMuchOutput = errors.New("the peer sent too much output")

func outcome(end *consolev1.ExecEnd) command.Outcome {
	o := command.Outcome{JSON: end.GetResultJson(), Unshown: command.Unshown{Exact: end.GetExactJson()}, Quit: end.GetQuit()}
	switch msg := phrase.Clean(end.GetError()); {
	case msg == "":
	case end.GetUsage():
		o.Err = &command.UsageError{Msg: msg}
	default:
		o.Err = errors.New(msg)
	}
	return o
}

// callError explains to the user why a call failed.
func callError(ctx context.Context, err error) error {
	switch s := status.Convert(err); {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, io.EOF), s.Code() == codes.Unavailable:
		text := s.Message()
		if _, inner, ok := strings.Cut(text, "Error while dialing: "); ok { // keep only the cause, without gRPC's prefix
			text = strings.TrimSuffix(inner, `"`)
		}
		return errors.New("the peer has ended or cannot be reached: " + phrase.Clean(text))
	default:
		return errors.New(phrase.Clean(s.Message()))
	}
}

// Complete asks the peer, and waits at most 300 ms. If the peer does not answer, Complete offers
// only the console's own commands for the next 2 s.
func (r *Remote) Complete(ctx context.Context, line string, cursor int) ([]app.Suggestion, int) {
	offers, start := r.local.Complete(ctx, line, cursor)
	if r.runsLocally(line) || time.Since(time.Unix(0, r.lastFailure.Load())) < completePause {
		return offers, start
	}
	theirs, at, err := AskOffers(ctx, r.client, line, cursor)
	if err != nil {
		r.lastFailure.Store(time.Now().UnixNano())
	}
	switch {
	case len(theirs) == 0:
		return offers, start
	case len(offers) == 0 || at != start:
		return theirs, at
	}
	return command.Distinct(slices.Concat(theirs, offers)), start
}

// AskOffers asks a peer to complete a line. It waits no longer than a key press may take.
func AskOffers(
	ctx context.Context, client consolev1.ConsoleServiceClient, line string, cursor int,
) (offers []app.Suggestion, start int, err error) {
	ctx, cancel := context.WithTimeout(ctx, completeTimeout)
	defer cancel()
	answer, err := client.Complete(ctx, &consolev1.CompleteRequest{Line: line, Cursor: uint32(cursor)}) //nolint:gosec // a position in a line
	if err != nil {
		return nil, cursor, err
	}
	for _, s := range answer.GetSuggestions() {
		if phrase.Clean(s.GetText()) == s.GetText() {
			offers = append(offers, app.Suggestion{Text: s.GetText(), Description: phrase.Clean(s.GetDescription())})
		}
	}
	return offers, min(int(answer.GetStart()), cursor), nil
}
